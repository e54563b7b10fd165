/**
 * The `attempt` of a call of a `Once`, which is opaque to clients.
 *
 * The server draws it, because a client's own id could come again after a crash, as Lambda's request id does, and would
 * be granted again. It has the call's owner token, and the version of the record over which the call may start. A checksum
 * ties it to its key. That catches mistakes, and is no secret: every caller may start any key.
 */
import { hash } from 'node:crypto';
import type { OnceItem } from '../../recipes/once/item.js';
import { Problem } from './problem.js';

export interface Attempt {
  /** The owner token, which stays the same for the whole call. */
  readonly owner: string;
  readonly version: string;
}

const SEPARATOR = '~';

export function formatAttempt({ context }: OnceItem, { owner, version }: Attempt): string {
  const checksum = hash('sha256', JSON.stringify([context.name, context.key, owner, version])).slice(0, 12);
  return [owner, version, checksum].join(SEPARATOR);
}

/** @throws Problem `BadOption` unless a server has given this text to a call for this key */
export function parseAttempt(item: OnceItem, text: string): Attempt {
  const [owner = '', version = ''] = text.split(SEPARATOR);
  if (formatAttempt(item, { owner, version }) === text) return { owner, version };
  const detail =
    `\`attempt\` must come from a response to \`start\` for ${item.title}, but does not. Leave it out of each ` +
    "call's first `start`, and never choose or store one: a repeated `attempt` would run the work again.";
  throw new Problem(400, 'BadOption', detail);
}
