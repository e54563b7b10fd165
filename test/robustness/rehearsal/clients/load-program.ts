/** The thread of the heavy clients, whose own work must not count as the bystander's latency. It runs one step per message. */
import { parentPort, workerData } from 'node:worker_threads';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { ProtocolName } from '../../../../lib/names/protocols.js';
import { type Connection, clientsOf } from './client.js';
import { Load } from './load.js';

export interface LoadSettings {
  readonly protocol: ProtocolName;
  readonly connection: Connection;
  readonly seed: number;
}

const { protocol, connection, seed }: LoadSettings = workerData;
const clients = await clientsOf(protocol);
const random = new SeededRandom(seed);
const load = new Load(clients, connection, random);

// The answer is the step's error, if it has one.
parentPort!.on('message', async (step: string) => {
  const failure = await (clients.phases?.[step]?.(connection, random) ?? load[step as keyof Load]()).catch(String);
  parentPort!.postMessage(failure);
});
