/** Asking the leader to hand over (section 6, Challenge): by priority, as a relay, or as an operator. */
import { isTenureError } from '../../base/errors.js';
import type { Challenger, LeaseRecord } from '../../lease/record.js';
import type { Reply } from '../../lease/store.js';
import { checkFits } from '../../lease/value.js';
import type { Context } from '../context.js';
import { asTenureError, call } from '../request.js';
import { Health } from '../term/health.js';
import { OPERATOR_RANK, STANDING_MS } from './challenge-rules.js';
import { type Claims, newAttempt } from './claims.js';

/** What a challenger says about itself. */
export type Asking = Pick<Challenger, 'why' | 'stands' | 'to'>;

export class Challenges {
  readonly health: Health;
  /** The last term that was challenged, and from which of its beats on that may be repeated. */
  #challenged = { term: 0, againAt: 0 };
  readonly #underWay = new Set<Promise<unknown>>();

  /** @param wake lets the candidate look now */
  constructor(
    private readonly context: Context,
    private readonly claims: Claims,
    private readonly wake: () => void,
  ) {
    this.health = new Health(context);
  }

  /** A challenger that stands looks more often: monotonic ms. */
  get nextLookAt(): number {
    return this.claims.isPending ? this.context.clock.now().mono + STANDING_MS : Number.POSITIVE_INFINITY;
  }

  /** Asks the leader to hand over. `rank` above the candidate's own is for operators and relays. */
  ask(seen: LeaseRecord, rank: number, asking: Asking): Promise<Reply> {
    const asked = this.#ask(seen, rank, asking);
    const settled: Promise<unknown> = asked.then(
      () => this.#underWay.delete(settled),
      () => this.#underWay.delete(settled),
    );
    this.#underWay.add(settled);
    return asked;
  }

  async #ask(seen: LeaseRecord, rank: number, { why, stands, to }: Asking): Promise<Reply> {
    const { context } = this;
    const attempt = newAttempt(context);
    const challenger: Challenger = { id: context.id, attempt, rank, why, stands, ...(to !== undefined && { to }) };
    checkFits(context.place, { ...seen, challenger });
    const { term, beat } = seen;
    const holder = seen.holder!;
    const claim = stands ? this.claims.challenge({ term, holder, attempt, rank, beat }) : undefined;
    if (stands) this.#challenged = { term, againAt: Number.POSITIVE_INFINITY };
    const overEqual = rank >= OPERATOR_RANK;
    let tries = 0;
    const reply = await call(context, 'challenge', (options) => {
      tries += 1;
      return context.store.challenge({ term, holder, challenger, overEqual }, options);
    });
    if (reply.record !== undefined) context.view.see(reply.record);
    const applied = reply.applied || reply.record?.challenger?.attempt === attempt;
    if (claim !== undefined) claim.unsure = tries > 1;
    if (claim !== undefined && applied) {
      claim.beat = reply.record!.beat; // a heartbeat that landed before the challenge leaves nothing unanswered
      this.wake();
    } else if (claim !== undefined) {
      claim.pending = reply.record?.attempt === attempt;
    }
    return { applied, record: reply.record };
  }

  /** For a standby of strictly higher priority: it challenges the leader, while it is well. Once per term, unless that fails. */
  async byPriority(record: LeaseRecord, mayChallenge: boolean): Promise<void> {
    const { emitter, priority } = this.context;
    const { term, againAt } = this.#challenged;
    if (record.holder === undefined || (record.term === term && record.beat < againAt)) return;
    if (!mayChallenge || this.claims.isPending) return;
    if (record.challenger !== undefined && record.challenger.rank >= priority) return;
    if (!this.health.isWell(this.wake)) return;
    try {
      await this.ask(record, priority, { why: 'priority', stands: true });
    } catch (cause) {
      // It may not have arrived. Each such claim is kept until the term ends, so the pauses double.
      this.#challenged = { term: record.term, againAt: record.beat + 4 * 2 ** this.claims.challenges.length };
      emitter.emit('error', asTenureError(cause, 'Challenging the leader'));
    }
  }

  /**
   * Takes back every challenge, once those under way have been answered, or not. One that was granted meanwhile, or of which
   * a try had no answer, stays a claim: look for it, and withdraw it again.
   */
  async withdraw(): Promise<void> {
    const { context } = this;
    const withdraw = context.store.withdraw?.bind(context.store);
    await Promise.all(this.#underWay);
    for (const claim of this.claims.challenges) {
      const { attempt } = claim;
      if (withdraw === undefined) {
        this.claims.drop(claim);
        continue;
      }
      try {
        const { applied, record } = await call(context, 'withdraw', (options) => withdraw({ attempt }, options));
        const granted = record?.attempt === attempt;
        // Refused, with an answer to each try: it was replaced, or the term is over, and it cannot come back.
        if (!claim.unsure && (applied || !granted)) this.claims.drop(claim);
      } catch (cause) {
        if (isTenureError(cause) && cause.permanent) this.claims.drop(claim);
        context.emitter.emit('error', asTenureError(cause, 'Withdrawing a challenge'));
      }
    }
  }
}
