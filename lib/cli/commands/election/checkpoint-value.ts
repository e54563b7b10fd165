/** A checkpoint's value as an operator types it, and as other commands show it. */
import { show } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { quoted } from '../../../base/shell.js';
import { messageOf } from '../../../base/thrown.js';
import { jsonOf, parseCheckpoint } from '../../../election/checkpoint/value.js';
import { DynamoLeaseStore } from '../../../lease/dynamodb.js';
import { electionKeys } from '../../../lease/key.js';
import type { Connection } from '../../connection.js';
import { usage } from '../../failure.js';

const STRINGS = /"(?:[^"\\]|\\.)*"/g;

/**
 * @param what the argument's name in messages
 * @throws Failure unless the text is JSON that would be stored as it was typed
 */
export function parseTypedValue(what: string, text: string): unknown {
  const value = tryParseJson(text);
  if (value === undefined) {
    const remedy = /^\s*[[{]/.test(text)
      ? `Put it in single quotes, as in '{"cursor":42}'`
      : `For a string, keep its quotes from the shell: ${asString(text)}`;
    throw usage(`${what} must be JSON, but is ${show(text)}. ${remedy}`);
  }
  const outsideStrings = text.replace(STRINGS, '');
  const altered = outsideStrings.match(/-?\d[\d.eE+-]*/g)?.find((number) => JSON.stringify(Number(number)) !== number);
  if (altered !== undefined) {
    throw usage(
      `${what} has the number ${altered}, which would become ${JSON.stringify(Number(altered))}. To keep its digits, ` +
        `make it a string, in the leader's code too: ${altered === text.trim() ? asString(altered) : `"${altered}"`}`,
    );
  }
  if (outsideStrings.split(':').length !== jsonOf(value)!.replace(STRINGS, '').split(':').length)
    throw usage(`${what} repeats a key of an object, so one of its values would be lost: ${show(text)}`);
  return value;
}

const asString = (text: string): string => quoted(JSON.stringify(text));

/** Undefined if there is none, or if it cannot be read. The command's client repeats more often than an election. */
export async function readCheckpointIfReadable(
  connection: Connection,
  election: string,
  note: (line: string) => void,
): Promise<unknown> {
  const store = new DynamoLeaseStore(connection.client, connection.tableName, electionKeys(election));
  try {
    return parseCheckpoint(electionKeys(election), (await store.readFence())?.checkpoint);
  } catch (error) {
    note(`tenure: The checkpoint cannot be shown. ${messageOf(error)}`);
    return undefined;
  }
}
