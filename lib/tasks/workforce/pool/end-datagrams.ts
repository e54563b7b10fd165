/**
 * The two datagrams with which a waiter learns of a task's end: its request to a worker, and that worker's reply. They
 * name a task by a hash of its key, and carry no result.
 *
 * Anyone can send a datagram, with any source address. So a request must have the hash of the worker's name, which is
 * random and known only to the readers of the table. It must also be as long as all the replies that it can cause, so
 * that even a replayed one amplifies nothing.
 */
import { hash } from 'node:crypto';
import { tryParseJson } from '../../../base/json-text.js';
import { batchesOf } from '../store/batches.js';

const REQUEST_TAG = 'tenure-await';
const REPLY_TAG = 'tenure-ended';
/** Fits into one packet on any network. */
const MAX_BYTES = 1_200;
/** In characters of base64, which makes 66 bits. A collision costs a read. */
const ID_LENGTH = 11;

/** Stands for a task's key or a worker's name in a datagram. */
export const idOf = (name: string): string => hash('sha256', name, 'base64url').slice(0, ID_LENGTH);

export const encodeReply = (id: string): Buffer => Buffer.from(JSON.stringify([REPLY_TAG, id]));

const REPLY_BYTES = encodeReply(idOf('')).length;

/** The datagrams that ask a worker to report the ends of these tasks. */
export const encodeRequests = (worker: string, ids: readonly string[]): Buffer[] =>
  Array.from(batchesOf(ids, Math.floor(MAX_BYTES / REPLY_BYTES)), (some) =>
    Buffer.from(JSON.stringify([REQUEST_TAG, idOf(worker), ...some]).padEnd(some.length * REPLY_BYTES)),
  );

/** The ids of the awaited tasks. Empty unless the datagram is a valid request to this worker. */
export function parseRequest(bytes: Buffer, worker: string): string[] {
  const [to, ...ids] = idsIn(bytes, REQUEST_TAG);
  return to !== undefined && to === idOf(worker) && ids.length * REPLY_BYTES <= bytes.length ? ids : [];
}

/** The ids of the tasks that are said to have ended. Empty unless the datagram is a reply. */
export const parseReply = (bytes: Buffer): string[] => idsIn(bytes, REPLY_TAG);

function idsIn(bytes: Buffer, tag: string): string[] {
  const fields = bytes.length > MAX_BYTES ? undefined : tryParseJson(bytes.toString());
  if (!Array.isArray(fields) || fields[0] !== tag) return [];
  const ids: unknown[] = fields.slice(1);
  return ids.every(isId) ? ids : [];
}

const isId = (value: unknown): value is string =>
  typeof value === 'string' && value.length === ID_LENGTH && /^[\w-]+$/.test(value);
