/**
 * A cell's identity item: a copy of its head, and the table in which it was last served. It shows that a head is missing or
 * wrong, and that a table is a copy or was restored from a backup. Releases 0.2 and 0.3 neither read nor write it.
 */
import { hash } from 'node:crypto';
import { isDeepStrictEqual } from 'node:util';
import { QueryCommand } from '@aws-sdk/client-dynamodb';
import { isTransient, show, TenureError } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { type Item, toItem } from '../../../dynamo/item.js';
import { sendCommand } from '../../../dynamo/send.js';
import { describeTable } from '../../../dynamo/table.js';
import { plainTableName } from '../../../dynamo/table-name.js';
import type { Audit } from '../context.js';
import { isDamage, repaired } from '../recovery/recovery.js';
import { pointerIn } from '../snapshot/items.js';
import { findHead, type Head, headDamaged, headIn, headOf } from './dynamodb.js';
import { type CellPlace, commandFor, FORMAT, getItem, keyIn, partitionOf, putItem, sent, titleOf } from './place.js';
import { checkTableKind } from './table-kind.js';

export interface Identity {
  readonly head: Head;
  readonly table: string;
  /** The id that DynamoDB gave the table, if the role may describe it. A table that is created again has another. */
  readonly tableId?: string | undefined;
  /** Set while `tenure cell restore` is at work. */
  readonly isRestoring?: boolean | undefined;
  /** Set while `tenure cell delete` is at work. */
  readonly isDeleting?: boolean | undefined;
  /** The saved state from which `tenure cell repair` has continued the cell, after its table was replaced. */
  readonly continues?: { readonly incarnation: string; readonly slot: number; readonly index?: number } | undefined;
}

const checksumOf = (text: string): string => hash('sha256', text, 'base64url').slice(0, 22);

/** Undefined if the item is missing or damaged. */
function identityIn(item: Item | undefined): Identity | undefined {
  const text = item?.identity?.S;
  return text !== undefined && item!.checksum?.S === checksumOf(text) ? (tryParseJson(text) as Identity) : undefined;
}

export const readIdentity = async (place: CellPlace): Promise<Identity | undefined> =>
  identityIn(await getItem(place, keyIn(place, 'identity')));

export function writeIdentity(place: CellPlace, identity: Identity): Promise<void> {
  const text = JSON.stringify(identity);
  return putItem(place, { ...keyIn(place, 'identity'), ...toItem({ identity: text, checksum: checksumOf(text) }) });
}

export const writeHead = (place: CellPlace, head: Head): Promise<void> =>
  putItem(place, { ...keyIn(place, 'head'), ...toItem({ format: FORMAT, ...head }) });

/**
 * The table's id and creation time, if the role may describe it. The replicas of a global table have different ids.
 * @param needsId whether to reject after a transient failure, instead of omitting the id
 */
export async function tableOf(
  place: CellPlace,
  needsId = false,
): Promise<{ tableId: string | undefined; tableCreatedAt: number | undefined }> {
  const table = await sent(place, () => describeTable(place.client, place.tableName)).catch((error) => {
    if (needsId && isTransient(error)) throw error;
    return undefined;
  });
  const tableId = table?.Replicas?.length ? undefined : table?.TableId;
  return { tableId, tableCreatedAt: table?.CreationDateTime?.getTime() };
}

/** The identity of a cell that is served from this table. */
export async function identityOf(place: CellPlace, head: Head, needsId = false): Promise<Identity> {
  return { head, table: plainTableName(place.tableName), tableId: (await tableOf(place, needsId)).tableId };
}

/**
 * Returns the head, if the cell exists, and the stored identity.
 * @throws TenureError `MalformedRecord` if the head is missing, damaged or not the cell's own
 */
export async function checkedHead(place: CellPlace): Promise<{ head?: Head; stored?: Identity | undefined }> {
  const head = await findHead(place);
  if (head === undefined) return {};
  const stored = await readIdentity(place);
  if (stored?.isDeleting) throw halfDeleted(place);
  if (stored === undefined || isDeepStrictEqual(stored.head, head)) return { head, stored };
  throw headDamaged(
    place,
    `The head item of ${titleOf(place.name)} has been changed, and no longer leads to the cell's log.`,
  );
}

export const halfDeleted = (place: CellPlace): TenureError =>
  new TenureError(
    'BadOption',
    `The deletion of ${titleOf(place.name)} has begun, and cannot be undone. To finish it, run ${commandFor('delete', place)}.`,
  );

/**
 * Opens a cell for a gateway, and creates it from `first` if it is new.
 * @param isRestoring accepts a restored or copied table
 * @param warn takes what makes the table unsafe, if the cell is in use there already
 * @throws TenureError `MalformedRecord`, or `BadOption` for such a table
 */
