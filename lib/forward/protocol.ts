/**
 * The protocol between servers, which servers of different releases share.
 *
 * `test/compat/forward.test.ts` checks the messages. The leader's address is `value.address` in the record.
 *
 * - the question: `OPTIONS /.tenure`, with `tenure-forward-NAME: ask TERM/HOLDER TICKET`.
 * - the acceptance: 204, with `tenure-promise: TICKET`. Any other answer, or none for 2 s, is a no, and the question is
 *   repeated. A leader that is stepping down adds `tenure-draining: TICKET` to its no.
 * - the request: the client's own, with `tenure-forward-NAME: run TERM/HOLDER TICKET`.
 *
 * `NAME` is the election's, with each character other than a lower-case letter or a digit as `-` and two hexadecimal
 * digits. `HOLDER` is percent-encoded. `TICKET` is random: up to 64 letters, digits, `_` and `-`. Further words are
 * ignored, and so is an empty header. Anything else, and any message for a term that the server does not serve, gets a
 * 503 with `tenure-executed: no`.
 *
 * A leader accepts a request only while its signal has not aborted and its server listens. Its drain waits for an
 * accepted request for 2 s. A request without a valid ticket runs only if a client's own would, so the header grants
 * nothing, and is no secret.
 */
import type { IncomingMessage } from 'node:http';

/** How long a peer may be silent: after a question, after an acceptance, and once its term is known to be over. */
export const SILENCE_MS = 2_000;

export const QUESTION = { method: 'OPTIONS', path: '/.tenure' } as const;
/** The answer that accepts a request. Its header repeats the ticket. */
export const ACCEPTANCE = { status: 204, header: 'tenure-promise' } as const;
/** Repeats the ticket in the refusal of a leader that is stepping down, and so is not unreachable. */
export const DRAINING_HEADER = 'tenure-draining';

/** The value of the election's header. */
export interface PeerMessage {
  /** `ask` on the question, and `run` on the request. */
  readonly kind: 'ask' | 'run';
  /** See {@link leaderName}. */
  readonly leader: string;
  /** Random, and the same for a question and its request. */
  readonly ticket: string;
}

export const isQuestion = ({ method, url }: IncomingMessage): boolean =>
  method === QUESTION.method && url === QUESTION.path;

/** A header's name has no case, and nginx drops one that has a dot or an underscore. */
export const headerOf = (election: string): string =>
  `tenure-forward-${election.replace(/[^a-z0-9]/g, (other) => `-${other.charCodeAt(0).toString(16)}`)}`;

export const leaderName = (term: number, id: string): string => `${term}/${encodeURIComponent(id)}`;

export const formatMessage = ({ kind, leader, ticket }: PeerMessage): string => `${kind} ${leader} ${ticket}`;

/** Further words are ignored, so that a later release can add some. */
export function parseMessage(text: string): PeerMessage | undefined {
  const [, kind, leader = '', ticket = ''] = /^(ask|run) (\S+) ([\w-]{1,64})(?: |$)/.exec(text) ?? [];
  return kind === undefined ? undefined : { kind: kind as PeerMessage['kind'], leader, ticket };
}

/** Returns the header's value, and hides it, because a handler may pass its headers on to this very service. */
export function takeHeader(req: IncomingMessage, name: string): string | undefined {
  if (!hasHeader(req, name)) return undefined;
  const { headers, rawHeaders } = req;
  const value = headers[name] as string | undefined;
  delete headers[name];
  // Node has counted the raw headers, so this one is only emptied. An empty one is ignored.
  for (let at = 0; at < rawHeaders.length; at += 2) if (isNamed(rawHeaders[at]!, name)) rawHeaders[at + 1] = '';
  return value === '' ? undefined : value;
}

/** Cheaper than a look at `req.headers`, which Node builds when it is first read. @param name in lower case */
export function hasHeader({ rawHeaders }: IncomingMessage, name: string): boolean {
  for (let at = 0; at < rawHeaders.length; at += 2) if (isNamed(rawHeaders[at]!, name)) return true;
  return false;
}

const isNamed = (raw: string, name: string): boolean => raw.length === name.length && raw.toLowerCase() === name;
