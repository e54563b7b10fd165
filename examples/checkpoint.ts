/** A consumer that delivers each message of a feed at least once. The guide shows it, and the tests run it. */
import type { Leadership } from 'tenure';

export interface Message {
  readonly id: number;
}

export interface Feed {
  /** Waits up to a minute for messages, and then returns an empty batch. */
  after(cursor: number, signal: AbortSignal): Promise<readonly Message[]>;
  deliver(message: Message): Promise<void>;
}

export async function consume({ checkpoint, signal }: Leadership, feed: Feed): Promise<void> {
  // #region cursor-and-time
  let { cursor } = (checkpoint.value ?? { cursor: 0 }) as { cursor: number };
  if (!Number.isInteger(cursor)) throw new Error('The checkpoint has no cursor.'); // as after a wrong change by hand
  while (!signal.aborted) {
    const batch = await feed.after(cursor, signal);
    for (const message of batch) await feed.deliver(message);
    cursor = batch.at(-1)?.id ?? cursor; // an empty batch keeps the cursor
    await checkpoint.save({ cursor, at: new Date().toISOString() });
  }
  // #endregion
}
