/**
 * `npm run clients [NAME [ARGUMENT ...]]`: runs unmodified clients of ZooKeeper, etcd, Consul and Eureka on gateways.
 * Further arguments are test names or a seed.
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
