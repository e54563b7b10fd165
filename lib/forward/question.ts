/** Asks the leader whether it will take a request. The question has nothing of the client's, and is safe to repeat. */
import { randomUUID } from 'node:crypto';
import type { Agent } from 'node:http';
import { http } from '../base/node-http.js';
import { messageOf } from '../base/thrown.js';
import type { Peer } from './address.js';
import { ACCEPTANCE, DRAINING_HEADER, formatMessage, QUESTION, SILENCE_MS } from './protocol.js';

/** A leader as the record shows it, and how to reach it. */
export interface Target {
  readonly term: number;
  /** The name of the leader in a message. */
  readonly leader: string;
  readonly header: string;
  readonly connection: Peer & { readonly agent: Agent };
}

/** A leader's answer that it will take one request. */
export interface Acceptance {
  readonly target: Target;
  readonly ticket: string;
}

export const DRAINING = 'the leader is stepping down, and waits for its requests';

/**
 * @param onAnswer called once, with the acceptance or with why there is none, unless the question is abandoned. Right
 * afterwards, its connection is the first in the agent's pool, so the request gets one that has just worked
 * @returns a function that abandons the question
 */
export function ask(target: Target, onAnswer: (answer: Acceptance | string) => void): () => void {
  const { leader, header, connection } = target;
  const ticket = randomUUID();
  const headers = { [header]: formatMessage({ kind: 'ask', leader, ticket }) };
  let answer: Acceptance | string = 'the connection was closed';
  try {
    const question = http.request({ method: QUESTION.method, path: QUESTION.path, headers, ...connection });
    const timer = setTimeout(() => question.destroy(new Error(`no answer within ${SILENCE_MS} ms`)), SILENCE_MS);
    question.on('close', () => clearTimeout(timer));
    question.on('error', (error) => {
      answer = messageOf(error);
    });
    question.on('response', (reply) => {
      const isAccepted = reply.statusCode === ACCEPTANCE.status && reply.headers[ACCEPTANCE.header] === ticket;
      answer = isAccepted ? { target, ticket } : `the server there answered ${reply.statusCode}, and not as the leader`;
      if (reply.headers[DRAINING_HEADER] === ticket) answer = DRAINING;
      if (isAccepted) reply.resume();
      else question.destroy(); // another service's answer may never end
    });
    const onClose = () => onAnswer(answer);
    question.on('close', onClose).end();
    return () => question.off('close', onClose).destroy();
  } catch (error) {
    queueMicrotask(() => onAnswer(`${messageOf(error)} (the option \`agent\` must suit the address)`));
    return () => {};
  }
}
