/** A leader of the production example that stops itself with SIGSTOP, `before` or `inside` a fenced transaction. */
import { database } from '../../../examples/production/database.js';
import { Election } from '../../../lib/index.js';
import { createFenceTable, raiseFence } from '../../../lib/postgres/index.js';

function pauseIf(moment: string): void {
  if (process.argv[2] !== moment) return;
  console.log('pausing');
  process.kill(process.pid, 'SIGSTOP');
}

const election = Election.fromEnvironment();
const leadership = await election.campaign();
await createFenceTable(database);
const fence = await raiseFence(database, leadership);
pauseIf('before');
await fence
  .transaction(async (sql) => {
    await sql.query('INSERT INTO payments VALUES (1, 999, $1)', [leadership.term]);
    await sql.query('UPDATE orders SET amount = 999');
    pauseIf('inside');
  })
  .then(
    () => console.log('outcome: committed'),
    (error) => console.log(`outcome: ${error.message}`),
  );
