/** A cell's snapshot, log and gateways. The doctor reads the cell as a starting gateway would, but does not join it. */
import { advisedForCell } from '../../../base/advised-command.js';
import { realClock, sleep } from '../../../base/clock.js';
import { formatDuration } from '../../../base/durations.js';
import { isTenureError } from '../../../base/errors.js';
import { isDamage } from '../../../cells/cell/recovery/recovery.js';
import { loadSnapshot, replay, type Stored } from '../../../cells/cell/snapshot/load.js';
import type { ReplicatedState } from '../../../cells/cell/state/replicated-state.js';
import { type CellPlace, effectsOf, findHead, logOf, titleOf } from '../../../cells/cell/storage/dynamodb.js';
import { UNPACED } from '../../../cells/cell/writing/pace.js';
import type { DynamoLogStore } from '../../../log/dynamodb.js';
import { PROTOCOL_CLIS, storedProtocol } from '../cell/protocols.js';
import { type Check, countOf, failed, passed, type Result, unchecked, warning } from './findings.js';

/** The gateways are watched for at most this many of their leases. */
const WATCHED_LEASES = 3;
const POLL_MS = 250;
const PAGE = 64;

const repairAdvice = (): string =>
  `Keep the running gateways, and run ${advisedForCell('repair')}: see docs/cells/recovery.md.`;
const NO_CELL = unchecked('the table has no such cell', 'Check the name, or start its first gateway.');
const NO_STATE = unchecked('the state cannot be loaded', 'Fix the findings above first.');

type State = ReplicatedState;

/** A gateway's activity in the log while the doctor watches. */
interface Activity {
  isAlive: boolean;
  isForwarded: boolean;
}

export function cellChecks(place: CellPlace): Check[] {
  const cell = new ExaminedCell(place);
  const checks: Record<string, Check['run']> = {
    snapshot: () => cell.snapshot(),
    log: () => cell.log(),
    gateways: () => cell.gateways(),
    forwarding: async () => cell.forwarding(),
  };
  return Object.entries(checks).map(([id, run]) => ({ id: `cell.${id}`, table: place.tableName, run }));
}

/** Each check builds on those before it. */
class ExaminedCell {
  #stored: (Stored & { readonly log: DynamoLogStore }) | undefined;
  #state: State | undefined;
  #isComplete = false;
  /** The gateways that were members during the whole watch, by id. */
  #activity: Map<number, Activity> | undefined;
  /** The result of the later checks while there is no state. */
  #blocked = NO_STATE;

  constructor(private readonly place: CellPlace) {}

  async snapshot(): Promise<Result> {
    const { place } = this;
    const head = await findHead(place);
    const protocol = await storedProtocol(place, place.name);
    if (head === undefined || protocol === undefined) {
      this.#blocked = NO_CELL;
      return NO_CELL;
    }
    const { machine } = await PROTOCOL_CLIS[protocol].load();
    const effects = { ...effectsOf(place, head, machine), log: logOf(place, head) };
    this.#stored = { ...effects, title: titleOf(place.name), machine } as never;
    return this.#load();
  }

