/** `tenure cell undo`: puts a subtree or a key prefix back as it was at an earlier moment. */
import type { Command } from 'commander';
import { show } from '../../../base/errors.js';
import type { AnyKeyspace, Step } from '../../../cell/history/keyspace.js';
import { differs, type Left, type Past, type Plan, planUndo } from '../../../cell/history/plan.js';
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
  openPast,
  PREFIX_HELP,
  valueText,
} from './history.js';
import { addMomentOptions, type MomentFlags, momentOf } from './moment.js';

type Call = CellCall<MomentFlags & { readonly write?: boolean; readonly deleteNew?: boolean; readonly all?: boolean }>;
type Opened = Awaited<ReturnType<typeof openPast>>;

interface Outcome {
  readonly plan: Plan;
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
      'Say which moment to return to: --before with an index from `tenure cell changes`, or --at, as in --at 10m.',
    );
  const opened = await openPast(call);
  const { stored, keyspace, prefix } = opened;
  const { readPast } = await import('../../../cell/history/undo.js');
  const past = await readPast(stored, keyspace, prefix, moment);
  const before = `--before ${past.index + 1}`;
  if (!past.isExact && options.write)
    throw usage(`${inexact(past)} Nothing was written. To return to that state, use ${before}.`);
  if (!past.isExact) call.warn(inexact(past));
  if (!options.deleteNew && !past.items.some(({ key }) => keyspace.covers(prefix, key))) {
    const message = `There was no ${keyspace.noun} under ${show(args[0])} as of ${describePoint(past)}.`;
    throw new Failure(`${message} Check the prefix, or choose an earlier moment.`, EXIT.nobody);
  }
  note(`${options.write ? 'Returning to' : 'Comparing with'} the state of ${describePoint(past)}.`);
  const outcome = await (options.write ? write : compare)(call, opened, past);
  const { plan, refused } = outcome;
  if (options.json) {
    const { index, at, isExact } = past;
    json({ index, at, isExact, isWritten: options.write === true, ...resultOf(outcome, keyspace) });
  } else printOutcome(call, outcome, keyspace);
  if (plan.kept.length > 0) note('What was created since is kept. --delete-new deletes it.');
  if (!options.write && plan.steps.length > 0) note(`Nothing was written. To write, run it with ${before} --write.`);
  if (refused.length > 0) note(`Not everything was put back. Run it again with ${before} to see what still differs.`);
  return refused.length > 0 ? EXIT.failed : EXIT.done;
}

const planFor = ({ options }: Call, { keyspace, prefix }: Opened, past: Past, state: unknown): Plan =>
  planUndo(past, keyspace.items(state, prefix, Date.now()), options.deleteNew === true);

function shortfall({ growth }: Plan, room: number): string | undefined {
  if (growth <= Math.max(0, room)) return undefined;
  const [needed, left] = [growth, Math.max(0, room)].map((bytes) => Math.floor(bytes).toLocaleString('en-US'));
  return `This adds ${needed} bytes, but the quota has room for ${left}. Raise it with \`tenure cell quota\`, or name a longer prefix.`;
}

async function compare(call: Call, opened: Opened, past: Past): Promise<Outcome> {
  const { stateAt } = await import('../../../cell/history/state-at.js');
  const now = await stateAt(opened.stored);
  if (!now.isExact)
    throw new Failure(
      `The log has a gap after ${describePoint(now)}, so the present state cannot be read. Repair the cell first.`,
    );
  const plan = planFor(call, opened, past, now.replicated.state);
  const problem = shortfall(plan, opened.keyspace.room(now.replicated));
  if (problem !== undefined) call.warn(problem);
  return { plan, refused: [] };
}

async function write(call: Call, opened: Opened, past: Past): Promise<Outcome> {
  const { withCell } = await import('../../../gateway/maintenance.js');
  const { writeSteps } = await import('../../../cell/history/undo.js');
  const [{ keyspace }, { client, tableName }] = [opened, call.connection];
  const report = ({ message }: Error) => call.note(`tenure: ${message}`);
  const progress = new ProgressLine();
  return withCell(keyspace.machine, { name: call.options.cell, client, tableName, report }, async (cell, submit) => {
    const plan = planFor(call, opened, past, cell.state);
    const problem = shortfall(plan, keyspace.room(cell.replicated));
    if (problem !== undefined) throw new Failure(`${problem} Nothing was written.`);
    const refused = await writeSteps(keyspace, plan.steps, {
      state: () => cell.state,
      run: (command) => submit({ do: 'run', session: 0, command }),
      now: Date.now,
      onProgress: (done) => progress.show(done, plan.steps.length, `${keyspace.noun}s`),
    });
    return { plan, refused };
  }).finally(() => progress.clear());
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
