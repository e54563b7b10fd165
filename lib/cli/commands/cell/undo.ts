/** `tenure cell undo`: puts a subtree or a key prefix back as it was at an earlier moment. */

import type { Command } from 'commander';
import { advisedForCell } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import type { AnyKeyspace, Step } from '../../../cells/cell/history/keyspace.js';
import { differs, type Left, planUndo, type UndoPlan } from '../../../cells/cell/history/plan.js';
import type { Moment } from '../../../cells/cell/history/state-at.js';
import type { ToAction } from '../../command.js';
import { EXIT, Failure, usage } from '../../failure.js';
import { shortened } from '../../output/style.js';
import { ProgressLine } from '../../output/terminal.js';
import {
  addCellCommand,
  type CellCall,
  counted,
  describePoint,
  inexact,
  lookUnder,
  type Opened,
  openPast,
  PREFIX_HELP,
  spellingAdvice,
  valueText,
} from './history.js';
import { addMomentOptions, type MomentFlags, momentOf } from './moment.js';
import { type BudgetFlags, budgetOption, writeBudgetOf } from './write-budget.js';

type Call = CellCall<
  MomentFlags & BudgetFlags & { readonly write?: boolean; readonly deleteNew?: boolean; readonly all?: boolean }
>;

interface Outcome {
  readonly plan: UndoPlan;
  readonly refused: readonly Left[];
}

/** So many lines of each kind are shown without `--all`. */
const LISTED = 20;

export function addUndoCommand(cell: Command, toAction: ToAction): void {
  addMomentOptions(
    addCellCommand(
      cell,
      'undo',
      'put nodes or keys back as they were',
      'Shows how nodes or keys differ from an earlier moment. With --write it puts them back, as ordinary writes to the ' +
        'running cell. What is or was ephemeral, leased or locked is skipped, and what was created since is kept. An ' +
        'interrupted run can be repeated. Exits with 1 if a write was refused.',
    ),
  )
    .argument('<prefix>', PREFIX_HELP)
    .option('--write', 'make the changes (default: only show them)')
    .option('--delete-new', 'also delete what was created since the moment')
    .option('--all', `list every difference (default: ${LISTED} of each kind)`)
    .addOption(budgetOption())
    .addHelpText(
      'after',
      '\nExamples:\n  $ tenure cell undo /app --cell shop --at 10m\n  $ tenure cell undo /app --cell shop --before 4711 --write',
    )
    .action(toAction(undo));
}

async function undo(call: Call): Promise<number> {
  const { args, options, note, json } = call;
  const moment = momentOf(options);
  if (moment === undefined)
    throw usage(
      `Say which moment to return to: --before with an index from ${advisedForCell('changes')}, or --at, as in --at 10m.`,
    );
  const opened = await openPast(call);
  const { stored, keyspace } = opened;
  const { lastSlot } = await import('../../../cells/cell/history/log-end.js');
  // Reading a large cell takes a while, and what clients write from now on must stay.
  const start = await lastSlot(stored);
  const look = (prefix: string) => compare(call, { ...opened, prefix }, moment, start);
  const { point, found } = await lookUnder(call, opened, look, ({ found }) => found === undefined);
  if (!point.isExact) call.warn(inexact(point));
  if (found === undefined) {
    const message = `There was no ${keyspace.noun} under ${show(args[0])} as of ${describePoint(point)}.`;
    const advice = `Check the prefix, or choose an earlier moment. ${spellingAdvice(keyspace, args[0]!)}`;
    throw new Failure(`${message} ${advice} Looked in ${call.connection.title}.`, EXIT.nobody);
  }
  note(`${options.write ? 'Returning to' : 'Comparing with'} the state of ${describePoint(point)}.`);
  const { plan, room } = found;
  const problem = shortfall(plan, room);
  if (problem !== undefined && options.write) throw new Failure(`${problem} Nothing was written.`);
  if (problem !== undefined) call.warn(problem);
  const refused = options.write ? await write(call, opened, plan) : [];
  const outcome = { plan, refused };
  if (options.json) json({ ...point, isWritten: options.write === true, ...resultOf(outcome, keyspace) });
  else printOutcome(call, outcome, keyspace);
  const before = `--before ${point.index + 1}`;
  if (plan.kept.length > 0) note('What was created since is kept. --delete-new deletes it.');
  if (!options.write && plan.steps.length > 0) note(`Nothing was written. To write, run it with ${before} --write.`);
  if (refused.length > 0) note(`Not everything was put back. Run it again with ${before} to see what still differs.`);
  return refused.length > 0 ? EXIT.failed : EXIT.done;
}

function shortfall({ growth }: UndoPlan, room: number): string | undefined {
  if (growth <= Math.max(0, room)) return undefined;
  const [needed, left] = [growth, Math.max(0, room)].map((bytes) => Math.floor(bytes).toLocaleString('en-US'));
  return `This adds ${needed} bytes, but the quota has room for ${left}. Raise it with ${advisedForCell('quota')}, or name a longer prefix.`;
}

/**
 * Plans without joining the cell, because that can take longer than a lease.
 * @param start the slot whose state counts as the present one
 * @returns no `found` if the prefix matches nothing
 */
