/**
 * The checker of a simulated cell with sessions. It checks the guarantees against every slot, response and event. The
 * ids are those of a cell's guarantees in the manual.
 */

import type { AppliedEntry } from '../../../../../lib/cells/cell/state/replicated-state.js';
import type { Outcome } from '../../../../../lib/cells/cell/types.js';
import type { Slot } from '../../../../../lib/log/store.js';
import type { LedgerTypes } from './ledger.js';
import { type LedgerCommand, type LedgerEvent, ledger } from './ledger.js';
import { LogChecker } from './log-checker.js';

type AnyOutcome = Outcome<unknown>;

export class CellChecker extends LogChecker<LedgerTypes> {
  /** The highest index that was acknowledged to any client. */
  acknowledged = 0;
  /** The write time and the events of each command, by index. */
  readonly #written: number[] = [0];
  readonly #events: string[] = [''];
  /** The indexes of the commands that had events. */
  readonly eventful: number[] = [];
  /** The position of each line, and the last line number of each writer. */
  readonly #lines = new Map<string, string>();
  readonly #lastOf = new Map<string, number>();
  /** Lines whose clients were told that the write failed. */
  readonly #refused = new Set<string>();
  readonly #ended = new Set<number>();
  /** By session: the time of its last response, and its granted timeout. */
  readonly #answered = new Map<number, number>();
  readonly #ttls = new Map<number, number>();

  constructor(now: () => number, leaseMs: number) {
    super({ ...ledger, version: 2 }, now, leaseMs);
  }

  override wrote(slot: Slot, ring: number, covered: number): void {
    super.wrote(slot, ring, covered);
    const { replicated } = this;
    const holders = [...replicated.state.held.values()];
    if (!holders.every((holder) => replicated.sessions.has(holder)))
      this.violated('C9: a name is held by a session that has ended');
  }

  protected override onApplied(applied: AppliedEntry<LedgerCommand, LedgerEvent>): void {
    super.onApplied(applied);
    const { index, entry, outcome, events } = applied;
    const now = this.now();
    this.#written[index] = now;
    this.#events[index] = JSON.stringify(events);
    if (events.length > 0) this.eventful.push(index);
    if (outcome.ok && (entry.do === 'end' || entry.do === 'expire')) this.#end(entry, now);
    if (entry.do === 'run' && outcome.ok) this.#run(entry, outcome);
  }

  #end(entry: { readonly do: 'end' | 'expire'; readonly session: number }, now: number): void {
    const { session } = entry;
    if (this.#ended.has(session)) this.violated(`C9: session ${session} ended twice`);
    this.#ended.add(session);
    const idleMs = now - (this.#answered.get(session) ?? 0);
    const ttlMs = this.#ttls.get(session) ?? 0;
    if (entry.do === 'expire' && idleMs < ttlMs) {
      this.violated(`C13: session ${session} expired ${idleMs} ms after a response, but its timeout is ${ttlMs}`);
    }
  }

  #run({ session, command }: { session: number; command: LedgerCommand }, outcome: AnyOutcome): void {
    if (this.#ended.has(session)) this.violated(`C9: session ${session} wrote after it had ended`);
    if (command.do !== 'write') return;
    const { line, page } = command;
    if (this.#lines.has(line)) this.violated(`C3: ${line} was written twice`);
    if (this.#refused.has(line)) this.violated(`C3: ${line} was written after its client was told that it had failed`);
    this.#lines.set(line, placeOf(page, outcome));
    const [writer, number] = line.split('.') as [string, string];
    if (Number(number) < (this.#lastOf.get(writer) ?? 0))
      this.violated(`C4: ${line} was written after a later one of its client`);
    this.#lastOf.set(writer, Number(number));
  }

  /** Checks an outcome that is delivered to a client. */
  checkOutcome(session: number, outcome: AnyOutcome, command?: LedgerCommand): void {
    if (outcome.ok) {
      this.acknowledged = Math.max(this.acknowledged, outcome.index);
      if (this.replicated.index < outcome.index)
        this.violated(`C3: command ${outcome.index} was acknowledged, but is not in the log`);
    } else if (outcome.why === 'expired' && !this.#ended.has(session)) {
      this.violated(`C16: session ${session} is alive, but its client was told that it had expired`);
    }
    if (command?.do !== 'write') return;
    const { line, page } = command;
    if (!outcome.ok) this.#refused.add(line);
    const there = this.#lines.get(line);
    const expected = outcome.ok ? placeOf(page, outcome) : undefined;
    if (there !== expected) this.violated(`C3: ${line} is ${there ?? 'nowhere'}, and its client was told ${expected}`);
  }

  /** Checks a response to a read or a ping. */
  checkRead(session: number, index: number): void {
    const next = this.#written[index + 1];
    const now = this.now();
    if (next !== undefined && now - next > this.leaseMs) {
      this.violated(`C12: a read missed a write that was ${now - next} ms old`);
    }
    if (this.#ended.has(session)) this.violated(`C11: session ${session} got a response after it had ended`);
    this.#answered.set(session, now);
  }

  /** Records that a session was opened or resumed with this timeout. */
  answered(session: number, ttlMs: number): void {
    this.#ttls.set(session, ttlMs);
    this.#answered.set(session, this.now());
  }

  checkEvents(events: readonly LedgerEvent[], index: number): void {
    if (JSON.stringify(events) !== this.#events[index]) this.violated(`C2: the events of command ${index} differ`);
  }
}

const placeOf = (page: string, outcome: AnyOutcome): string =>
  outcome.ok ? `line ${outcome.value} of ${page} by command ${outcome.index}` : '';
