/** Sends and withdraws challenges: requests that the leader hand over to a higher priority, a relay or an operator. */
import { isTenureError } from '../../base/errors.js';
import type { Challenger, LeaseRecord } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import { checkFits } from '../../lease/value.js';
import { CHALLENGER_POLL_MS, isRecentFailover, OPERATOR_RANK } from '../challenge-rules.js';
import type { Context } from '../context.js';
import { asTenureError, sendRequest } from '../request.js';
import { Health } from '../term/health.js';
import type { Claims } from './claims.js';
import { newOwnerToken } from './owner-token.js';

/** The fields of a challenge that the caller chooses. */
export type ChallengeDetails = Pick<Challenger, 'why' | 'stands' | 'to'>;

export class Challenges {
  readonly health: Health;
  /** The term that was last challenged, and the heartbeat from which the challenge may be repeated. */
  #challenged = { term: 0, againAt: 0 };
  readonly #inFlight = new Set<Promise<unknown>>();

  /** @param wake makes the candidate poll now */
  constructor(
    private readonly context: Context,
    private readonly claims: Claims,
    private readonly wake: () => void,
  ) {
    this.health = new Health(context);
  }

  /**
   * When to poll for the result of a pending challenge, in monotonic ms.
   * @param isOperator it always polls so often, because polls in step with the heartbeats can miss each gap between runs
   */
  nextPollAt(isOperator: boolean): number {
    const isUrgent = isOperator || this.claims.isPending;
    return isUrgent ? this.context.clock.now().mono + CHALLENGER_POLL_MS : Number.POSITIVE_INFINITY;
  }

  /** Asks the leader to hand over. Only operators and relays pass a `rank` above the candidate's priority. */
  ask(seen: LeaseRecord, rank: number, details: ChallengeDetails): Promise<Reply> {
    const sending = this.#ask(seen, rank, details);
    const settled: Promise<unknown> = sending.then(
      () => this.#inFlight.delete(settled),
      () => this.#inFlight.delete(settled),
    );
    this.#inFlight.add(settled);
    return sending;
  }

  async #ask(seen: LeaseRecord, rank: number, { why, stands, to }: ChallengeDetails): Promise<Reply> {
    const { context } = this;
    const { attempt, secret } = newOwnerToken(context);
    const challenger: Challenger = { id: context.id, attempt, rank, why, stands, ...(to !== undefined && { to }) };
    checkFits(context.place, { ...seen, challenger });
    const { term, beat } = seen;
    const holder = seen.holder!;
    const claim = stands ? this.claims.challenge({ term, holder, attempt, secret, rank, beat }) : undefined;
    if (stands) this.#challenged = { term, againAt: Number.POSITIVE_INFINITY };
    const overEqual = rank >= OPERATOR_RANK;
    let tries = 0;
    const reply = await sendRequest(context, 'challenge', (options) => {
      tries += 1;
      return context.store.challenge({ term, holder, challenger, overEqual }, options);
    });
    if (reply.record !== undefined) context.view.see(reply.record);
    const applied = reply.applied || reply.record?.challenger?.attempt === attempt;
    if (claim !== undefined) claim.mayLandLate = tries > 1;
    if (claim !== undefined && applied) {
      claim.beat = reply.record!.beat; // heartbeats before the challenge do not count as refusals
      this.wake();
    } else if (claim !== undefined) {
      claim.pending = reply.record?.attempt === attempt;
    }
    return { applied, record: reply.record };
  }

  /** Challenges a leader of lower priority, if this candidate is healthy. Once per term, unless the request fails. */
  async byPriority(record: LeaseRecord, mayChallenge: boolean): Promise<void> {
    const { emitter, priority } = this.context;
    const { term, againAt } = this.#challenged;
    if (record.holder === undefined || (record.term === term && record.beat < againAt)) return;
    if (!mayChallenge || this.claims.isPending || isRecentFailover(record)) return;
    if (record.challenger !== undefined && record.challenger.rank >= priority) return;
    if (!this.health.isHealthy(this.wake)) return;
    try {
      await this.ask(record, priority, { why: 'priority', stands: true });
    } catch (cause) {
      // The challenge may not have arrived. Every try remains a claim until the term ends, so back off exponentially.
      this.#challenged = { term: record.term, againAt: record.beat + 4 * 2 ** this.claims.challenges.length };
      emitter.emit('error', asTenureError(cause, 'Challenging the leader'));
    }
  }

  /**
   * Waits for challenges in flight, then withdraws them all. A challenge that was granted meanwhile, or that had a try
   * without a reply, remains a claim: the caller must read the record and withdraw again.
   */
  async withdraw(): Promise<void> {
    const { context } = this;
    await Promise.all(this.#inFlight);
    for (const claim of this.claims.challenges) {
      const { attempt } = claim;
      try {
        const { applied, record } = await sendRequest(context, 'withdraw', (options) =>
          context.store.withdraw({ attempt }, options),
        );
        const granted = record?.attempt === attempt;
        // Every try got a reply, and the challenge is withdrawn, replaced or of an old term. It cannot land later.
        if (!claim.mayLandLate && (applied || !granted)) this.claims.drop(claim);
      } catch (cause) {
        if (isTenureError(cause) && cause.permanent) this.claims.drop(claim);
        context.emitter.emit('error', asTenureError(cause, 'Withdrawing a challenge'));
      }
    }
  }
}
