/** The options of `forwardToLeader()`, and their defaults. */
import type { Agent, IncomingMessage } from 'node:http';
import { HttpAgent } from '../base/node-http.js';
import { badOption, checkInteger, checkKeys, checkMs } from '../base/option-checks.js';

/** The options of {@link forwardToLeader}. */
export interface ForwardOptions {
  /**
   * Whether the leader must execute a request. The others are served where they arrive. Never include the health check.
   * Default: all but `GET`, `HEAD` and `OPTIONS`.
   */
  readonly when?: ((req: IncomingMessage) => boolean) | undefined;
  /** How long a request waits for a leader, in ms: 100 to 300 000. Default 20 000, which covers a lease or a drain. */
  readonly holdMs?: number | undefined;
  /**
   * How many requests may wait in this server for a leader to accept them, which takes one round trip even if it is
   * healthy. Default 1 000.
   */
  readonly maxHeld?: number | undefined;
  /**
   * How long a leader that stops waits for its requests, in ms. All new ones are held meanwhile. It is at most the
   * election's `drainMs`. Default: 10 000, or the election's if that is shorter.
   */
  readonly drainMs?: number | undefined;
  /**
   * For `https:` addresses, an `https.Agent` with `keepAlive` and the peers' `ca`. A peer's certificate must name its
   * address. Default: an `http.Agent`.
   */
  readonly agent?: Agent | undefined;
}

export type ResolvedOptions = { readonly [Name in keyof ForwardOptions]-?: NonNullable<ForwardOptions[Name]> };

/** Node's servers end a request that has not been read after this time. */
const MAX_HOLD_MS = 300_000;

const isWrite = ({ method }: IncomingMessage): boolean => method !== 'GET' && method !== 'HEAD' && method !== 'OPTIONS';

/** @throws TenureError `BadOption` */
export function resolveOptions(options: ForwardOptions, electionDrainMs: number): ResolvedOptions {
  checkKeys('forwardToLeader()', options, ['when', 'holdMs', 'maxHeld', 'drainMs', 'agent']);
  const { when = isWrite, holdMs = 20_000, maxHeld = 1_000, agent = new HttpAgent({ keepAlive: true }) } = options;
  const { drainMs = Math.min(10_000, electionDrainMs) } = options;
  if (typeof when !== 'function') throw badOption('`when`', 'a function that is given the request', when);
  if (!(agent instanceof HttpAgent)) throw badOption('`agent`', 'an Agent of node:http or node:https', typeof agent);
  if (drainMs > electionDrainMs)
    throw badOption(
      '`drainMs`',
      `at most the election's \`drainMs\` of ${electionDrainMs}, or raised with it`,
      drainMs,
    );
  return {
    when,
    holdMs: checkMs('holdMs', holdMs, 100, MAX_HOLD_MS),
    maxHeld: checkInteger('maxHeld', maxHeld, 1, Number.MAX_SAFE_INTEGER),
    drainMs: checkMs('drainMs', drainMs, 0, electionDrainMs),
    agent,
  };
}
