/** A table with a key of a `Once` in each state, as the build leaves them. */
import type { Build } from '../builds.js';
import { deploymentOf, VALUE } from './deployment.js';
import { dumpTable, type TableDump } from './tables.js';

/** Its members are not in their canonical order. */
export const ONCE_INPUT = { to: VALUE, 10: 1, 9: 2, at: new Date(0) };

export async function recordOnceTable(build: Build, release: string): Promise<TableDump> {
  const { core, recipes, client, tables, leased } = await deploymentOf(build, `${release}-once`);
  await core.createTable({ client, tableName: tables.leases, stream: false });
  const once = (key: string) => new recipes.Once({ ...leased, name: 'charges', key, id: 'ada' });
  const run = (key: string, work: () => unknown, safeToRepeat: boolean | (() => boolean) = false) =>
    once(key)
      .run(work, { input: ONCE_INPUT, safeToRepeat })
      .catch(() => {});
  const fail = () => Promise.reject(new Error('no answer'));
  await run('done', () => VALUE);
  await run('empty', () => {});
  await run('unstored', () => 'x'.repeat(200_000));
  await run('free', fail, () => true);
  for (const key of ['unknown', 'resolved']) await run(key, fail);
  await once('resolved').resolve((await once('resolved').status())!, VALUE);
  // The dump is taken while this work runs, so it shows a crash.
  let dump: TableDump | undefined;
  await run('crashed', async () => {
    dump = await dumpTable(client, tables.leases);
  });
  return dump!;
}
