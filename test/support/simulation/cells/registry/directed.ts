/** The starting points of the registry's directed scenarios. */

import { BlockedWrites } from '../cell/blocked-writes.js';
import type { FaultScript } from '../cell/gateway-simulation.js';
import { acquire, createSession, idIn, type SessionOptions } from './consul.js';
import { RegistrySimulation } from './simulation.js';

/** The second gateway follows the script. The writes of those in `blocked`, 0 or 1, fail. */
export async function twoGateways(script?: FaultScript, ring?: number) {
  const on = new RegistrySimulation(1, {}, ring);
  const blocked = new BlockedWrites();
  const start = (n: number, otherwise?: FaultScript) => on.served(blocked.scriptOf(n, otherwise));
  return { on, first: await start(0), second: await start(1, script), blocked };
}

/** Two gateways, and a session that has just acquired the key `lock`. */
export async function withLock(options?: SessionOptions, ring?: number) {
  const scene = await twoGateways(undefined, ring);
  const { on, first } = scene;
  const id = idIn(await on.ask(first, createSession('holder', options)));
  await on.ask(first, acquire('lock', id));
  return { ...scene, id, isAlive: () => id in on.checker.model.sessions };
}
