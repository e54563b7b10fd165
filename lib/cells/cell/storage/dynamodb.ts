/** A cell on DynamoDB: its head item, and the stores that the head leads to. */

import { realClock } from '../../../base/clock.js';
import { show, TenureError } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { sendUpdate } from '../../../dynamo/conditional-update.js';
import { absent } from '../../../dynamo/expression.js';
import type { Item } from '../../../dynamo/item.js';
import { itemsWithPrefix } from '../../../dynamo/paging.js';
import { type Attributes, integer, parse, required, text } from '../../../dynamo/schema.js';
import { DynamoLogStore } from '../../../log/dynamodb.js';
import type { CellEffects } from '../context.js';
import { snapshotsOf } from '../snapshot/dynamodb.js';
import {
  type CellPlace,
  commandFor,
  FORMAT,
  getItem,
  keyIn,
  partitionOf,
  RESCUE_PREFIX,
  sent,
  titleOf,
} from './place.js';

export { type CellPlace, titleOf } from './place.js';

/** The number of slots in the log of a new cell. */
export const RING = 65_536;

const HEAD: Attributes = {
  format: required(integer(1, FORMAT)),
  machine: required(text(1, 64)),
  incarnation: required(text(1, 64)),
  ring: required(integer(16, 99_999)),
};

/** The immutable head item of a cell. */
export interface Head {
  /** The name of its state machine. */
  readonly machine: string;
  /** Part of the log's key, so that a cell recreated under the same name gets a new log. A restore keeps it. */
  readonly incarnation: string;
  readonly ring: number;
}

/** Returns the head item, and creates it from `first` if there is none. */
export async function headOf(place: CellPlace, first: Head): Promise<Head> {
  const write = { when: [absent('pk')], set: { format: FORMAT, ...first }, remove: [] };
  const { item } = await sent(place, () => sendUpdate(place.client, place.tableName, keyIn(place, 'head'), write));
  return headIn(place, item!);
}

/**
 * Returns the head item, or undefined if the cell does not exist.
 * @throws TenureError `MalformedRecord` if the head is damaged, or is missing although the cell has other items
 */
export async function findHead(place: CellPlace): Promise<Head | undefined> {
  const read = () => getItem(place, keyIn(place, 'head'));
  let item = await read();
  const others = item === undefined ? await itemsOf(place) : [];
  if (others.length > 0) {
    item = await read(); // another gateway may have created the cell meanwhile
    if (item === undefined && others.every(isRescue)) throw awaitsRepair(place);
    if (item === undefined)
      throw headDamaged(place, `The head item of ${titleOf(place.name)} is missing, but the cell has other items.`);
  }
  return item && headIn(place, item);
}

/** The items that show that a cell exists. Its partition may have others, such as the doctor's. */
export async function itemsOf(place: CellPlace): Promise<Item[]> {
  const { client, tableName, name } = place;
  const items = await sent(place, () => itemsWithPrefix(client, tableName, { pk: partitionOf(name) }));
  return items.filter(({ sk }) => /^(head|identity|snapshot|(attempt|rescue)#.*)$/.test(sk!.S!));
}

export const isRescue = ({ sk }: Item): boolean => sk!.S!.startsWith(RESCUE_PREFIX);

export const awaitsRepair = (place: CellPlace): TenureError =>
  new TenureError(
    'MalformedRecord',
    `The table of ${titleOf(place.name)} has been replaced, and a gateway from before has saved its state. Keep every gateway ` +
      `running, and run ${commandFor('repair', place)}. If that cell was deleted on purpose, discard the state with its options ` +
      '--list and --discard.',
  );

export function headIn(place: CellPlace, item: Item): Head {
  try {
    const { machine, incarnation, ring } = parse(`head of ${titleOf(place.name)}`, HEAD, item) as unknown as Head;
    return { machine, incarnation, ring };
  } catch (error) {
    throw error instanceof TenureError && error.code === 'MalformedRecord' ? headDamaged(place, error.message) : error;
  }
}

export const headDamaged = (place: CellPlace, what: string): TenureError =>
  new TenureError(
    'MalformedRecord',
    `${what} Keep any running gateway, which restores it within seconds. Otherwise run ${commandFor('repair', place)}.`,
    { details: { pk: partitionOf(place.name), sk: 'head' } },
  );

/**
 * Creates the DynamoDB stores of a cell.
 * @throws TenureError `BadOption` if the cell runs a different state machine
 */
export function effectsOf(place: CellPlace, head: Head, machine: { readonly name: string }): CellEffects {
  const { tableName, name } = place;
  if (head.machine !== machine.name) {
    throw new TenureError(
      'BadOption',
      `Cell ${show(name)} of table ${show(tableName)} runs ${head.machine}, but this gateway runs ${machine.name}. ` +
        'A cell keeps the protocol that it was created with: use that one, or another cell or file.',
    );
  }
  return {
    log: logOf(place, head),
    snapshots: snapshotsOf(place, head.ring),
    clock: realClock,
    random: systemRandom,
  };
}

export const logPartitionOf = (name: string, incarnation: string): string => `log#${name}#${incarnation}`;

export const logOf = ({ client, tableName, name }: CellPlace, { incarnation, ring }: Head): DynamoLogStore =>
  new DynamoLogStore(client, tableName, { title: titleOf(name), pk: logPartitionOf(name, incarnation) }, ring);
