/** Puts the production table guard before a simulated gateway's requests. Its own reads meet the same faults as they do. */
import { type DescribeTableCommand, type PutItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import type { Clock } from '../../../../../lib/base/clock.js';
import type { TenureError } from '../../../../../lib/base/errors.js';
import type { CellEffects, CellTimings } from '../../../../../lib/cells/cell/context.js';
import { type Identity, writeHead, writeIdentity } from '../../../../../lib/cells/cell/storage/identity.js';
import type { CellPlace } from '../../../../../lib/cells/cell/storage/place.js';
import { TableGuard } from '../../../../../lib/cells/cell/storage/table-guard.js';
import type { Item } from '../../../../../lib/dynamo/item.js';
import type { Sender, SendPolicy } from '../../../../../lib/dynamo/send.js';
import type { CellTable, Send, Stores } from './stores.js';

const placeOf = (send: (command: never) => Promise<unknown>, sendPolicy: SendPolicy): CellPlace => ({
  client: { send, sendPolicy } as unknown as Sender,
  tableName: 'cells',
  name: 'cell',
});

async function itemsOf(identity: Identity, clock: Clock): Promise<Item[]> {
  const items: Item[] = [];
  const place = placeOf(async ({ input }: PutItemCommand) => items.push(input.Item!), { clock });
  await Promise.all([writeHead(place, identity.head), writeIdentity(place, identity)]);
  return items;
}

interface Requests {
  readonly send: Send;
  /** Sends one try of the guard's own reads, which are hedged and have the client's deadline. */
  readonly inspect: Send;
  storesOn(send: Send): Stores;
}

export function guarded(
  table: CellTable,
  { send, inspect, storesOn }: Requests,
  { clock, timings, report }: { clock: Clock; timings: CellTimings; report: (error: TenureError) => void },
): { guard: TableGuard; stores: Pick<CellEffects, 'log' | 'snapshots' | 'audit' | 'beforeLoad'> } {
  const identity = {
    head: { machine: 'any', incarnation: 'only', ring: table.log.ring },
    table: 'cells',
    tableId: 'only',
  };
  const ownItems = itemsOf(identity, clock);
  const serve = async (command: (() => Promise<unknown>) | QueryCommand | DescribeTableCommand) => {
    if (typeof command === 'function') return command();
    const answer =
      command instanceof QueryCommand ? { Items: await ownItems } : { Table: { TableId: identity.tableId } };
    return inspect('inspect', () => answer);
  };
  const storesIn = ({ client }: CellPlace) =>
    storesOn((what, run) => client.send((() => send(what, run)) as never) as never);
  const place = placeOf(serve, { clock, hedgeAfterMs: timings.leaseMs / 4 });
  const guard = new TableGuard(place, identity, timings, clock, report, (within) => storesIn(within).log);
  const stores = {
    snapshots: storesIn(guard.place).snapshots,
    log: guard.log,
    // The simulated snapshots have no items.
    audit: () => guard.audit().then(() => table.audit()),
    beforeLoad: () => guard.beforeLoad(),
  };
  return { guard, stores };
}