async function compare({ options }: Call, { stored, keyspace, prefix }: Opened, moment: Moment, start: number) {
  const { readPast } = await import('../../../cells/cell/history/undo.js');
  const { stateAfter } = await import('../../../cells/cell/history/state-at.js');
  const { recentChanges } = await import('../../../cells/cell/history/changes.js');
  const past = await readPast(stored, keyspace, prefix, moment);
  const point = { index: past.index, at: past.at, isExact: past.isExact };
  if (!past.isExact && options.write)
    throw usage(`${inexact(past)} Nothing was written. To return to that state, use --before ${past.index + 1}.`);
  const existed = past.items.some(({ key }) => keyspace.covers(prefix, key));
  if (!existed && !options.deleteNew) return { point };
  const now = await stateAfter(stored, start);
  if (now === undefined)
    throw new Failure(`The log has a gap, so the present state cannot be read. Run ${advisedForCell('repair')} first.`);
  const plan = planUndo(past, keyspace.items(now.state, prefix, Date.now()), options.deleteNew === true);
  const found = { plan, room: keyspace.room(now) };
  if (existed || [...plan.steps, ...plan.skipped].some(({ key }) => keyspace.covers(prefix, key)))
    return { point, found };
  // An earlier run may have deleted all that was new.
  const { changes } = await recentChanges(stored, keyspace, { prefix, since: past.at ?? 0, limit: 1, isEach: true });
  return changes.length > 0 ? { point, found } : { point };
}

async function write(call: Call, { keyspace, stored }: Opened, { steps }: UndoPlan): Promise<Left[]> {
  const { openCell } = await import('../../../cells/cell/options.js');
  const { writeSteps } = await import('../../../cells/cell/history/undo.js');
  const { ConditionalWriter } = await import('../../../cells/cell/history/writer.js');
  const { client, tableName } = call.connection;
  const place = { name: call.options.cell, client, tableName };
  const writeBudget = await writeBudgetOf(call, place);
  const writer = await ConditionalWriter.join(
    (bindings) => openCell({ ...place, writeBudget }, { ...bindings, machine: keyspace.machine }),
    stored.clock,
    ({ message }) => call.note(`tenure: ${message}`),
  );
  const progress = new ProgressLine();
  const onProgress = (done: number) => progress.show(done, steps.length, `${keyspace.noun}s`);
  try {
    return await writeSteps(keyspace, steps, writer, { now: Date.now, onProgress });
  } finally {
    progress.clear();
    await writer.close();
  }
}

/** The steps that were written, or would be. */
function stepsOf({ plan, refused }: Outcome, action: Step['action']): Step[] {
  const failed = new Set(refused.map(({ key }) => key));
  return plan.steps.filter((step) => step.action === action && !failed.has(step.key));
}

function resultOf(outcome: Outcome, { textOf }: AnyKeyspace): object {
  const keys = (action: Step['action']) => stepsOf(outcome, action).map(({ key }) => textOf(key));
  const left = (list: readonly Left[]) => list.map(({ key, reason }) => ({ key: textOf(key), reason }));
  const { kept, skipped, unchanged } = outcome.plan;
  const steps = { create: keys('create'), update: keys('update'), delete: keys('delete') };
  return { ...steps, kept: kept.map(textOf), skipped: left(skipped), refused: left(outcome.refused), unchanged };
}

function printOutcome({ options, print }: Call, outcome: Outcome, keyspace: AnyKeyspace): void {
  const { textOf } = keyspace;
  const steps = (action: Step['action']) => stepsOf(outcome, action).map((step) => textOf(step.key) + detailOf(step));
  const left = (list: readonly Left[]) => list.map(({ key, reason }) => `${textOf(key)}  (${reason})`);
  const kinds = [
    ['create', 'created', steps('create')],
    ['update', 'updated', steps('update')],
    ['delete', 'deleted', steps('delete')],
    ['keep', 'kept', outcome.plan.kept.map((key) => `${textOf(key)}  (created since)`)],
    ['skip', 'skipped', left(outcome.plan.skipped)],
    ['refuse', 'refused', left(outcome.refused)],
  ] as const;
  const totals: string[] = [];
  for (const [toDo, done, lines] of kinds) {
    const labelled = lines.map((line) => `${(options.write ? done : toDo).padEnd(7)}  ${line}`);
    for (const line of options.all ? labelled : shortened(labelled, LISTED)) print(line);
    if (lines.length > 0) totals.push(`${counted(lines.length, keyspace)} ${options.write ? done : `to ${toDo}`}`);
  }
  print(totals.length > 0 ? `${totals.join(', ')}.` : 'Nothing differs.');
}

function detailOf({ past, current }: Step): string {
  if (past === undefined || current === undefined) return '';
  if (!differs(past, current)) return '  (its sequence counter)';
  const parts = past.value === current.value ? [] : [`${valueText(current, 40)} -> ${valueText(past, 40)}`];
  const attributes = ({ details }: typeof past) => details.acl ?? `flags ${details.flags}`;
  if (past.attributes !== current.attributes) parts.push(`${attributes(current)} -> ${attributes(past)}`);
  return `  ${parts.join(', ')}`;
}
