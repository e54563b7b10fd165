/** A leader that stops itself with SIGSTOP inside a fenced transaction, and starts another when it is resumed. */
import { isFencedOff, type TransactionOptions } from '../../../lib/postgres/index.js';
import { DRIVERS } from './drivers.js';

export interface PausingTask extends TransactionOptions {
  readonly driver: keyof typeof DRIVERS;
  readonly connection: object;
  readonly name: string;
}

const { driver, connection, name, isolation }: PausingTask = JSON.parse(process.argv[2]!);
const database = DRIVERS[driver](connection);
const transaction = await database.raise({ fence: { name, term: 1 } });

const write = (pauses: boolean): Promise<string> =>
  transaction(
    async (run) => {
      await run(`UPDATE accounts SET term = 1, writes = writes + 1 WHERE name = '${name}'`);
      if (!pauses) return;
      console.log('pausing');
      process.kill(process.pid, 'SIGSTOP');
    },
    { isolation },
  ).then(
    () => 'committed',
    (error) => (isFencedOff(error) ? 'refused' : 'failed'),
  );

console.log(`outcomes: ${await write(false)}, ${await write(true)}, ${await write(false)}.`);
await database.end();
