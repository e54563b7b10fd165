/** The pool driver of Node. See `clients.ts`. */
import { once } from 'node:events';
import { Cluster } from 'tenure/cluster';
import { type Submitted, Workforce } from 'tenure/workforce';

const { NAME, TABLE, TASKS_TABLE } = process.env;
const cluster = new Cluster({ name: NAME!, tableName: TABLE! });
const pool = new Workforce<string>({ cluster, name: 'sums', tableName: TASKS_TABLE! });

async function handle({ payload }: { payload: string }): Promise<unknown> {
  console.log(payload, 'starts');
  if (payload === 'slow') await once(process.stdin.resume(), 'end');
  console.log(payload, 'ends');
  if (payload === 'large') return 'x'.repeat(10_000);
  return payload === 'not-json' ? 1n : payload;
}

function report({ created, conflict }: Submitted): void {
  if (created) console.log('new');
  else console.log(conflict ? 'conflict' : 'repeat');
}

const [action, ...payloads] = process.argv.slice(2);
if (action === 'work') {
  pool.work(await cluster.join(), handle);
} else {
  for (const payload of payloads) report(await pool.submit(payload, { key: 'single' }));
  for (const payload of payloads) (await pool.submitAll([{ payload, key: 'listed' }])).forEach(report);
  await pool.close();
  await cluster.close();
}
