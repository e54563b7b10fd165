/**
 * Measures puts a second with authentication and without, by Go's client on three gateways. The two take turns on one cell,
 * so that both meet the same machine. The user is not root, so each Put's permission is checked.
 *
 *   npx tsx test/robustness/cells/etcd/authentication-cost.ts [rounds] [puts]
 */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { JsonApi } from '../../../support/cells/etcd/json-api.js';
import { onEtcdGateways } from './gateways.js';
import { ensureGoProgram } from './install.js';

const [rounds = 9, puts = 10_000] = process.argv.slice(2).map(Number);
const CLIENTS = 100;

const median = (values: readonly number[]) => values.toSorted((a, b) => a - b)[values.length >> 1]!;
const bench = await ensureGoProgram('bench');

await onEtcdGateways(
  async ({ urls }) => {
    const api = new JsonApi(urls[0]!);
    await api.secure();
    const perm = { permType: 'WRITE', key: btoa('/bench/'), range_end: btoa('/bench0') };
    await (await api.as('root')).post('auth/role/grant', { name: 'app', perm });
    await (await api.as('root')).post('auth/disable');

    async function measure(hasAuth: boolean): Promise<number> {
      if (hasAuth) await api.post('auth/enable');
      const env = hasAuth ? { BENCH_USER: 'ada', BENCH_PASSWORD: 'secret' } : {};
      const running = promisify(execFile)(bench, urls, { env });
      running.child.stdin!.end(`put ${CLIENTS} ${puts}\n`);
      const rate = Number((await running).stdout);
      if (hasAuth) await (await api.as('root')).post('auth/disable');
      return rate;
    }

    const ratios: number[] = [];
    // Round 0 warms up.
    for (let round = 0; round <= rounds; round += 1) {
      const isAuthFirst = round % 2 === 0;
      const [first, second] = [await measure(isAuthFirst), await measure(!isAuthFirst)];
      const [secured, open] = isAuthFirst ? [first, second] : [second, first];
      if (round === 0) continue;
      ratios.push(secured / open);
      console.log(`${Math.round(secured)} puts a second with authentication, ${Math.round(open)} without`);
    }
    const [least, most] = [Math.min(...ratios), Math.max(...ratios)].map((ratio) => ratio.toFixed(2));
    console.log(`The median ratio is ${median(ratios).toFixed(2)}, from ${least} to ${most}.`);
  },
  { flags: ['--lease', '20s'] },
);
