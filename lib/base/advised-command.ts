/**
 * The commands that messages advise. Without the flags that have chosen the table, a pasted command could change another
 * one. The library does not know those flags, so the CLI states them for all that one of its commands does.
 */
import { AsyncLocalStorage } from 'node:async_hooks';
import { quoted } from './shell.js';

const FLAGS = ['cell', 'table', 'profile', 'region', 'endpoint'] as const;

/** The target of a command, by the names of its flags. */
export type CommandTarget = { readonly [Name in (typeof FLAGS)[number]]?: string | undefined };

/** Data in memory or in a file, which no other command can reach. */
export const NO_TARGET: CommandTarget = {};

const running = new AsyncLocalStorage<CommandTarget>();

/** Runs `work`, whose messages are about `target`. */
export const withTarget = <T>(target: CommandTarget, work: () => T): T => running.run(target, work);

/** The target's flags, each after a space. */
export const flagsOf = (target: CommandTarget): string =>
  FLAGS.map((name) => (target[name] === undefined ? '' : ` --${name} ${quoted(target[name])}`)).join('');

/** @param own what the message knows itself. The running command's table fills in the rest */
export function advisedFlags(own: CommandTarget = {}): string {
  const target = running.getStore();
  if (target === NO_TARGET) return '';
  const { table = target?.table, region = target?.region } = own;
  return flagsOf({ ...target, cell: own.cell, table, region });
}

/**
 * A command for a sentence, in backticks.
 * @example advised(`job abandon ${election}`)
 */
export const advised = (words: string, own?: CommandTarget): string => `\`tenure ${words}${advisedFlags(own)}\``;

/** A subcommand of `tenure cell`. If the cell is unknown, it has no flags, and is refused until the user names one. */
export function advisedForCell(words: string, own: CommandTarget = {}): string {
  const cell = own.cell ?? running.getStore()?.cell;
  return cell === undefined ? `\`tenure cell ${words}\`` : advised(`cell ${words}`, { ...own, cell });
}
