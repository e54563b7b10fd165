/** A leader of the production example that stops itself with SIGSTOP, `before` or `inside` a fenced transaction. */
import { fenced } from '../../../examples/production/database.js';
import { Election } from '../../../lib/index.js';

function pauseIf(moment: string): void {
  if (process.argv[2] !== moment) return;
  console.log('pausing');
  process.kill(process.pid, 'SIGSTOP');
}

const election = Election.fromEnvironment();
const { term } = await election.campaign();
await fenced(election.name, term, async () => {}); // the term is accepted until a later one writes
pauseIf('before');
await fenced(election.name, term, async (sql) => {
  await sql.query('INSERT INTO payments VALUES (1, 999, $1)', [term]);
  await sql.query('UPDATE orders SET amount = 999');
  pauseIf('inside');
}).then(
  () => console.log('outcome: committed'),
  (error) => console.log(`outcome: ${error.message}`),
);
