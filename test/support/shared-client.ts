/** A program that leads two elections on the default client and closes them in turn. It must then exit by itself. */
import { Election } from '../../lib/index.js';

const [tableName = '', name = ''] = process.argv.slice(2);
const timings = { leaseMs: 6_000, renewMs: 1_000, requestTimeoutMs: 1_000 };
const one = new Election({ name: `${name}-one`, tableName, ...timings });
const two = new Election({ name: `${name}-two`, tableName, ...timings });
const running = one.run(({ signal }) => new Promise((resolve) => signal.addEventListener('abort', resolve)));
const [elected] = await Promise.all([new Promise<number>((resolve) => one.on('elected', (e) => resolve(e.term)))]);
const leadership = await two.campaign();
console.log('leading', elected, leadership.term);
void (async () => {
  for await (const _ of two.observe()); // ends when the election closes
})();
await one.close();
await running;
await leadership.proclaim('still here'); // the shared client is still open
console.log('after the first close:', (await two.leader()).term, 'goes on');
const closing = two.close();
await leadership.resign();
await closing;
console.log('closed');
