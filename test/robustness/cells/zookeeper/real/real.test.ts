/** A gateway and a real ZooKeeper must give the same replies and events, in the same order. */
import { randomInt } from 'node:crypto';
import { expect, test } from 'vitest';
import { startGateway } from '../../../../../lib/cells/gateway/gateway.js';
import { zookeeperProtocol } from '../../../../../lib/cells/zookeeper/protocol.js';
import { compare } from './compare.js';
import { missingHere, startZooKeeper } from './server.js';

const OPERATIONS = 1_000;
const SEEDS = 3;

const missing = await missingHere();
if (missing !== undefined) console.log(`[zookeeper] nothing is compared with a real ZooKeeper: ${missing}`);

test.skipIf(missing !== undefined)('clients see the same as on a real ZooKeeper', async () => {
  const seed = Number(process.env.TENURE_SEED ?? randomInt(1_000_000));
  const [real, ours] = [await startZooKeeper(), await startGateway(zookeeperProtocol, { zookeeper: { port: 0 } })];
  try {
    for (let at = seed; at < seed + SEEDS; at++) {
      const difference = await compare(at, OPERATIONS, { real: real.port, ours: ours.port });
      expect(difference, `seed ${at}; npm run compare -- --seed ${at} --operations ${OPERATIONS}`).toBeUndefined();
    }
  } finally {
    await Promise.all([real.stop(), ours.close()]);
  }
});
