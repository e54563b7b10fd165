/** Reads the list that `tenure once ls --unknown --json` has printed, and that an operator may have shortened. */
import { advised } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { readTextFile, readTextStream } from '../../../base/text-input.js';
import { checkLockKey } from '../../../recipes/lock-keys.js';
import { usage } from '../../failure.js';
import type { OnceId } from './keys.js';

export interface ListedKey extends OnceId {
  readonly token: number;
}

/**
 * @param file `-` for standard input
 * @throws Failure or TenureError `BadOption`, unless every entry is an unknown outcome of this name
 */
export async function readKeyList(file: string, name: string): Promise<ListedKey[]> {
  const expected = `the JSON array of ${advised('once ls NAME --unknown --json')}`;
  const source = { name: file === '-' ? 'Standard input' : `The file ${show(file)}`, expected, maxMib: 16 };
  const text = file === '-' ? await readTextStream(process.stdin, source) : readTextFile(file, source);
  const entries = tryParseJson(text);
  if (!Array.isArray(entries))
    throw usage(`${source.name} must have ${expected}, but has ${show(text.trim())}. Nothing was changed.`);
  const keys = entries.map((entry, index): ListedKey => {
    const { key, token, state, name: listedName } = entry ?? {};
    if (listedName === name && state === 'unknown' && Number.isSafeInteger(token) && token > 0)
      return { name, key: checkLockKey(key), token };
    throw usage(
      `Entry ${index + 1} of the list must have the name ${show(name)}, a key, a token and the state "unknown", but ` +
        `is ${show(entry)}. Remove it. Nothing was changed.`,
    );
  });
  return [...new Map(keys.map((one) => [`${one.token} ${one.key}`, one])).values()];
}
