/** Sends bodies of more than one chunk as fast as their clients read, and disconnects clients that hold memory for too long. */
import { Limiter } from '../../../base/limiter.js';
import type { Host } from '../../gateway/protocol.js';
import type { Scheduler } from '../../gateway/scheduler.js';
import { runInSlices } from '../../gateway/slices.js';
import type { Call } from './call.js';
import { type Chunk, nextChunk, type Parts } from './chunks.js';
import { Turnstile } from './turnstile.js';

/** Each stream with a body of its own holds a chunk. Further ones wait for their first. */
export const MAX_OWN_STREAMS = 256;
/** Only so many make a chunk at once, so that a round of the scheduler stays short for other requests. */
const MAX_MAKING = 4;
const CHUNKS_PER_TIME_SLICE = 32;
/** A client may pause for this long, and for the shorter time while other streams wait. */
const STALL_MS = 60_000;
const CONTENDED_STALL_MS = 5_000;
/** A view keeps alive what the state has discarded since it was taken. */
const MAX_RETAINED_BYTES = 64_000_000;
const CHECK_MS = 500;

interface Source {
  /** Called at the first read. It resolves with the function that frees what the stream holds. */
  open(): Promise<() => void>;
  next(): Promise<Chunk>;
  /** The state's discarded bytes when its view was taken, if it has one. */
  readonly viewedAt?: number;
}

interface Open {
  readonly call: Call;
  readonly viewedAt: number | undefined;
  /** Since when its client has not asked for more. */
  pausedAt: number | undefined;
  close(): void;
}

export class Streams {
  readonly #open = new Set<Open>();
  readonly #places = new Limiter(MAX_OWN_STREAMS);
  readonly #making = new Limiter(MAX_MAKING);
  readonly #turnstile: Turnstile;
  #isCheckDue = false;

  constructor(
    private readonly host: Pick<Host, 'clock' | 'warn'>,
    private readonly scheduler: Scheduler,
    private readonly cell: { readonly state: { readonly discardedBytes: number } },
  ) {
    this.#turnstile = new Turnstile(host.clock, CHUNKS_PER_TIME_SLICE);
  }

  get discardedBytes(): number {
    return this.cell.state.discardedBytes;
  }

  /** @param countReader is told of the start and the end */
  shared(call: Call, chunks: readonly Buffer[], countReader: (change: 1 | -1) => void): ReadableStream<Uint8Array> {
    let sent = 0;
    return this.#stream(call, {
      async open() {
        countReader(1);
        return () => countReader(-1);
      },
      next: async () => ({ bytes: chunks[sent++]!, isLast: sent === chunks.length }),
    });
  }

  /** @param viewedAt {@link discardedBytes} when the view of `parts` was taken */
  own(call: Call, parts: Parts, viewedAt: number): ReadableStream<Uint8Array> {
    return this.#stream(call, {
      viewedAt,
      open: () => this.#places.acquire(1),
      next: () => this.#making.run(() => runInSlices(this.scheduler, nextChunk(parts))),
    });
  }

  /** Nothing is held before the first read, because the body of a response to HEAD is neither read nor cancelled. */
  #stream(call: Call, given: Source): ReadableStream<Uint8Array> {
    let source: Source | undefined = given;
    let opening: Promise<() => void> | undefined;
    const close = () => {
      source = undefined;
      if (this.#open.delete(stream)) void opening!.then((free) => free());
    };
    const stream: Open = { call, viewedAt: given.viewedAt, pausedAt: undefined, close };
    const pull = async (controller: ReadableStreamDefaultController<Uint8Array>) => {
      if (source === undefined) return;
      stream.pausedAt = undefined;
      this.#open.add(stream);
      this.#planCheck();
      opening ??= source.open();
      await opening;
      const chunk = await source?.next().catch((error) => {
        close();
        throw error;
      });
      await this.#turnstile.pass();
      if (source === undefined || chunk === undefined) return;
      stream.pausedAt = this.host.clock.now().mono;
      controller.enqueue(chunk.bytes);
      if (!chunk.isLast) return;
      controller.close();
      close();
    };
    return new ReadableStream({ pull, cancel: close }, { highWaterMark: 0 });
  }

  #planCheck(): void {
    if (this.#isCheckDue || this.#open.size === 0) return;
    this.#isCheckDue = true;
    this.host.clock.after(CHECK_MS, () => {
      this.#isCheckDue = false;
      const stalledAt = this.host.clock.now().mono - (this.#places.isWanted ? CONTENDED_STALL_MS : STALL_MS);
      for (const stream of this.#open) {
        const { pausedAt = Number.POSITIVE_INFINITY, viewedAt = this.discardedBytes } = stream;
        if (pausedAt <= stalledAt) this.#evict(stream, 'has stopped reading a large response');
        else if (this.discardedBytes - viewedAt > MAX_RETAINED_BYTES)
          this.#evict(stream, `was still reading a large response after ${MAX_RETAINED_BYTES} bytes were overwritten`);
      }
      this.#planCheck();
    });
  }

  #evict({ call, close }: Open, why: string): void {
    close();
    this.host.warn('backlog', `Disconnected ${call.caller}, which ${why}. Find out why it is slow.`);
    call.hangUp();
  }
}
