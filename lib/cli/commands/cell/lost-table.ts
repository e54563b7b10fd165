/** The steps of `tenure cell repair`: make a plan, show it, get consent to any loss, and carry it out. */
import { sleep } from '../../../base/clock.js';
import { continueFrom, finishContinuation } from '../../../cells/cell/recovery/continuation.js';
import {
  type Continuation,
  evidenceFor,
  latestOf,
  planRepair,
  type RepairPlan,
  type RepairRequest,
} from '../../../cells/cell/recovery/plan.js';
import { LOCK_KEY, RepairLock } from '../../../cells/cell/recovery/repair-lock.js';
import { pendingRescues, type Rescue } from '../../../cells/cell/recovery/rescue.js';
import { warnOfSkip } from '../../../cells/cell/recovery/seed.js';
import { hasLaterRemains, type Site, surveyTable } from '../../../cells/cell/recovery/survey.js';
import type { Head } from '../../../cells/cell/storage/dynamodb.js';
import { halfDeleted, needsRestore, readOwnItems, tableOf } from '../../../cells/cell/storage/identity.js';
import { commandFor } from '../../../cells/cell/storage/place.js';
import { checkTableKind } from '../../../cells/cell/storage/table-kind.js';
import { Failure } from '../../failure.js';
import { describeChoices, describePlan, describePosition, summaryOf } from './plan-text.js';
import type { Report } from './protocol-cli.js';
import { type Dialog, findState, noCell, warnOfUnused } from './saved-states.js';

/** A gateway with the default lease finds a new table within a second or two, and any other within the second time. */
const NOTICE_MS = 5_000;
const LATE_NOTICE_MS = 10_000;
/** For how long a repair waits until a gateway has saved its state in full. */
const MAX_SAVE_MS = 600_000;
const WATCH_EVERY_MS = 250;

export interface RepairJob extends Site, Dialog, RepairRequest {
  readonly isDryRun: boolean;
  /** The incarnations that have a log, if the role may search for them. */
  findLogs(): Promise<readonly string[]>;
  guessHead(): Promise<Head | undefined>;
  refuseIfServed(): Promise<void>;
  /** Repairs the cell in the table, and returns the damage. */
  repairInPlace(): Promise<readonly string[]>;
}

export async function repairOrContinue(job: RepairJob): Promise<Report> {
  const { place, from } = job;
  const { items, head, stored } = await readOwnItems(place);
  if (stored?.isDeleting) throw halfDeleted(place);
  if (job.isDryRun) return dryRun(job, await makePlan(job));
  const staysInPlace = items[LOCK_KEY] === undefined && from === undefined && (head ?? stored) !== undefined;
  if (staysInPlace) return agree(job, await makePlan(job)).then(() => keepCell(job));
  const lock = new RepairLock(place, job.clock, job.pace);
  const onWait = () => job.note('Another repair is running, or was interrupted. Waiting for it.');
  return lock.hold(onWait, async () => {
    const finished = await finishContinuation(place, lock);
    if (finished !== undefined && (from ?? finished.id) === finished.id) {
      await job.repairInPlace(); // the head may be missing, and the interruption may have been long ago
      return reportOf(job, finished);
    }
    const plan = await makePlan(job, lock.note);
    await agree(job, plan);
    if (plan.continuation === undefined) return keepCell(job);
    await checkTableKind(place, ({ message }) => job.warn(message));
    await job.refuseIfServed();
    await continueFrom({ ...job, pace: lock.pace }, lock, plan);
    return reportOf(job, plan.continuation);
  });
}

/** @param interrupted the note of an earlier command that has begun to replace the cell's items */
async function makePlan(job: RepairJob, interrupted?: Continuation): Promise<RepairPlan> {
  const { place, from } = job;
  const { head, stored } = await readOwnItems(place);
  let guessed: Head | undefined;
  const planNow = async () => {
    const survey = await surveyTable(job, guessed);
    return planRepair({ ...survey, discardedIndex: interrupted?.discardedIndex }, job);
  };
  if (from === undefined && (head ?? stored) !== undefined) {
    const first = await planNow();
    // An empty cell may be in the place of one whose gateways have yet to save their states.
    if (!first.hasLoss && (first.states.length > 0 || first.cell!.content.keys > 0)) return first;
    await awaitState(job, LATE_NOTICE_MS);
  } else {
    const { state, isProven } = await awaitState(job, job.isDryRun ? LATE_NOTICE_MS : MAX_SAVE_MS);
    const isSettled = from !== undefined || isProven || interrupted !== undefined;
    if (!isSettled && (!state || (await hasLaterRemains(place, state, job.findLogs)))) guessed = await job.guessHead();
  }
  const plan = await planNow();
  if (from === undefined ? (plan.continuation ?? plan.cell) : plan.continuation?.id === from) return plan;
  const unusable = from === undefined ? plan.states[0] : findState(job, plan.states, '--from', from);
  if (unusable === undefined) throw noCell(place);
  throw new Failure(
    `State ${unusable.id} is unfinished or unreadable. Keep its gateway running, and run the command again. If that has ` +
      `ended, run \`${job.command(`--discard ${unusable.id}`)}\` first. Nothing was changed.`,
  );
}

