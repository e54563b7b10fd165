/** Opens a wake socket and a plain one in each of three workers of node:cluster, and prints their addresses or errors. */
import cluster from 'node:cluster';
import { once } from 'node:events';
import { openUdp, type UdpOptions } from '../../../lib/base/udp.js';
import { UdpDatagrams } from '../../../lib/election/wake/datagrams.js';

const options: Record<'wake' | 'plain', UdpOptions> = JSON.parse(process.argv[2]!);
const codeOf = (error: NodeJS.ErrnoException) => error.code;

if (cluster.isPrimary) {
  const workers = [1, 2, 3].map(() => cluster.fork());
  console.log(JSON.stringify(await Promise.all(workers.map(async (worker) => (await once(worker, 'message'))[0]))));
  for (const worker of workers) worker.kill();
} else {
  const datagrams = new UdpDatagrams('billing', options.wake);
  const listening = new Promise<void>((resolve, reject) => datagrams.listen(() => {}, resolve, reject));
  const wake = await listening.then(() => datagrams.address, codeOf);
  const plain = await openUdp(options.plain, () => {}).then(({ address }) => address, codeOf);
  process.send!({ wake, plain });
}
