/**
 * `npm run clients [NAME [ARGUMENT ...]]`: runs unmodified clients of ZooKeeper, etcd, Consul and Eureka on gateways.
 * Further arguments are test names or a seed.
 *
 * While etcd's clients run, their gateways are killed in turn. Each test that is known to fail has its reason in a
 * `misses.json` or `known-miss.ts` under `test/robustness/cells`.
 *
 * In ZooKeeper's two test suites, a script starts a gateway in place of each server. Only kazoo is patched, at run
 * time, and no assertion is changed. The patches make kazoo's waits longer, and three tests that read another client's
 * write send `sync` first, which ZooKeeper requires across servers too. `kazoo/gateways.py` gives each patch with its
 * reason.
 */
import '../../support/no-aws.js';
import { UnavailableError } from '../../support/python.js';
import { CLIENTS } from './clients.js';

const [chosen, ...given] = process.argv.slice(2);
if (chosen !== undefined && !Object.hasOwn(CLIENTS, chosen)) {
  if (chosen !== 'help') console.error(`There is no ${chosen} here.`);
  console.error(`Choose one of: ${Object.keys(CLIENTS).join(', ')}.`);
  process.exit(chosen === 'help' ? 0 : 2);
}
for (const name of chosen === undefined ? Object.keys(CLIENTS) : [chosen]) {
  try {
    if (!(await CLIENTS[name]!(given))) process.exitCode = 1;
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    console.log(`${name}: left out (${error.message})`);
    process.exitCode = 1;
  }
}
// Some clients never let the process end: `etcd3` keeps reconnecting a watch that was open when it was closed.
process.exit();
