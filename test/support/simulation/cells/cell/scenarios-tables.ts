/** A gateway's guard against a replaced table, on tables in memory that evaluate the real expressions. */
import type { Clock } from '../../../../../lib/base/clock.js';
import { isTenureError } from '../../../../../lib/base/errors.js';
import { Disruptions } from '../../../../../lib/cells/cell/liveness/disruptions.js';
import type { Entry } from '../../../../../lib/cells/cell/state/batch.js';
import { ReplicatedState } from '../../../../../lib/cells/cell/state/replicated-state.js';
import { type Identity, writeHead, writeIdentity } from '../../../../../lib/cells/cell/storage/identity.js';
import { TableGuard } from '../../../../../lib/cells/cell/storage/table-guard.js';
import type { Sender } from '../../../../../lib/dynamo/send.js';
import { MemoryTable } from '../../../memory-table/memory-table.js';
import { must, scenario } from '../../tasks/cluster/scenarios.js';
import { ledger } from './ledger.js';

const identityOf = (incarnation: string): Identity => ({
  head: { machine: ledger.name, incarnation, ring: 64 },
  table: 'cells',
});

const isStopped = (request: Promise<unknown>): Promise<boolean> =>
  request.then(
    () => false,
    (error) => isTenureError(error, 'StateDiverged') || Promise.reject(error),
  );

/** A gateway that has written two slots, and a copy of its table that has only the first. */
async function guarded(tableId?: string) {
  const on = {
    now: 0,
    table: new MemoryTable() as MemoryTable | undefined,
    answersLeft: Number.POSITIVE_INFINITY,
    requests: 0,
  };
  const clock: Clock = { now: () => ({ mono: on.now, wall: on.now }), after: () => () => {} };
  const send = async (command: never) => {
    if (on.table === undefined) throw Object.assign(new Error('no such table'), { name: 'ResourceNotFoundException' });
    on.requests += 1;
    if (on.answersLeft === 0) throw Object.assign(new Error('slow down'), { name: 'ThrottlingException' });
    on.answersLeft -= 1;
    return on.table.serve(command);
  };
  const place = { client: { send } as unknown as Sender, tableName: 'cells', name: 'shop' };
  const create = async (identity: Identity) => {
    on.table = new MemoryTable();
    await writeHead(place, identity.head);
    await writeIdentity(place, identity);
  };
  const timings = { leaseMs: 3_000, drift: 0, pollMs: 250 };
  const guard = new TableGuard(place, { ...identityOf('old'), tableId }, timings, clock, () => {});
  const disruptions = new Disruptions(clock, timings);
  const replicated = new ReplicatedState('cell', ledger);
  guard.member = { replicated, gateway: 1, disruptions };
  const put = async (slot: number, entries: Entry[] = []) => {
    await guard.log.put({ slot, by: `1.${slot}`, body: { gateway: 1, seq: slot, bytes: 0, entries } });
    replicated.slot = slot;
  };
  await create(identityOf('old'));
  await put(1);
  const copy = on.table;
  await create(identityOf('old'));
  await put(1);
  await put(2);
  return { on, guard, disruptions, copy, create, put };
}

export const TABLE_SCENARIOS = [
  scenario('a table is replaced by a copy while its gateway is cut off', async () => {
    const { on, copy, put } = await guarded();
    on.table = copy;
    on.now += 2_001;
    must('no heartbeat counts in a copy', await isStopped(put(3)));
  }),

  scenario('a table is missing, and a copy follows at once', async () => {
    const { on, guard, copy, put } = await guarded();
    on.table = undefined;
    await put(3).catch(() => {});
    on.table = copy;
    must('no heartbeat counts in a copy', await isStopped(put(3)));
    must('nothing may end the gateway', guard.holdsOnlyCopy);
  }),

  scenario('a table answers too few requests in a row for an inspection', async () => {
    const { on, disruptions, put } = await guarded();
    const fails = () =>
      put(3).then(
        () => false,
        (error) => isTenureError(error, 'RequestFailed'),
      );
    on.now += 60_000;
    on.answersLeft = 0;
    must('without any answer, the gateway is cut off', (await fails()) && !disruptions.reachesTable);
    on.answersLeft = 1;
    must('one answer does not vouch for the table', await fails());
    must('one answer shows that the gateway is not cut off', disruptions.reachesTable);
  }),

  scenario('a table that is down is inspected', async () => {
    const { on, put } = await guarded('its id');
    Object.assign(on, { now: 60_000, answersLeft: 0, requests: 0 });
    await put(3).catch(() => {});
    must(`a try costs one request, and not ${on.requests}`, on.requests === 1);
  }),

  scenario('another cell takes the name between two requests', async () => {
    const { on, create, put } = await guarded();
    await create(identityOf('new'));
    on.now += 501;
    must('no command is acknowledged beside another cell', await isStopped(put(3, [{ do: 'end', session: 1 }])));
  }),

  scenario('a cell is repaired from an earlier state than a gateway has', async () => {
    const { on, guard, create, put } = await guarded();
    const repairedFrom = (slot: number) => create({ ...identityOf('new'), continues: { incarnation: 'old', slot } });
    await repairedFrom(1);
    on.now += 2_001;
    await isStopped(put(3));
    must('it keeps its later state', await isStopped(guard.beforeLoad()));
    await repairedFrom(2);
    must('it turns to a cell that has all its writes', !(await isStopped(guard.beforeLoad())));
  }),
];
