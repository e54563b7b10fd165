/** What a slot of a cell's log holds: the commands that one gateway appends at a time. */
import * as z from 'zod/mini';
import { show, TenureError } from '../base/errors.js';
import type { Slot } from '../log/store.js';

/**
 * One command of the log. Gateways and sessions are numbered by the command that made them, so no number is ever used again.
 *
 * - `join`: a gateway takes part, and gets its number. `leave`: it does so no more, unless it has appended anything after `accepted`.
 * - `open`, `attach`, `end`: a client's session begins, moves to the gateway that says so, ends. The log has the hash of its secret.
 * - `expire`: it has been silent for too long, unless it has moved since (`epoch`).
 * - `upgrade`: the rules of this version hold from the next command on, if each gateway said that it `knows` them when it joined.
 * - `restore`: the table is from a backup. All sessions end, and the counters `skip` what may have been given out since.
 * - `run`: the machine's own.
 */
export type Entry<Command = unknown> =
  | {
      readonly do: 'join';
      readonly nonce: string;
      readonly leaseMs: number;
      readonly pokedAt?: string | undefined;
      readonly knows?: number | undefined;
    }
  | { readonly do: 'upgrade'; readonly version: number }
  | { readonly do: 'restore'; readonly skip: number }
  | { readonly do: 'leave'; readonly gateway: number; readonly accepted: number }
  | { readonly do: 'open'; readonly ttlMs: number; readonly hash: string }
  | { readonly do: 'attach'; readonly session: number; readonly ttlMs: number; readonly hash: string }
  | { readonly do: 'end'; readonly session: number }
  | { readonly do: 'expire'; readonly session: number; readonly epoch: number }
  | { readonly do: 'run'; readonly session: number; readonly command: Command };

/** What one gateway appends at a time. It never changes after it was sent for the first time, so it can be sent again. */
export interface Parcel<Command = unknown> {
  /** Its number; 0 for one that has none yet, and may only join, and give a new cell its version. */
  readonly gateway: number;
  /** Its parcels are numbered from 1 on: the log accepts each once, and in order. */
  readonly seq: number;
  /** By the gateway's wall clock, epoch ms. */
  readonly at: number;
  /** How long its gateway's last write took, in ms: so long the others wait for it, while both have much to write. */
  readonly tookMs: number;
  /** How much text its entries are: by it gateways know when a snapshot is due. */
  readonly bytes: number;
  readonly entries: readonly Entry<Command>[];
  /** A piece of what is too long for one slot, in base64. The parcel that has none ends it: it holds the entries after the pieces. */
  readonly piece?: string | undefined;
}

/** The parcel, and the digest of the state before it. */
export interface Body<Command = unknown> extends Parcel<Command> {
  readonly digest: string;
}

const number = z.number().check(z.int(), z.gte(0));
/** Clients name sessions, and what they name may be of another server: any number that JSON can hold. */
const session = z.number();
const ENTRY = z.discriminatedUnion('do', [
  z.object({
    do: z.literal('join'),
    nonce: z.string(),
    leaseMs: number,
    pokedAt: z.optional(z.string()),
    knows: z.optional(number),
  }),
  z.object({ do: z.literal('upgrade'), version: number }),
  z.object({ do: z.literal('restore'), skip: number }),
  z.object({ do: z.literal('leave'), gateway: number, accepted: number }),
  z.object({ do: z.literal('open'), ttlMs: number, hash: z.string() }),
  z.object({ do: z.literal('attach'), session, ttlMs: number, hash: z.string() }),
  z.object({ do: z.literal('end'), session }),
  z.object({ do: z.literal('expire'), session, epoch: number }),
  z.object({ do: z.literal('run'), session, command: z.unknown() }),
]);
const ENTRIES = z.array(ENTRY);
const BODY = z.object({
  gateway: number,
  seq: number,
  at: number,
  tookMs: number,
  bytes: number,
  digest: z.string(),
  entries: ENTRIES,
  piece: z.optional(z.string()),
});

/** @throws TenureError `MalformedRecord` for anything else: what is not understood is never skipped, for then states would differ */
export function bodyOf<Command>(title: string, { slot, body }: Slot): Body<Command> {
  return checked(title, slot, BODY.safeParse(body)) as Body<Command>;
}

/**
 * How much text an entry is in a parcel.
 * @throws TenureError `BadOption` for one that readers would refuse: in the log it would stop all gateways for ever
 */
export function bytesOf(entry: Entry): number {
  const { error } = ENTRY.safeParse(entry);
  if (error === undefined) return Buffer.byteLength(JSON.stringify(entry)) + 1;
  const [issue] = error.issues;
  throw new TenureError('BadOption', `A cell cannot take ${show(entry)}: ${issue?.path.join('.')}: ${issue?.message}.`);
}

/** The entries that came in pieces. */
export function joined<Command>(title: string, slot: number, pieces: readonly string[]): readonly Entry<Command>[] {
  const text = Buffer.concat(pieces.map((piece) => Buffer.from(piece, 'base64'))).toString();
  return checked(title, slot, ENTRIES.safeParse(JSON.parse(text))) as readonly Entry<Command>[];
}

function checked<T>(title: string, slot: number, { data, error }: z.core.util.SafeParseResult<T>): T {
  if (error === undefined) return data as T;
  const [issue] = error.issues;
  throw new TenureError(
    'MalformedRecord',
    `Slot ${slot} of the log of ${title} holds what this version of tenure does not know: ${issue?.path.join('.')}: ` +
      `${issue?.message}. It is not skipped. Run the version that wrote it, or a newer one.`,
    { details: { slot } },
  );
}

/** So much of a slot is a piece, which base64 makes a third longer. */
const PIECE = 0.72;

/** Fills parcels: as many entries as fit into a slot, or one that does not fit into any, in pieces. */
export class Packing<Command> {
  readonly #entries: Entry<Command>[] = [];
  #bytes = 0;

  /** @param slotBytes how much a slot takes */
  constructor(private readonly slotBytes: number) {}

  /** @param bytes as by {@link bytesOf}. @returns false if there is no room left: the entry is for the next parcel */
  add(entry: Entry<Command>, bytes: number): boolean {
    if (this.#entries.length > 0 && this.#bytes + bytes > this.slotBytes) return false;
    this.#entries.push(entry);
    this.#bytes += bytes;
    return true;
  }

  /** The parcels, in the order in which they must be sent: the entries run with the last. */
  close(first: Omit<Parcel, 'entries' | 'bytes'>): Parcel<Command>[] {
    if (this.#bytes <= this.slotBytes) return [{ ...first, bytes: this.#bytes, entries: this.#entries }];
    const text = Buffer.from(JSON.stringify(this.#entries));
    const parcels: Parcel<Command>[] = [];
    const pieceBytes = Math.floor(this.slotBytes * PIECE);
    for (let from = 0; from < text.length; from += pieceBytes) {
      const piece = text.subarray(from, from + pieceBytes).toString('base64');
      parcels.push({ ...first, seq: first.seq + parcels.length, bytes: piece.length, entries: [], piece });
    }
    return [...parcels, { ...first, seq: first.seq + parcels.length, bytes: 0, entries: [] }];
  }
}
