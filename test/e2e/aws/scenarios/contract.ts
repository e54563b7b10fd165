/** `npm run contract:aws`, with the emulator as the account. */
import { join } from 'node:path';
import { DeleteTableCommand, ListTablesCommand } from '@aws-sdk/client-dynamodb';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { createTable } from '../../../../lib/dynamo/table.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { sleep } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { REGION } from '../signed.js';

const PREFIX = 'contract';
/** Between them, they name a table in every way. */
const FILES = ['test/contract/lease/table.test.ts', 'test/contract/tasks/workforce/tasks.test.ts'];

export async function contract({ cloud, report }: Environment): Promise<void> {
  const start = (...args: string[]) =>
    new Subprocess(
      process.execPath,
      ['--import', 'tsx', join('test', 'e2e', 'contract', 'main.ts'), '--region', REGION, '--prefix', PREFIX, ...args],
      { cwd: packageRoot(), env: cloud.env() },
    );
  const tables = async () =>
    (await cloud.dynamodb.send(new ListTablesCommand({}))).TableNames!.filter((name) => name.startsWith(PREFIX));
  const bystander = `${PREFIX}-of-someone-else`;
  await createTable({ client: cloud.dynamodb, tableName: bystander });

  const planned = start(...FILES);
  await planned.closed;
  report.check(
    'without --yes it runs nothing',
    /Nothing was sent\. Add --yes to start\.\n$/.test(planned.out),
    planned.output,
  );

  const run = start('--yes', ...FILES);
  const { code } = await run.closed;
  const hasRun = code === 0 && /\d{3,} requests went to .* deleted: [1-9]/.test(run.out);
  report.check('the contract tests pass on the account', hasRun, run.output);
  report.equal('it deletes its tables, and no other', await tables(), [bystander]);

  const interrupted = start('--yes', 'test/contract/simulation');
  while ((await tables()).length === 1 && interrupted.exit === undefined) await sleep(100);
  interrupted.kill('SIGINT');
  const outcome = [(await interrupted.closed).code, /deleted: 1\./.test(interrupted.out), await tables()];
  report.equal('also after Ctrl-C', outcome, [1, true, [bystander]]);
  await cloud.dynamodb.send(new DeleteTableCommand({ TableName: bystander }));
}
