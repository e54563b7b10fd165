/** `tenure cell changes`, `get` and `history`: read a cell's past without joining it. */

import { isUtf8 } from 'node:buffer';
import type { Command } from 'commander';
import { advised } from '../../../base/advised-command.js';
import { formatTime } from '../../../base/durations.js';
import { show } from '../../../base/errors.js';
import { plainText } from '../../../base/plain-text.js';
import type { AnyKeyspace, Item } from '../../../cells/cell/history/keyspace.js';
import type { Point } from '../../../cells/cell/history/walk.js';
import type { CommandCall, ToAction } from '../../command.js';
import { EXIT, usage } from '../../failure.js';
import { parseCount } from '../../option-values.js';
import { asTable } from '../../output/style.js';
import { checkCellTable } from './misplaced-cell.js';
import { addMomentOptions, type MomentFlags, momentOf, parseTime } from './moment.js';
import { PROTOCOL_CLIS, storedProtocol } from './protocols.js';

export type CellCall<Flags = unknown> = CommandCall<Flags & { readonly cell: string }>;

export const PREFIX_HELP = "a ZooKeeper path with its subtree, or a prefix of etcd's or Consul's keys";

export const addCellCommand = (cell: Command, name: string, summary: string, description: string): Command =>
  cell.command(name).summary(summary).description(description).requiredOption('--cell <name>', 'the name of the cell');

export function addHistoryCommands(cell: Command, toAction: ToAction): void {
  addCellCommand(
    cell,
    'changes',
    'list the recent changes of nodes or keys',
    'Lists the changes in the log, oldest first: when, what, and by which client if the log knows it. One line stands for ' +
      "all keys of a command, or for a ZooKeeper session's run of creations or deletions.",
  )
    .argument('[prefix]', `${PREFIX_HELP} (default: all)`)
    .option('--since <time>', 'a time such as 2026-03-01T09:30:00Z, or how long ago', '1h')
    .option('--limit <n>', 'list only the newest lines', parseCount(1, 1_000_000), 50)
    .option('--each', 'give each node or key its own line')
    .addHelpText('after', '\nExamples:\n  $ tenure cell changes /app --cell shop --since 15m')
    .action(toAction(changes));
  addMomentOptions(
    addCellCommand(
      cell,
      'get',
      'read nodes or keys as of a moment',
      'Prints nodes or keys as they were at a moment, by default now. If the log no longer covers the moment, it says so ' +
        'and prints the last complete state before it. With --json, values are complete and in base64.',
    ),
  )
    .argument('<prefix>', PREFIX_HELP)
    .addHelpText('after', '\nExamples:\n  $ tenure cell get /app/config --cell shop --at 10m')
    .action(toAction(get));
  addCellCommand(
    cell,
    'history',
    'show how far back a cell reaches',
    'Lists the moments whose state can still be read. It loads the retained snapshots and replays the whole log to find out.',
  )
    .addHelpText('after', '\nExamples:\n  $ tenure cell history --cell shop')
    .action(toAction(history));
}

/** Opens the cell of `--cell` for reading. `prefix` is the command's argument. */
export async function openPast(call: CellCall) {
  const name = call.options.cell;
  const { client, tableName } = call.connection;
  await checkCellTable(call, name);
  const protocol = await storedProtocol(call.connection, name);
  if (protocol === undefined)
    throw usage(`There is no cell ${show(name)} in table ${show(tableName)}. ${advised('cell ls')} lists the cells.`);
  const keyspace = await PROTOCOL_CLIS[protocol].keyspace();
  const { storedCell } = await import('../../../cells/cell/history/stored.js');
  const stored = await storedCell({ client, tableName, name }, keyspace.machine);
  return { stored, keyspace, prefix: keyspace.prefixOf(call.args[0] ?? '') };
}

export type Opened = Awaited<ReturnType<typeof openPast>>;

/** Looks under the prefix as it was typed. If nothing is there, looks under what the protocol's users mean by it. */
export async function lookUnder<T>(
  { note }: CellCall,
  { keyspace, prefix }: Opened,
  look: (prefix: string) => Promise<T>,
  isEmpty: (found: T) => boolean,
): Promise<T> {
  const found = await look(prefix);
  const synonym = keyspace.synonymOf?.(prefix) ?? prefix;
  if (synonym === prefix || !isEmpty(found)) return found;
  note(`Nothing is under ${show(keyspace.textOf(prefix))}, so it is read as ${show(keyspace.textOf(synonym))}.`);
  return look(synonym);
}

/** Advice for a prefix under which nothing was found. */
export function spellingAdvice({ noun }: AnyKeyspace, text: string): string {
  if (text.endsWith('*')) return 'A prefix has no wildcards: leave out the *.';
  if (noun === 'node') return "A path has whole names, and starts with the clients' chroot if they have one.";
  const other = text.startsWith('/') ? text.slice(1) : `/${text}`;
  return `A prefix is compared exactly, with its slashes: ${show(other)} is another one.`;
}

const timeOf = (at: number | undefined) => (at === undefined ? 'an unknown time' : formatTime(at));

