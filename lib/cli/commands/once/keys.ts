/** Names a key of a `Once`: in the arguments of a command, in its messages, and in the commands that it prints. */
import { escapeInvisible, isPlain } from '../../../base/plain-text.js';
import { Once, type OnceOptions } from '../../../recipes/once/once.js';
import type { CommandCall } from '../../command.js';
import { usage } from '../../failure.js';
import { commandLine, type RepeatedFlags } from '../../output/command-lines.js';
import { type LockFlags, lockOf } from '../lock/lock-argument.js';

export interface OnceId {
  readonly name: string;
  readonly key: string;
}

export function idOf(call: CommandCall<LockFlags>): OnceId {
  const { name, key } = lockOf(call);
  if (key === undefined) throw usage('Expected a key after the name, but got none.');
  return { name, key };
}

export const onceOf = ({ connection }: CommandCall<object>, options: OnceId & Partial<OnceOptions>): Once =>
  new Once({ tableName: connection.tableName, client: connection.client, ...options });

export const titleOf = ({ name, key }: OnceId): string => `key ${JSON.stringify(key)} of ${name}`;

/** The two ways to go on after an unknown outcome, each ending with a command to paste. */
export function remedies(options: RepeatedFlags, { name, key }: OnceId, token: number): string[] {
  const isJson = !isPlain(key);
  const args = [name, isJson ? escapeInvisible(JSON.stringify(key)) : key];
  const flags = `${isJson ? ' --json-key' : ''} --token ${token}`;
  return [
    `If the work had its effect, store its result in place of JSON: ${commandLine(options, 'once resolve', args, `${flags} --result JSON`)}`,
    `If it had none, let it run again: ${commandLine(options, 'once forget', args, flags)}`,
  ];
}
