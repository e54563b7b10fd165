/** Reads the latest departures from the membership log, for operators. */
import { findNewest, slotState } from '../../log/ring.js';
import type { Slot } from '../../log/store.js';
import { changesIn, type LeaveReason } from './changes.js';
import type { ClusterContext } from './context.js';
import type { Member } from './member.js';

/** Each slot takes a read. */
const MAX_SLOTS = 100;
export const MAX_DEPARTURES = 20;

/** It is also the JSON form of a row of `tenure members --departed`, so its field names are public. */
export interface Departure {
  /** Its last known state. */
  readonly member: Member;
  readonly why: LeaveReason | undefined;
  /** Whether its guardian has seen its process die. `why` is then `expired`. */
  readonly crashed: boolean;
  /** When the registrar logged it, in epoch ms. Undefined if that registrar ran a release before 0.16. */
  readonly at: number | undefined;
}

/** After its first read, it reads only the new slots. Calls must not overlap. */
export class DepartureReader {
  #last: Slot | undefined;
  #departures: readonly Departure[] = [];

  constructor(private readonly context: Pick<ClusterContext, 'name' | 'log'>) {}

  /** Newest first. @throws TenureError */
  async read(): Promise<readonly Departure[]> {
    const { log, name } = this.context;
    const known = await this.#knownSlot();
    if (known > 0 && slotState(known + 1, (await log.read(known + 1))?.slot) === 'not yet') return this.#departures;
    const newest = await findNewest(log.ring, async (position) => (await log.read(position + 1))?.slot);
    const numbers = Array.from({ length: Math.min(MAX_SLOTS, newest - known) }, (_, n) => newest - n);
    const read = await Promise.all(numbers.map((number) => log.read(number)));
    const slots = read.filter((slot, n): slot is Slot => slot?.slot === numbers[n]);
    const earlier = known > 0 && newest - known <= MAX_SLOTS ? this.#departures : [];
    this.#departures = [...slots.flatMap((slot) => departuresIn(name, slot)), ...earlier].slice(0, MAX_DEPARTURES);
    this.#last = slots[0];
    return this.#departures;
  }

  /** The number of the last slot that was read, or 0 if the log no longer has it, as after a restore. */
  async #knownSlot(): Promise<number> {
    const last = this.#last;
    return last !== undefined && (await this.context.log.read(last.slot))?.by === last.by ? last.slot : 0;
  }
}

function departuresIn(cluster: string, slot: Slot): Departure[] {
  const left = changesIn(cluster, slot).filter(({ what }) => what === 'left');
  const { at } = slot.body as { at?: unknown };
  const time = typeof at === 'number' && !Number.isNaN(new Date(at).getTime()) ? at : undefined;
  return left.map(({ member, why, crashed }) => ({ member, why, crashed: crashed === true, at: time }));
}