  async #load(): Promise<Result> {
    const stored = this.#stored!;
    for (;;) {
      const pointer = await stored.snapshots.pointer();
      try {
        this.#state = await loadSnapshot(stored);
        if (pointer === undefined) return passed('there is no snapshot yet, so gateways start from the log');
        return passed(`the snapshot of slot ${this.#state.slot} loads`);
      } catch (error) {
        if (isTenureError(error) && !isDamage(error)) throw error;
        if ((await stored.snapshots.pointer())?.slot !== pointer?.slot) continue; // a newer one replaced it
        const damage = isTenureError(error, 'SnapshotGone') ? 'lacks a chunk' : 'is damaged';
        return failed(`the snapshot of slot ${pointer?.slot} ${damage}`, repairAdvice());
      }
    }
  }

  async log(): Promise<Result> {
    const stored = this.#stored!;
    if (this.#state === undefined) return this.#blocked;
    const { log, snapshots } = stored;
    for (;;) {
      const state: State = this.#state;
      try {
        const reachesEnd = await replay(stored, state, UNPACED);
        const later = await log.firstAfter(state.slot);
        if (reachesEnd && (later === undefined || later === state.slot + 1)) break;
        // On a busy cell, the next slot may have been written, or covered by a snapshot, since it was missed.
        const [next] = (await log.readOn(state.slot + 1, 1)).slots;
        if (next !== undefined) {
          state.apply(next, () => {});
          continue;
        }
      } catch (error) {
        if (!isDamage(error)) throw error;
        return failed(`the log is damaged after slot ${state.slot}`, repairAdvice());
      }
      if (((await snapshots.pointer())?.slot ?? 0) <= state.slot)
        return failed(`slot ${state.slot + 1} is missing, although later slots exist`, repairAdvice());
      const reloaded = await this.#load();
      if (reloaded.status !== 'passed') return reloaded;
    }
    this.#isComplete = true;
    return passed(`the log has no gap up to its end, at slot ${this.#state.slot}`);
  }

  async gateways(): Promise<Result> {
    if (!this.#isComplete) return this.#blocked;
    const state = this.#state!;
    const leaseMs = Math.max(0, ...[...state.gateways.values()].map((gateway) => gateway.leaseMs));
    const activity = await this.#watch(state, WATCHED_LEASES * leaseMs);
    this.#activity = activity;
    const silent = [...activity].filter(([, { isAlive }]) => !isAlive).map(([id]) => id);
    const alive = state.gateways.size - silent.length;
    const remedy = 'Start gateways, or look at their logs and their way to the table.';
    if (state.gateways.size === 0) return failed('no gateway serves the cell', remedy);
    const silence = `${countOf(silent.length, 'gateway')} sent no heartbeat in ${formatDuration(WATCHED_LEASES * leaseMs)}`;
    if (alive === 0) return failed(`no gateway serves the cell: ${silence}`, remedy);
    if (silent.length > 0) return warning(`${silence}, and ${alive} did`, remedy);
    if (alive === 1) return warning('one gateway is alive', 'Its clients have no other if it fails. Run at least two.');
    return passed(`${alive} gateways are alive`);
  }

  /** A gateway that reaches an older one forwards its heartbeats to it, and the log shows that. */
  forwarding(): Result | undefined {
    if (this.#activity === undefined) return this.#blocked;
    const followers = [...this.#activity].filter(([, { isAlive }]) => isAlive).slice(1);
    if (followers.length === 0) return undefined;
    if (!this.#state!.sharesSlots)
      return unchecked("the gateways do not forward in this cell's version", 'Run `tenure cell upgrade`.');
    const alone = followers.filter(([, { isForwarded }]) => !isForwarded).map(([id]) => id);
    if (alone.length === 0) return passed('the gateways reach each other');
    return warning(
      `${countOf(alone.length, 'gateway')} (${alone.join(', ')}) cannot reach the others, and writes for itself`,
      'The cell works, but is slower and costs more. Allow TCP and UDP on the peer port, and check --peer-address.',
    );
  }

  /** Follows the log until every gateway has shown all that it can, or the time is up. */
  async #watch(state: State, maxMs: number): Promise<Map<number, Activity>> {
    const activity = new Map([...state.gateways.keys()].map((id) => [id, { isAlive: false, isForwarded: false }]));
    const isSettled = () =>
      [...activity.values()].every((one, n) => one.isAlive && (n === 0 || one.isForwarded || !state.sharesSlots));
    for (const endsAt = realClock.now().mono + maxMs; ;) {
      const isLast = realClock.now().mono >= endsAt;
      const { slots, isEnd } = await this.#stored!.log.readOn(state.slot + 1, PAGE);
      for (const slot of slots) {
        const body = state.apply(slot, () => {});
        for (const batch of [body, ...(body.forwarded ?? [])]) {
          const { isForwarded = false } = activity.get(batch.gateway) ?? {};
          if (activity.has(batch.gateway))
            activity.set(batch.gateway, { isAlive: true, isForwarded: isForwarded || batch !== body });
        }
      }
      for (const id of activity.keys()) if (!state.gateways.has(id)) activity.delete(id);
      if (isLast || isSettled()) return activity;
      if (isEnd || slots.length === 0) await sleep(realClock, POLL_MS);
    }
  }
}
