/**
 * Candidates that the agent runs for its clients. Each response is a grant: the client may work for `remainingMs`,
 * counted from before it sent the request. The agent releases the lease only when the client has resigned or every
 * grant has expired, so a client that hangs or dies delays failover but never breaks exclusivity. After a voluntary
 * stop, a client that keeps polling gets grants to finish its work (`finishMs`), for at most `drainMs`.
 */
import { isDeepStrictEqual } from 'node:util';
import { type Instant, sleep } from '../../base/clock.js';
import { isTenureError, show, TenureError } from '../../base/errors.js';
import { anySet } from '../../base/latch.js';
import { DEFAULT_DRAIN_MS } from '../../candidate/context.js';
import type { Leadership } from '../../candidate/term/leadership.js';
import { Election } from '../../election/election.js';
import { fenceBody } from '../api/fence-response.js';
import { invalid, Problem } from '../api/problem.js';
import type { RequestOf, ResponseOf } from '../api/routes.js';
import type { ApiTable } from '../api/table.js';
import { ClientLiveness } from './client-liveness.js';
import { isHealthy } from './health-url.js';

type CampaignRequest = RequestOf<'Campaign'>;
type State = ResponseOf<'AgentLeadership'>;

/** Options for all candidates of an agent. */
export interface SessionSettings {
  /** See `ElectionOptions.noticeQueueUrl`. */
  readonly noticeQueueUrl?: string;
  readonly multiRegion?: boolean;
  /** Receives background errors. */
  readonly report: (error: unknown) => void;
}

const MAX_SESSIONS = 512; // includes ended sessions until they are evicted

/** One candidate per election. */
export class Sessions {
  readonly #sessions = new Map<string, Session>();

  constructor(
    private readonly table: ApiTable,
    private readonly settings: SessionSettings,
  ) {}

  /** Starts campaigning. Idempotent for the same client and options. */
  campaign(election: string, request: CampaignRequest): State {
    const existing = this.#sessions.get(election);
    if (existing !== undefined && existing.ended === undefined) {
      if (existing.request.program !== request.program) throw existing.busyProblem();
      if (isDeepStrictEqual(existing.request, request)) return existing.contact();
      throw new TenureError(
        'Busy',
        `The agent is already campaigning for election "${election}", with ${show(existing.request)}. Resign ` +
          'first, or use the same options.',
      );
    }
    if (existing !== undefined && !existing.isOver) throw existing.busyProblem();
    this.#evict();
    this.#sessions.set(election, new Session(this.table, election, request, this.settings));
    return this.#sessions.get(election)!.contact();
  }

  /** Records a request from the client and returns its grant, waiting up to `waitMs` for leadership. */
  leadership(election: string, program: string, waitMs: number, gone: AbortSignal): Promise<State> {
    return this.#of(election, program).wait(waitMs, gone);
  }

  /** The session's state for third parties. It neither counts as contact nor grants anything. */
  peek(election: string): State | undefined {
    return this.#sessions.get(election)?.state();
  }

  proclaim(election: string, program: string, term: number, value: unknown): Promise<State> {
    return this.#of(election, program).proclaim(term, value);
  }

  resign(election: string, program: string, to: string | undefined): Promise<ResponseOf<'LeadershipEnded'>> {
    return this.#of(election, program).resign(to);
  }

