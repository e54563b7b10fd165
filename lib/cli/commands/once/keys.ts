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

/** A command on this key that can be pasted. */
export function commandOn(options: RepeatedFlags, { name, key }: OnceId, verb: string, flags = ''): string {
  const isJson = !isPlain(key);
  const args = [name, isJson ? escapeInvisible(JSON.stringify(key)) : key];
  return commandLine(options, `once ${verb}`, args, `${isJson ? ' --json-key' : ''}${flags}`);
}

export const resolveCommand = (options: RepeatedFlags, id: OnceId, token: number): string =>
  commandOn(options, id, 'resolve', ` --token ${token} --result JSON`);

/** The two ways to go on after an unknown outcome, each ending with a command to paste. */
export const remedies = (options: RepeatedFlags, id: OnceId, token: number): string[] => [
  `If the work had its effect, store its result in place of JSON: ${resolveCommand(options, id, token)}`,
  `If it had none, let it run again: ${commandOn(options, id, 'forget', ` --token ${token}`)}`,
];
