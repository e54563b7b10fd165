/** Where a cell is stored, and the requests for its single items. */

import { DeleteItemCommand, GetItemCommand, PutItemCommand } from '@aws-sdk/client-dynamodb';
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import { NAME } from '../../../base/option-checks.js';
import { withClassifiedErrors } from '../../../dynamo/failure.js';
import { type Item, keyOf } from '../../../dynamo/item.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';

/** The item format that this version reads and writes. */
export const FORMAT = 1;

/** The location of a cell. */
export interface CellPlace {
  readonly client: Sender;
  readonly tableName: string;
  readonly name: string;
}

export const titleOf = (name: string): string => `cell ${show(name)}`;

/** The partition of all of a cell's items but its slots and chunks. */
export const partitionOf = (name: string): string => `cell#${name}`;

/** The start of the sort key of a state that a gateway has saved after it lost its table. */
export const RESCUE_PREFIX = 'rescue#';

/** A command line for a message. */
export const commandFor = (command: string, { name, tableName }: CellPlace): string =>
  advisedForCell(command, { cell: name, table: tableName });

/** @throws TenureError `BadOption` */
export function checkName(name: string): void {
  if (typeof name === 'string' && NAME.test(name)) return;
  const expected = '1 to 64 letters, digits, `.`, `_` or `-`';
  throw new TenureError('BadOption', `\`name\` of a cell must be ${expected}, but is ${show(name)}.`);
}

export const keyIn = ({ name }: CellPlace, sk: string): Item => keyOf({ pk: partitionOf(name) }, sk);

/** Sends a request for a cell, and classifies its error. */
export function sent<T>(
  { tableName, name }: Pick<CellPlace, 'tableName' | 'name'>,
  send: () => Promise<T>,
): Promise<T> {
  return withClassifiedErrors(() => `The request to table ${show(tableName)} for ${titleOf(name)}`, send);
}

/** A strongly consistent read. */
export async function getItem(place: CellPlace, Key: Item): Promise<Item | undefined> {
  const command = new GetItemCommand({ TableName: place.tableName, Key, ConsistentRead: true });
  return (await sent(place, () => sendCommand(place.client, command))).Item;
}

export async function putItem(place: CellPlace, Item: Item): Promise<void> {
  await sent(place, () => sendCommand(place.client, new PutItemCommand({ TableName: place.tableName, Item })));
}

export async function deleteItem(place: CellPlace, Key: Item): Promise<void> {
  await sent(place, () => sendCommand(place.client, new DeleteItemCommand({ TableName: place.tableName, Key })));
}