export async function openIdentity(
  place: CellPlace,
  first: Head,
  isRestoring: boolean,
  warn: (error: TenureError) => void,
): Promise<Identity> {
  const { head, stored } = await checkedHead(place);
  await checkTableKind(place, head && warn);
  const own = await identityOf(place, head ?? (await headOf(place, first)), stored?.tableId !== undefined);
  if (isRestoring) return own;
  const why = stored && restoreReason(stored, own);
  if (why !== undefined) {
    throw new TenureError(
      'BadOption',
      `Cell ${show(place.name)} in table ${show(place.tableName)} ${why}, so it could reissue numbers and revive locks. If a ` +
        'gateway is still running from before its table was lost, keep it running: it has the current data, and its log says ' +
        `how to repair the cell. Otherwise run ${commandFor('restore', place)} first.`,
    );
  }
  if (stored !== undefined && (stored.tableId !== undefined || own.tableId === undefined)) return stored;
  await writeIdentity(place, own);
  return own;
}

/**
 * Whether gateways refuse the cell until it is restored.
 * @param isStrict whether to reject if the table's id cannot be read just now
 */
export async function needsRestore(place: CellPlace, stored: Identity | undefined, isStrict = false): Promise<boolean> {
  if (stored === undefined) return false;
  const own = await identityOf(place, stored.head, isStrict && stored.tableId !== undefined);
  return restoreReason(stored, own) !== undefined;
}

/** Why a cell must be restored before it is served. */
function restoreReason(stored: Identity, own: Identity): string | undefined {
  if (stored.isRestoring) return 'has not finished its restore';
  if (stored.table !== own.table) return `is a copy or a backup of the one in table ${show(stored.table)}`;
  const isRecreated = stored.tableId !== undefined && own.tableId !== undefined && stored.tableId !== own.tableId;
  return isRecreated ? 'is a copy or a backup of one in another table of that name' : undefined;
}

/** A cell's single items. `head` and `stored` are undefined if their item is missing or damaged. */
export interface OwnItems {
  readonly items: Readonly<Record<string, Item>>;
  readonly head: Head | undefined;
  readonly stored: Identity | undefined;
}

/** One read of the items that are not snapshot attempts. */
export async function readOwnItems(place: CellPlace): Promise<OwnItems> {
  const query = new QueryCommand({
    TableName: place.tableName,
    KeyConditionExpression: '#pk = :pk AND #sk >= :from',
    ExpressionAttributeNames: { '#pk': 'pk', '#sk': 'sk' },
    ExpressionAttributeValues: toItem({ ':pk': partitionOf(place.name), ':from': 'head' }),
    ConsistentRead: true,
  });
  const { Items = [] } = await sent(place, () => sendCommand(place.client, query));
  const items: OwnItems['items'] = Object.fromEntries(Items.map((item) => [item.sk!.S!, item]));
  const head = items.head && orDamage(() => headIn(place, items.head!));
  return { items, head: head instanceof TenureError ? undefined : head, stored: identityIn(items.identity) };
}

/** Describes the replacement of a gateway's cell, if there is one. One of the two items may be damaged, but not both. */
export function replacementOf({ head, stored }: OwnItems, own: Identity): string | undefined {
  const found = stored?.head ?? head;
  if (found === undefined || stored?.isDeleting) return 'no cell';
  return isDeepStrictEqual(found, own.head) ? undefined : 'another cell of that name';
}

/** Judges the items of a cell that has not been replaced. It writes the head or the identity again if that is damaged. */
export async function audit(
  place: CellPlace,
  { items: { repair, snapshot }, head, stored }: OwnItems,
  own: Identity,
  report: (error: TenureError) => void,
): Promise<Audit> {
  const title = titleOf(place.name);
  const restored = (sk: string) =>
    report(repaired(`The item ${show(sk)} of ${title} was missing or damaged, and has been restored.`));
  if (stored === undefined) await writeIdentity(place, own).then(() => restored('identity'));
  if (!isDeepStrictEqual(head, own.head)) await writeHead(place, own.head).then(() => restored('head'));
  const pointer = snapshot && orDamage(() => pointerIn(place.name, snapshot));
  if (pointer instanceof TenureError) return { pointer: undefined, damage: pointer.message };
  return { pointer, damage: repair && `A process could not load ${title}, and has asked for a repair.` };
}

function orDamage<T>(read: () => T): T | TenureError {
  try {
    return read();
  } catch (error) {
    if (isDamage(error)) return error;
    throw error;
  }
}
