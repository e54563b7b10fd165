/** How a session begins, or goes on: the first packet of a connection, and its answer. */
import { type JuteReader, JuteWriter } from '../wire/jute.js';

export interface Connect {
  /** The last change that the client has seen. */
  readonly lastZxid: number;
  /** The time-out that it wishes for. */
  readonly timeoutMs: number;
  /** 0 for a new one. */
  readonly session: number;
  readonly password: Uint8Array;
  /** Clients before 3.4 know nothing of read-only servers, and expect no word of it. */
  readonly knowsReadOnly: boolean;
}

const NO_PASSWORD = new Uint8Array(16);

export function readConnect(packet: JuteReader): Connect {
  packet.int(); // The version of the protocol: there is only one.
  const lastZxid = packet.long();
  const timeoutMs = packet.int();
  const session = packet.long();
  const password = packet.bytes() ?? NO_PASSWORD;
  const knowsReadOnly = !packet.isAtEnd;
  return { lastZxid, timeoutMs, session, password, knowsReadOnly };
}

/** Without a session: there is none any more, or the password is wrong. */
export function connected(request: Connect, session?: { id: number; ttlMs: number; password: Uint8Array }): Buffer {
  const reply = new JuteWriter().int(0);
  reply
    .int(session?.ttlMs ?? 0)
    .long(session?.id ?? 0)
    .bytes(session?.password ?? NO_PASSWORD);
  if (request.knowsReadOnly) reply.boolean(false);
  return reply.packet();
}
