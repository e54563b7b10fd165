/**
 * The election's typed events. Logs, metrics and the console subscribe here. A listener that throws or rejects causes
 * an `error` event and does not affect the election.
 */

import { bindContext } from '../base/async-context.js';
import { isCredentialLapse, show, TenureError } from '../base/errors.js';
import { messageOf } from '../base/thrown.js';
import type { Trace } from '../base/trace.js';
import type { LostReason } from '../lease/outcome.js';
import type { JobRun } from '../names/job-run.js';
import type { Challenger, LeaderStatus } from './leader-status.js';

/**
 * The state of a candidate.
 *
 * - `idle`: the candidate is not campaigning.
 * - `standby`: the candidate is watching the lease, and waits until it is free.
 * - `contending`: the candidate is trying to acquire the lease.
 * - `leading`: the candidate is the leader, and runs the work.
 * - `stepping down`: the work has been told to stop, and the candidate is waiting for it.
 * - `closed`: the election has been closed for good.
 */
export type CandidateState = 'idle' | 'standby' | 'contending' | 'leading' | 'stepping down' | 'closed';

/** The reads and writes that an election sends. */
export type Operation =
  | 'read'
  | 'readFence'
  | 'create'
  | 'acquire'
  | 'renew'
  | 'proclaim'
  | 'resign'
  | 'handOver'
  | 'revoke'
  | 'resume'
  | 'challenge'
  | 'withdraw'
  | 'notice'
  | 'raise'
  | 'saveCheckpoint'
  | 'roster'
  | 'readRoster'
  | 'readRun'
  | 'recordRun';

/** The payload of each event. Durations end in `Ms`. Wall-clock times end in `At` and are in epoch ms. */
export interface ElectionEvents {
  /** The candidate's state changed. */
  state: { state: CandidateState; was: CandidateState };
  /**
   * This candidate (`id`) leads `term`: the fence is raised and the work starts. Alternates with `lost`. `previous` led
   * the term before, which has ended for `reason`, as in the leader status.
   */
  elected: { term: number; id: string; previous?: string | undefined; reason?: string | undefined };
  /** This candidate no longer leads `term`. Emitted no later than the end of the lease. */
  lost: { term: number; id: string; reason: LostReason };
  /**
   * This leader renewed its lease. `latencyMs` is the round trip, and `leftMs` is the time that was left on the lease
   * at `sentAt`. A `leftMs` near 0 means that the leader nearly lost its term.
   */
  heartbeat: { term: number; beat: number; sentAt: number; latencyMs: number; leftMs: number };
  /** The leader status changed. It is never older than that of the previous event. */
  office: LeaderStatus;
  /** This leader was asked to hand over. `yields` says whether it will. */
  challenged: { term: number; challenger: Challenger; yields: boolean };
  /** `fence.refused(error)` found that a write of this candidate was rejected because `laterTerm` had started. */
  fenced: { term: number; laterTerm: number };
  /** This candidate finished releasing a term. `released` is false if the lease had to expire instead. */
  released: { term: number; released: boolean };
  /**
   * The roster changed: the candidates' ids in order of succession, and those that joined or left. Needs `succession`.
   */
  roster: { line: readonly string[]; joined: readonly string[]; left: readonly string[] };
  /**
   * One try of a request finished after `latencyMs`; the outcome is `unknown` if it failed or timed out. Count these to
   * estimate cost.
   */
  request: {
    operation: Operation;
    kind: 'read' | 'write';
    outcome: 'applied' | 'refused' | 'unknown';
    latencyMs: number;
  };
  /** A try of a scheduled job has ended here, or this host has found a crashed try or missed firings. */
  run: JobRun & { nextAt: number | undefined };
  /**
   * A failure, identified by its `code`, such as `LeadershipLost` for a term that has ended unasked. The election
   * continues. Without a listener, most are dropped.
   */
  error: TenureError;
}

/** The name of an event. */
export type EventName = keyof ElectionEvents;
/** An event listener. Its return value is ignored, except that a rejected promise causes an `error` event. */
export type Listener<N extends EventName> = (event: ElectionEvents[N]) => unknown;

const KNOWN: Readonly<Record<EventName, true>> = {
  state: true,
  elected: true,
  lost: true,
  heartbeat: true,
  office: true,
  challenged: true,
  fenced: true,
  released: true,
  roster: true,
  request: true,
  run: true,
  error: true,
};

/** Calls listeners in the order in which they were added, each in the async context that added it. */
export class Emitter {
  #warned = false;
  #warnedOfCredentials = false;
  /** Maps each listener to its bound form. */
  readonly #listeners = new Map<EventName, Map<Listener<never>, Listener<never>>>();
  readonly #passive = new WeakSet<Listener<never>>();

  constructor(readonly trace?: Trace) {}

  /** Returns a function that removes the listener. */
  on<N extends EventName>(name: N, listener: Listener<N>): () => void {
    checkEvent(name);
    const listeners = this.#listeners.get(name) ?? new Map();
    if (!listeners.has(listener)) listeners.set(listener, bindContext(listener));
    this.#listeners.set(name, listeners);
    return () => this.off(name, listener);
  }

  /** Adds a listener that only measures, so a permanent failure still causes its warning. */
  onPassive<N extends EventName>(name: N, listener: Listener<N>): void {
    this.#passive.add(listener);
    this.on(name, listener);
  }

  off<N extends EventName>(name: N, listener: Listener<N>): void {
    checkEvent(name);
    this.#listeners.get(name)?.delete(listener as Listener<never>);
  }

  emit<N extends EventName>(name: N, event: ElectionEvents[N]): void {
    this.trace?.(name, event);
    if (name === 'error' && !this.#warnedOfCredentials && isCredentialLapse(event)) {
      this.#warnedOfCredentials = true;
      this.warnIfNoListener(event as TenureError, 'always'); // it is retried, perhaps for ever
    }
    const listeners = this.#listeners.get(name);
    if (listeners === undefined || listeners.size === 0) return;
    for (const listener of [...listeners.values()] as Listener<N>[]) {
      try {
        const result = listener(event);
        if (result instanceof Promise) result.catch((cause) => this.#failed(name, cause));
      } catch (cause) {
        this.#failed(name, cause);
      }
    }
  }

  /** Whether `error` has a listener that does more than measure. */
  get hasErrorListener(): boolean {
    return [...(this.#listeners.get('error')?.keys() ?? [])].some((listener) => !this.#passive.has(listener));
  }

  /** Emits a process warning for a failure that must not go unnoticed, if `error` has no listener. By default only the first. */
  warnIfNoListener(error: TenureError, when: 'once' | 'always' = 'once'): void {
    if ((when === 'once' && this.#warned) || this.hasErrorListener) return;
    this.#warned ||= when === 'once';
    process.emitWarning(error.message, { type: 'TenureWarning', code: error.code });
  }

  #failed(name: EventName, cause: unknown): void {
    if (name === 'error') return; // reporting it would recurse forever
    const message = messageOf(cause);
    this.emit(
      'error',
      new TenureError('ListenerFailed', `A listener of \`${name}\` failed and was ignored: ${message}`, { cause }),
    );
  }
}

function checkEvent(name: string): void {
  if (Object.hasOwn(KNOWN, name)) return;
  throw new TenureError(
    'BadOption',
    `There is no event ${show(name)}. The events are: ${Object.keys(KNOWN).join(', ')}.`,
  );
}
