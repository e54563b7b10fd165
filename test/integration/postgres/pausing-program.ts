/** A leader that stops itself with SIGSTOP inside a fenced transaction, and starts another when it is resumed. */
import { isFencedOff, type TransactionOptions } from '../../../lib/postgres/index.js';
import type { Connection } from '../../support/postgres.js';
import { type DriverName, openDriver } from './drivers.js';

export interface PausingTask extends TransactionOptions {
  readonly driver: DriverName;
  readonly connection: Connection;
  readonly orms: string;
  readonly name: string;
}

const { driver, connection, orms, name, isolation }: PausingTask = JSON.parse(process.argv[2]!);
const database = await openDriver(driver, connection, orms);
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
await database[Symbol.asyncDispose]();