  /** Ends all sessions. Each lease is released once its client has resigned or its grant has expired. */
  async close(): Promise<void> {
    await Promise.all([...this.#sessions.values()].map((session) => session.close()));
  }

  /** Ended sessions are kept to report why they ended, and evicted when the limit is reached. */
  #evict(): void {
    if (this.#sessions.size < MAX_SESSIONS) return;
    const [ended] = [...this.#sessions].find(([, session]) => session.isOver) ?? [];
    const detail = `The agent is already campaigning in ${MAX_SESSIONS} elections: resign from one, or start another agent.`;
    if (ended === undefined) throw new Problem(503, 'Overloaded', detail);
    this.#sessions.delete(ended);
  }

  #of(election: string, program: string): Session {
    const session = this.#sessions.get(election);
    if (session === undefined) {
      const detail = `The agent has no candidate in election ${show(election)}: POST /elections/${election}/campaign first.`;
      throw new Problem(404, 'NoCandidate', detail);
    }
    if (session.request.program !== program) throw session.busyProblem();
    return session;
  }
}

class Session {
  readonly #election: Election;
  readonly #stepDownMs: number;
  readonly #drainMs: number;
  readonly #hasTransactions: boolean;
  /** The end of the time to finish the current term's work, in monotonic ms; undefined until it must stop. */
  #drainUntil: number | undefined;
  readonly #stop = new AbortController();
  /** Aborted when the client reports that it has stopped working. */
  readonly #stopped = new AbortController();
  readonly #done: Promise<void>;
  #leadership: Leadership | undefined;
  #released = true;
  #successor: string | undefined;
  readonly #liveness: ClientLiveness;
  /** The grant that expires last. */
  #grant: { from: Instant; ms: number } | undefined;
  #changed = new AbortController();
  ended: string | undefined;
  /** No lease or grant is outstanding. */
  isOver = false;

  constructor(
    private readonly table: ApiTable,
    election: string,
    readonly request: CampaignRequest,
    { noticeQueueUrl, multiRegion, report }: SessionSettings,
  ) {
    const { program: _, contactMs, healthUrl, stepDownMs, ...options } = request;
    const { leaseMs = 10_000 } = request;
    this.#liveness = new ClientLiveness(table.clock, contactMs ?? leaseMs);
    this.#stepDownMs = stepDownMs ?? Math.floor(leaseMs * 0.1);
    this.#drainMs = request.drainMs ?? DEFAULT_DRAIN_MS;
    this.#hasTransactions = !multiRegion;
    const { tableName, client, drift } = table;
    const effects = { clock: table.clock, termFloor: table.election(election).termFloor };
    this.#election = new Election(
      {
        ...options,
        stepDownMs,
        name: election,
        tableName,
        client,
        drift,
        noticeQueueUrl,
        multiRegion,
        healthCheck: healthUrl === undefined ? undefined : (signal) => isHealthy(healthUrl, signal),
      },
      effects,
    );
    this.#election.on('error', report);
    this.#election.on('state', () => this.#notify());
    this.#done = this.#campaignLoop().catch(report);
    void this.#liveness.untilTimeout(this.#stop.signal).then((timedOut) => {
      if (timedOut) void this.end(`the program did not ask for ${this.#liveness.ms} ms`);
    });
  }

  /** Another process of the same program may still be working, so two processes never share a session. */
  busyProblem(): Problem {
    const detail =
      `Another client holds candidate ${this.#election.id} of election "${this.#election.name}". Retry after ` +
      `it has resigned or its \`contactMs\` has elapsed.`;
    return new Problem(409, 'Busy', detail, { retryAfterMs: Math.max(0, Math.ceil(this.#liveness.leftMs())) });
  }

  /** The current state, without recording a grant. */
  state(): State {
    const { id, name, state } = this.#election;
    const remainingMs = Math.floor(this.#mayWorkMs());
    const held = remainingMs > 0;
    return {
      election: name,
      id,
      state,
      held,
      term: held ? this.#leadership!.term : undefined,
      remainingMs,
      contactMs: this.#liveness.ms,
      ended: this.ended,
      fence: held && this.#hasTransactions ? fenceBody(this.#leadership!.fence) : undefined,
    };
  }

  /**
   * Records a request from the client, and the grant that the response makes.
   * @param mayBeWorking false for a client that waits for leadership, and so has no work to finish
   */
  contact(mayBeWorking = false): State {
    const now = this.table.clock.now();
    if (this.ended === undefined) this.#liveness.touch();
    const state = this.state();
    const finishMs = mayBeWorking ? Math.floor(this.#mayFinishMs(now)) : 0;
    const ms = Math.max(state.remainingMs, finishMs);
    if (ms > 0) this.#grant = { from: now, ms: Math.max(ms, this.#grantedMs(now)) };
    return finishMs > 0 ? { ...state, finishMs } : state;
  }

  async wait(maxWaitMs: number, gone: AbortSignal): Promise<State> {
    const { clock } = this.table;
    const startedAt = clock.now().mono;
    for (;;) {
      const state = this.contact(maxWaitMs === 0);
      const leftMs = maxWaitMs - (clock.now().mono - startedAt);
      if (state.held || leftMs <= 0 || this.ended !== undefined || gone.aborted) return state;
      // A pending request counts as contact.
      await sleep(clock, Math.min(leftMs, this.#liveness.ms / 2), this.#changed.signal, gone);
    }
  }

  async proclaim(term: number, value: unknown): Promise<State> {
    const leadership = this.#leadership;
    if (leadership?.term !== term || leadership.signal.aborted) {
      const found = leadership === undefined ? 'none' : `${leadership.term}, which is ending or over`;
      throw new TenureError(
        'LeadershipLost',
        `Term ${term} is not held by this agent (found: ${found}). Check the current leader.`,
      );
    }
    await leadership.proclaim(value);
    return this.contact();
  }

  async resign(to: string | undefined): Promise<ResponseOf<'LeadershipEnded'>> {
    const { id, name } = this.#election;
    if (to === id) throw invalid('`to`', 'another candidate', to);
    this.#successor = to;
    this.#stopped.abort();
    await this.end('the program resigned');
    return { election: name, id, released: this.#released };
  }

  /** Like {@link end}, but a leader's client works on until the next heartbeat is due, which is when the standbys poll. */
  async close(): Promise<void> {
    const leadership = this.#leadership;
    if (leadership !== undefined && this.ended === undefined) {
      void this.#election.close();
      await anySet(leadership.signal, this.#stop.signal);
    }
    await this.end('the agent was closed');
  }

  /** Stops campaigning. Resolves when the lease has been released or has expired. */
  async end(why: string): Promise<void> {
    this.ended ??= why;
    this.#stop.abort();
    this.#notify();
    await this.#done;
  }

  /** Campaigns again after each term, until the session ends. */
  async #campaignLoop(): Promise<void> {
    try {
      while (!this.#stop.signal.aborted) await this.#lead();
    } finally {
      await this.#election.close();
      this.ended ??= 'the candidate failed';
      this.isOver = true;
      this.#notify();
    }
  }

  async #lead(): Promise<void> {
    const stop = this.#stop.signal;
    let leadership: Leadership;
    try {
      leadership = await this.#election.campaign({ signal: stop });
    } catch (error) {
      if (stop.aborted && !isTenureError(error)) return; // the session was ended
      throw error;
    }
    this.#leadership = leadership;
    this.#notify();
    await anySet(leadership.signal, stop);
    this.#drainUntil = this.table.clock.now().mono + this.#drainMs;
    this.#notify();
    await this.#untilFree();
    this.#drainUntil = undefined;
    const { released } = await leadership.resign({ to: this.#successor });
    this.#released = released;
    this.#leadership = undefined;
    this.#grant = undefined;
  }

  /** Waits until the client has resigned or all grants have expired. */
  async #untilFree(): Promise<void> {
    const { clock } = this.table;
    for (;;) {
      const leftMs = this.#grantedMs(clock.now());
      if (leftMs <= 0 || this.#stopped.signal.aborted) return;
      await sleep(clock, leftMs, this.#stopped.signal);
    }
  }

  /** Capped at the contact timeout, so that the agent can safely resign for a client that has timed out. */
  #mayWorkMs(): number {
    const leadership = this.#leadership;
    if (leadership === undefined || this.ended !== undefined || leadership.signal.aborted) return 0;
    return this.#grantableMs(leadership);
  }

  /** A lease that was lost or is about to expire has no time left to grant, so only a voluntary stop gives any. */
  #mayFinishMs(now: Instant): number {
    // Only a client that is still within a grant can have work to finish.
    if (this.#leadership === undefined || this.#drainUntil === undefined || this.#grantedMs(now) <= 0) return 0;
    return Math.min(this.#drainUntil - now.mono, this.#grantableMs(this.#leadership));
  }

  #grantableMs(leadership: Leadership): number {
    return Math.max(0, Math.min(this.#liveness.ms, leadership.remainingMs() - this.#stepDownMs));
  }

  /** Uses only the monotonic clock, so that a forward jump of the wall clock cannot end a grant early. */
  #grantedMs(now: Instant): number {
    return this.#grant === undefined ? 0 : this.#grant.ms - (now.mono - this.#grant.from.mono);
  }

  #notify(): void {
    this.#changed.abort();
    this.#changed = new AbortController();
  }
}