export const describePoint = ({ index, at }: Point): string => `${timeOf(at)} (--before ${index + 1})`;

export const inexact = (point: Point): string =>
  `The log does not cover that moment. The last complete state before it is that of ${describePoint(point)}.`;

export const counted = (count: number, { noun }: AnyKeyspace): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;

export function valueText({ value }: Item, max: number): string {
  if (value === null) return 'null';
  const bytes = Buffer.from(value, 'base64');
  return isUtf8(bytes) ? plainText(JSON.stringify(bytes.toString()), max) : `(${bytes.length} bytes)`;
}

async function changes(call: CellCall<{ since: string; limit: number; each?: boolean }>): Promise<number> {
  const { options, print, note, json, style } = call;
  const since = parseTime('--since', options.since, Date.now());
  const opened = await openPast(call);
  const { stored, keyspace } = opened;
  const { recentChanges } = await import('../../../cells/cell/history/changes.js');
  const query = { since, limit: options.limit, isEach: options.each === true };
  const { stretches, isCurrent, omitted, ...found } = await lookUnder(
    call,
    opened,
    (prefix) => recentChanges(stored, keyspace, { ...query, prefix }),
    ({ changes }) => changes.length === 0,
  );
  const listed = found.changes.map((change) => ({ ...change, key: keyspace.textOf(change.key) }));
  const gaps = stretches
    .map(({ from }, n) => ({ after: stretches[n - 1]?.to, until: from as Point | undefined }))
    .filter(({ until }) => until!.index > 0 && (until!.at ?? since) >= since);
  if (!isCurrent) gaps.push({ after: stretches.at(-1)?.to, until: undefined });
  if (options.json) json({ changes: listed, omitted, gaps });
  else if (listed.length === 0)
    note(`The log in ${call.connection.title} has no such changes since ${formatTime(since)}.`);
  else {
    const rows = listed.map(({ index, at, action, key, count, client, gateway }) => [
      String(index),
      formatTime(at),
      client ?? `a client of gateway ${gateway}`,
      `${action} ${count === 1 ? key : `${counted(count, keyspace)} under ${key || '""'}`}`,
    ]);
    for (const line of asTable(['INDEX', 'TIME', 'BY', 'CHANGE'], rows, style)) print(line);
  }
  if (listed.length === 0 && call.args[0]) note(spellingAdvice(keyspace, call.args[0]));
  if (omitted > 0) note(`Earlier lines left out: ${omitted}. Raise --limit, or name a longer prefix.`);
  for (const { after, until } of gaps)
    note(
      `The log lacks the changes${after ? ` after ${timeOf(after.at)}` : ''} up to ${until ? timeOf(until.at) : 'now'}.`,
    );
  return EXIT.done;
}

async function get(call: CellCall<MomentFlags>): Promise<number> {
  const { args, options, print, note, json } = call;
  const moment = momentOf(options);
  const opened = await openPast(call);
  const { stored, keyspace } = opened;
  const { stateAt } = await import('../../../cells/cell/history/state-at.js');
  const { replicated, isExact, ...point } = await stateAt(stored, moment);
  const under = async (prefix: string): Promise<Item[]> =>
    [...keyspace.items(replicated.state, prefix, Date.now())].filter(({ key }) => keyspace.covers(prefix, key));
  const items = await lookUnder(call, opened, under, ({ length }) => length === 0);
  if (!isExact) call.warn(inexact(point));
  if (options.json) {
    const entries = items.map(({ key, value, details }) => ({ key: keyspace.textOf(key), value, ...details }));
    json({ ...point, isExact, entries });
  } else {
    note(`${counted(items.length, keyspace)} under ${show(args[0])} as of ${describePoint(point)}.`);
    for (const item of items)
      print(`${keyspace.textOf(item.key)}  ${valueText(item, 200)}${item.held ? `  (${item.held})` : ''}`);
  }
  if (items.length === 0 && !options.json) note(`Looked in ${call.connection.title}.`);
  if (items.length === 0 && args[0]) note(spellingAdvice(keyspace, args[0]));
  return items.length > 0 ? EXIT.done : EXIT.nobody;
}

async function history(call: CellCall): Promise<number> {
  const { options, print, note, json, style } = call;
  const { walk } = await import('../../../cells/cell/history/walk.js');
  const reach = await walk((await openPast(call)).stored, undefined);
  const rows = reach.stretches.map(({ from, to }) =>
    from.index === to.index && from.at === to.at
      ? [timeOf(from.at), '', `${from.index + 1}`, 'only this moment']
      : [timeOf(from.at), timeOf(to.at), `${from.index + 1} to ${to.index + 1}`, 'every moment'],
  );
  if (options.json) json(reach);
  else for (const line of asTable(['FROM', 'TO', '--before', 'READABLE'], rows, style)) print(line);
  if (!reach.isCurrent) note('The log has a gap that no intact snapshot covers, so the present state cannot be read.');
  return reach.isCurrent ? EXIT.done : EXIT.failed;
}
