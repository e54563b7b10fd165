/**
 * What a simulated log says, applied at the moment at which each slot is written; and what must never be, asked of every slot, of every
 * answer to a client, and of every event. The letters are those of docs/internals/cell.md.
 */
import { Fold, type Ran } from '../../../../lib/cell/replicated-state.js';
import type { Outcome } from '../../../../lib/cell/types.js';
import type { Slot } from '../../../../lib/log/store.js';
import { type LedgerCommand, type LedgerEvent, ledger } from './ledger.js';

type Told = Outcome<unknown>;

export class Truth {
  readonly fold = new Fold('the truth', { ...ledger, version: 2 });
  readonly violations: string[] = [];
  /** The last command whose outcome any client was told. */
  acknowledged = 0;
  /** Of the state after each slot. */
  readonly #digests: string[] = [''];
  /** Of each command, by its number: when it was written, and its events. */
  readonly #written: number[] = [0];
  readonly #events: string[] = [''];
  /** The numbers of the commands that had events. */
  readonly eventful: number[] = [];
  /** Where each line is, and the number of the last one of each writer. */
  readonly #lines = new Map<string, string>();
  readonly #lastOf = new Map<string, number>();
  /** Lines of which it was told that they are not there. */
  readonly #refused = new Set<string>();
  readonly #ended = new Set<number>();
  readonly #closed = new Set<number>();
  readonly #landed = new Map<number, number>();
  /** Of each session: when its client was last answered, and the time-out that it was promised. */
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

  /** A slot was written. @param covered the last slot that is in a snapshot */
  wrote(slot: Slot, ring: number, covered: number): void {
    const { fold } = this;
    if (slot.slot !== fold.slot + 1) this.wrong(`C1: slot ${slot.slot} was written after ${fold.slot}`);
    if (slot.slot - ring > covered) this.wrong(`C10: slot ${slot.slot - ring} was overwritten, and is in no snapshot`);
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
    if (!holders.every((holder) => fold.sessions.has(holder))) this.wrong('C9: something is held without its session');
  }

  /** A snapshot after this slot became the present one. */
  covered(slot: number, parts: readonly string[]): void {
    const { digest } = JSON.parse(parts[0] ?? '{}');
    if (digest !== this.#digests[slot]) this.wrong(`C10: the snapshot after slot ${slot} is not the state then`);
  }

  #ran({ gateway, index, entry, outcome, events }: Ran<LedgerCommand, LedgerEvent>): void {
    const now = this.now();
    this.#written[index] = now;
    this.#events[index] = JSON.stringify(events);
    if (events.length > 0) this.eventful.push(index);
    if (this.#closed.has(gateway)) this.wrong(`C14: gateway ${gateway} was closed, and writes`);
    if (entry.do === 'leave' && outcome.ok && outcome.value === true) {
      const silentMs = now - this.#landed.get(entry.gateway)!;
      if (gateway !== entry.gateway && silentMs < this.leaseMs) {
        this.wrong(`C15: gateway ${entry.gateway} was closed ${silentMs} ms after it had written`);
      }
      this.#closed.add(entry.gateway);
    }
    if ([...this.fold.gateways.values()].some(({ knows = 1 }) => knows < this.fold.version)) {
      this.wrong('C2: a gateway takes part that does not know the rules');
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
      this.wrong(`C13: session ${session} expired ${silentMs} ms after an answer, and its time-out is ${ttlMs}`);
    }
  }

  #run({ session, command }: { session: number; command: LedgerCommand }, outcome: Told): void {
    if (this.#ended.has(session)) this.wrong(`C9: session ${session} has ended, and writes`);
    if (command.do !== 'write') return;
    const { line, page } = command;
    if (this.#lines.has(line)) this.wrong(`C3: ${line} was written twice`);
    if (this.#refused.has(line)) this.wrong(`C3: ${line} was written after its client was told that it was not`);
    this.#lines.set(line, placeOf(page, outcome));
    const [writer, number] = line.split('.') as [string, string];
    if (Number(number) < (this.#lastOf.get(writer) ?? 0))
      this.wrong(`C4: ${line} was written after a later one of its client`);
    this.#lastOf.set(writer, Number(number));
  }

  /** A client is told what came of something that it asked for in this session. */
  told(session: number, outcome: Told, command?: LedgerCommand): void {
    if (outcome.ok) {
      this.acknowledged = Math.max(this.acknowledged, outcome.index);
      if (this.fold.index < outcome.index) this.wrong(`C3: command ${outcome.index} was answered, and is not there`);
    } else if (outcome.why === 'expired' && !this.#ended.has(session)) {
      this.wrong(`C16: session ${session} lives, and its client was told that it had expired`);
    }
    if (command?.do !== 'write') return;
    const { line, page } = command;
    if (!outcome.ok) this.#refused.add(line);
    const there = this.#lines.get(line);
    const expected = outcome.ok ? placeOf(page, outcome) : undefined;
    if (there !== expected) this.wrong(`C3: ${line} is ${there ?? 'nowhere'}, and its client was told ${expected}`);
  }

  /** A client is shown this state, or its ping is answered. */
  shown(session: number, index: number): void {
    const next = this.#written[index + 1];
    const now = this.now();
    if (next !== undefined && now - next > this.leaseMs) {
      this.wrong(`C12: a state was shown ${now - next} ms after a change that is not in it`);
    }
    if (this.#ended.has(session)) this.wrong(`C11: session ${session} has ended, and gets answers`);
    this.#answered.set(session, now);
  }

  /** A session begins, or goes on, with this time-out. */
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
