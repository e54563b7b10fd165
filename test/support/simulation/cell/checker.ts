/**
 * The checker of a simulated cell. It applies each slot at the moment it is written, and checks the guarantees against
 * every slot, response and event. The ids are those of docs/concepts/guarantees.md.
 */
import { Fold, type Ran } from '../../../../lib/cell/replicated-state.js';
import type { Outcome } from '../../../../lib/cell/types.js';
import type { Slot } from '../../../../lib/log/store.js';
import { type LedgerCommand, type LedgerEvent, ledger } from './ledger.js';

type Told = Outcome<unknown>;

export class Truth {
  readonly fold = new Fold('the checker', { ...ledger, version: 2 });
  readonly violations: string[] = [];
  /** The highest index that was acknowledged to any client. */
  acknowledged = 0;
  /** The digest after each slot. */
  readonly #digests: string[] = [''];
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
  readonly #closed = new Set<number>();
  readonly #landed = new Map<number, number>();
  /** By session: the time of its last response, and its granted timeout. */
  readonly #answered = new Map<number, number>();
  readonly #ttls = new Map<number, number>();

  constructor(
    private readonly now: () => number,
    private readonly leaseMs: number,
  ) {
    this.fold.isCompared = true;
  }

  wrong(what: string): void {
    this.violations.push(`${what}, at ${Math.round(this.now())} ms`);
  }

  /**
   * Checks a slot that was just written.
   * @param covered the last slot that a snapshot covers
   */
  wrote(slot: Slot, ring: number, covered: number): void {
    const { fold } = this;
    if (slot.slot !== fold.slot + 1) this.wrong(`C1: slot ${slot.slot} was written after ${fold.slot}`);
    if (slot.slot - ring > covered)
      this.wrong(`C10: slot ${slot.slot - ring} was overwritten before a snapshot covered it`);
    const { gateway: id } = slot.body as { gateway: number };
    const accepted = fold.gateways.get(id)?.accepted;
    try {
      fold.apply(slot, (ran) => this.#ran(ran as never));
    } catch (error) {
      this.wrong(`C2: ${(error as Error).message}`);
    }
    this.#digests[slot.slot] = fold.digest;
    if (fold.gateways.get(id)?.accepted !== accepted) this.#landed.set(id, this.now());
    const holders = [...fold.state.held.values()];
    if (!holders.every((holder) => fold.sessions.has(holder)))
      this.wrong('C9: a name is held by a session that has ended');
  }

  /** Checks a snapshot that has just become current. */
  covered(slot: number, parts: readonly string[]): void {
    const { digest } = JSON.parse(parts[0] ?? '{}');
    if (digest !== this.#digests[slot])
      this.wrong(`C10: the snapshot at slot ${slot} differs from the state at that slot`);
  }

  #ran({ gateway, index, entry, outcome, events }: Ran<LedgerCommand, LedgerEvent>): void {
    const now = this.now();
    this.#written[index] = now;
    this.#events[index] = JSON.stringify(events);
    if (events.length > 0) this.eventful.push(index);
    if (this.#closed.has(gateway)) this.wrong(`C14: gateway ${gateway} wrote after its eviction`);
    if (entry.do === 'leave' && outcome.ok && outcome.value === true) {
      const silentMs = now - this.#landed.get(entry.gateway)!;
      if (gateway !== entry.gateway && silentMs < this.leaseMs) {
        this.wrong(`C15: gateway ${entry.gateway} was evicted ${silentMs} ms after its last write`);
      }
      this.#closed.add(entry.gateway);
    }
    if ([...this.fold.gateways.values()].some(({ knows = 1 }) => knows < this.fold.version)) {
      this.wrong('C2: a member does not support the version of the cell');
    }
    if (entry.do === 'join' && outcome.ok) this.#landed.set(outcome.value as number, now);
    if (outcome.ok && (entry.do === 'end' || entry.do === 'expire')) this.#end(entry, now);
    if (entry.do === 'run' && outcome.ok) this.#run(entry, outcome);
  }

  #end(entry: { readonly do: 'end' | 'expire'; readonly session: number }, now: number): void {
    const { session } = entry;
    if (this.#ended.has(session)) this.wrong(`C9: session ${session} ended twice`);
    this.#ended.add(session);
    const silentMs = now - (this.#answered.get(session) ?? 0);
    const ttlMs = this.#ttls.get(session) ?? 0;
    if (entry.do === 'expire' && silentMs < ttlMs) {
      this.wrong(`C13: session ${session} expired ${silentMs} ms after a response, but its timeout is ${ttlMs}`);
    }
  }

  #run({ session, command }: { session: number; command: LedgerCommand }, outcome: Told): void {
    if (this.#ended.has(session)) this.wrong(`C9: session ${session} wrote after it had ended`);
    if (command.do !== 'write') return;
    const { line, page } = command;
    if (this.#lines.has(line)) this.wrong(`C3: ${line} was written twice`);
    if (this.#refused.has(line)) this.wrong(`C3: ${line} was written after its client was told that it had failed`);
    this.#lines.set(line, placeOf(page, outcome));
    const [writer, number] = line.split('.') as [string, string];
    if (Number(number) < (this.#lastOf.get(writer) ?? 0))
      this.wrong(`C4: ${line} was written after a later one of its client`);
    this.#lastOf.set(writer, Number(number));
  }

  /** Checks an outcome that is delivered to a client. */
  told(session: number, outcome: Told, command?: LedgerCommand): void {
    if (outcome.ok) {
      this.acknowledged = Math.max(this.acknowledged, outcome.index);
      if (this.fold.index < outcome.index)
        this.wrong(`C3: command ${outcome.index} was acknowledged, but is not in the log`);
    } else if (outcome.why === 'expired' && !this.#ended.has(session)) {
      this.wrong(`C16: session ${session} is alive, but its client was told that it had expired`);
    }
    if (command?.do !== 'write') return;
    const { line, page } = command;
    if (!outcome.ok) this.#refused.add(line);
    const there = this.#lines.get(line);
    const expected = outcome.ok ? placeOf(page, outcome) : undefined;
    if (there !== expected) this.wrong(`C3: ${line} is ${there ?? 'nowhere'}, and its client was told ${expected}`);
  }

  /** Checks a response to a read or a ping. */
  shown(session: number, index: number): void {
    const next = this.#written[index + 1];
    const now = this.now();
    if (next !== undefined && now - next > this.leaseMs) {
      this.wrong(`C12: a read missed a write that was ${now - next} ms old`);
    }
    if (this.#ended.has(session)) this.wrong(`C11: session ${session} got a response after it had ended`);
    this.#answered.set(session, now);
  }

  /** Records that a session was opened or resumed with this timeout. */
  answered(session: number, ttlMs: number): void {
    this.#ttls.set(session, ttlMs);
    this.#answered.set(session, this.now());
  }

  heard(events: readonly LedgerEvent[], index: number): void {
    if (JSON.stringify(events) !== this.#events[index]) this.wrong(`C2: the events of command ${index} differ`);
  }
}

const placeOf = (page: string, outcome: Told): string =>
  outcome.ok ? `line ${outcome.value} of ${page} by command ${outcome.index}` : '';