/** Waits for gateways that have yet to notice the new table, and until the state to continue from is complete. */
async function awaitState({ place, clock, from, note }: RepairJob, maxSaveMs: number) {
  const { tableId } = await tableOf(place);
  const startedAt = clock.now().mono;
  for (let hasWaited = false; ; hasWaited = true) {
    const states = await pendingRescues(place);
    const state = from === undefined ? latestOf(states) : states.find(({ id }) => id === from);
    const isProven = state !== undefined && evidenceFor(state, states, tableId).doubt === undefined;
    let waitMs = isProven ? 0 : LATE_NOTICE_MS;
    if (state === undefined) waitMs = from === undefined ? NOTICE_MS : 0;
    else if (state.chunks === undefined) waitMs = maxSaveMs;
    if (clock.now().mono - startedAt >= waitMs) return { state, isProven };
    if (!hasWaited) note('Waiting until the gateways have saved their states.');
    await sleep(clock, WATCH_EVERY_MS);
  }
}

function dryRun(job: RepairJob, plan: RepairPlan): Report {
  const { cell, continuation: next, states, newer, hasLoss } = plan;
  if (next !== undefined) warnOfSkip(next.state.content!.maxSkip, next.skip, job.warn);
  const continues = next && { id: next.id, skip: next.skip, isRestore: next.doubt !== undefined };
  const kept = cell && {
    keys: cell.content.keys,
    leases: cell.content.leases,
    slot: cell.slot,
    at: cell.at,
    isComplete: cell.isComplete,
  };
  const summary = { cell: kept, continues, newer: newer.map(({ id }) => id), hasLoss };
  const text = [...describePlan(plan), ...(hasLoss && !job.from ? describeChoices(plan, job.command) : [])];
  return { result: { damage: cell?.damage ?? [], saved: states.map(summaryOf), plan: summary }, text };
}

async function agree(job: RepairJob, plan: RepairPlan): Promise<void> {
  const { continuation, hasLoss } = plan;
  for (const line of describePlan(plan)) job.note(line);
  if (continuation !== undefined) warnOfSkip(continuation.state.content!.maxSkip, continuation.skip, job.warn);
  if (!hasLoss || job.from !== undefined) return;
  if (!(await job.consents('Follow this plan, and accept the loss?'))) {
    for (const line of describeChoices(plan, job.command)) job.note(line);
    throw new Failure(
      'Nothing was changed. Keep the gateways running that have stopped serving, and choose a command.',
    );
  }
  // The question may have been open for minutes.
  const { head, stored } = await readOwnItems(job.place);
  const hasNewCell = plan.cell === undefined && (head ?? stored) !== undefined;
  if (hasNewCell || versionOf(await pendingRescues(job.place)) !== versionOf(plan.states))
    throw new Failure(
      'A gateway has written to the table since this plan was made. Nothing was changed. Run the command again.',
    );
}

const versionOf = (states: readonly Rescue[]): string =>
  states.map(({ id, slot, chunks }) => [id, slot, chunks]).join();

async function keepCell(job: RepairJob): Promise<Report> {
  const { place } = job;
  const damage = await job.repairInPlace();
  const sentences = damage.length === 0 ? ['Nothing that the cell needs is damaged.'] : [...damage];
  if (await needsRestore(place, (await readOwnItems(place)).stored)) {
    sentences.push(
      'The cell is a copy or a backup, and may lack later writes. If a gateway from before is still running, keep it running, and ' +
        `repeat this command once it has saved its state. Otherwise run ${commandFor('restore', place)}.`,
    );
  } else if (damage.length > 0) sentences.push('The cell is repaired, and has lost nothing.');
  return { result: { damage, ...(await warnOfUnused(job)) }, text: sentences.join(' ') };
}

async function reportOf(job: RepairJob, continuation: Continuation): Promise<Report> {
  const { slot, at, absent, doubt, skip } = continuation;
  const outcome =
    doubt === undefined
      ? 'It has every write of its gateways. Only a gateway that joined unnoticed in the last seconds of the lost table can have taken others. ' +
        `In case one did, the counters have skipped ${skip}. Sessions and leases go on, and the gateways serve again by themselves.`
      : `Any later write is lost, and there may have been some, because ${doubt}. So this was a restore: all sessions and leases ` +
        `have ended, and the counters have skipped ${skip}. Gateways serve again by themselves, unless they have a state that the cell lacks.`;
  const continued = { slot, at, absent, skip, isRestore: doubt !== undefined };
  return {
    result: { damage: ['The table was replaced.'], continued, ...(await warnOfUnused(job)) },
    text: `The cell continues from the state that a gateway has saved: ${describePosition(continuation)}. ${outcome}`,
  };
}
