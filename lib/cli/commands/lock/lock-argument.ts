/** The name and the key of a lock, as the arguments of a command give them. */
import { Option } from 'commander';
import { show } from '../../../base/errors.js';
import { tryParseJson } from '../../../base/json-text.js';
import { isLockName } from '../../../names/locks.js';
import { checkLockKey, type LockId } from '../../../recipes/lock-keys.js';
import type { CommandCall } from '../../command.js';
import { usage } from '../../failure.js';

export interface LockFlags {
  readonly jsonKey?: boolean;
}

export const jsonKeyOption = (): Option =>
  new Option('--json-key', 'the key is a JSON string, as in messages; for keys with control characters');

/** @param advice sentences for the error, each after a space */
export function checkLockName(name: string | undefined, advice = ''): string {
  if (isLockName(name)) return name;
  throw usage(`A lock's name must be 1 to 48 letters, digits, ".", "_" or "-", but is ${show(name)}.${advice}`);
}

export function lockOf({ args: [first, given], options }: CommandCall<LockFlags>): LockId {
  const name = checkLockName(first, ' Give its key as a second argument.');
  if (!options.jsonKey) return { name, key: given === undefined ? undefined : checkLockKey(given) };
  const key = tryParseJson(given ?? '');
  if (typeof key === 'string') return { name, key: checkLockKey(key) };
  throw usage(`With --json-key, the key must be a JSON string such as '"a\\nb"', but is ${show(given ?? '')}.`);
}
