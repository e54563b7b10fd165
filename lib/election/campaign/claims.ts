/**
 * The claims of one candidate: acquisitions and challenges that it has sent, any of which may still give it the office. A
 * record that shows a claim's attempt and this candidate is won. A claim whose answer was
 * lost is kept until a record shows that it can bring nothing any more, or the candidate has left. A second claim changes
 * nothing about what the first may bring.
 */
import type { Instant } from '../../base/clock.js';
import type { Chance } from '../../base/random.js';
import { showsMine } from '../../lease/outcome.js';
import { type LeaseRecord, type Version, versionKey } from '../../lease/record.js';
import { REFUSED_AFTER_BEATS } from './challenge-rules.js';

/** A candidate makes one or two. But a false datagram can name a vacancy that never comes, again and again. */
const MOST_BIDS = 50;

/** A claim to the term after `term`. */
export interface Claim {
  readonly attempt: string;
  /** The term that the record showed when it was made. */
  readonly term: number;
  /** When what may win the office by it was first sent: an acquisition, or the first renewal of what is handed over. */
  stamp: Instant | undefined;
  /** Of each sending: any of them may be the one that lands. */
  readonly marks: string[];
}

/** An acquisition of one version. Whatever is sent again for it keeps the attempt. */
export interface Bid extends Claim {
  readonly kind: 'bid';
  readonly key: string;
  readonly beat: number;
}

/** A challenge to the leader of one term. */
export interface Challenge extends Claim {
  readonly kind: 'challenge';
  readonly holder: string;
  readonly rank: number;
  /** The leader's, when the challenge landed as far as is known. */
  beat: number;
  /** A try of it had no answer: that one may land late, even after the challenge was withdrawn. */
  unsure: boolean;
  /** It may still be granted: the candidate looks more often. */
  pending: boolean;
}

/** How a term was won. */
export interface Won {
  readonly record: LeaseRecord;
  /**
   * When the write that won it was sent. Undefined where no answer says so (the record shows a claim whose answer was lost,
   * or an office that was handed over): then it gives no lease by itself, and the first renewal does.
   */
  readonly stamp: Instant | undefined;
  /** It was handed over: the record still shows what the old leader had declared. */
  readonly handedOver: boolean;
  /** Of what was sent for it and may still land. */
  readonly marks?: readonly string[];
}

export class Claims {
  #claims: (Bid | Challenge)[] = [];

  get isEmpty(): boolean {
    return this.#claims.length === 0;
  }

  get challenges(): readonly Challenge[] {
    return this.#claims.filter((claim) => claim.kind === 'challenge');
  }

  /** A challenge that may still be granted. */
  get isPending(): boolean {
    return this.#claims.some((claim) => claim.kind === 'challenge' && claim.pending);
  }

  /** The bid for this version: a new one, unless there is one already. */
  bid(seen: LeaseRecord | undefined, attempt: () => string): Bid {
    const key = versionKey(seen);
    const known = this.#claims.find((claim) => claim.kind === 'bid' && claim.key === key) as Bid | undefined;
    if (known !== undefined) return known;
    const { term, beat } = seen ?? { term: 0, beat: 0 };
    const bid: Bid = { kind: 'bid', key, term, beat, attempt: attempt(), stamp: undefined, marks: [] };
    this.#claims.push(bid);
    const bids = this.#claims.filter(({ kind }) => kind === 'bid') as Bid[];
    if (bids.length > MOST_BIDS) this.drop(bids[0]!);
    return bid;
  }

  challenge(made: Pick<Challenge, 'term' | 'holder' | 'attempt' | 'rank' | 'beat'>): Challenge {
    const challenge: Challenge = {
      kind: 'challenge',
      ...made,
      stamp: undefined,
      marks: [],
      unsure: true,
      pending: true,
    };
    this.#claims.push(challenge);
    return challenge;
  }

  /** The last challenge that this version would grant. */
  grantedBy({ term, beat }: Version): Challenge | undefined {
    return beat === 0 ? this.challenges.findLast((claim) => claim.term + 1 === term) : undefined;
  }

  /** The claim that has won, by what the record shows. One's own name proves nothing: an attempt that was sent does. */
  wonBy(record: LeaseRecord | undefined, id: string): Bid | Challenge | undefined {
    return this.#claims.find(({ attempt }) => showsMine(record, id, attempt));
  }

  /** Forgets what can bring nothing any more: all claims to terms up to the one that the record shows. */
  prune(record: LeaseRecord | undefined): void {
    if (record === undefined || this.#claims.length === 0) return;
    this.#claims = this.#claims.filter(({ term }) => record.term <= term);
  }

  drop(dropped: Bid | Challenge): void {
    this.#claims = this.#claims.filter((claim) => claim !== dropped);
  }

  clear(): void {
    this.#claims = [];
  }

  /** Drops the bids that this record refuses for ever. */
  dropDeadBids(record: LeaseRecord | undefined): void {
    this.#claims = this.#claims.filter((claim) => claim.kind === 'challenge' || mayStillLand(claim, record));
  }

  /** Decides whether to go on looking for the office that was asked for; it is still taken if it is handed over later. */
  judgePending(record: LeaseRecord | undefined): void {
    for (const claim of this.#claims) {
      if (claim.kind === 'challenge' && claim.pending) claim.pending = mayBeGranted(claim, record);
    }
  }
}

/** Whether a bid may go through later: its version stands there, or is still to come. None comes twice. */
export function mayStillLand({ key, term, beat }: Bid, record: LeaseRecord | undefined): boolean {
  return versionKey(record) === key || (record !== undefined && record.term === term && record.beat < beat);
}

function mayBeGranted(mine: Challenge, record: LeaseRecord | undefined): boolean {
  // A look that was under way when the challenge landed shows none, or the weaker one before it: that is no refusal.
  const other = record?.challenger;
  const isReplaced = other !== undefined && other.attempt !== mine.attempt && other.rank >= mine.rank;
  return (
    record !== undefined &&
    record.term === mine.term &&
    record.holder === mine.holder &&
    !isReplaced &&
    record.beat < mine.beat + REFUSED_AFTER_BEATS
  );
}

/** Separates an attempt from the build that made it: no base64url text holds one. */
const MARK = '.';

/** An attempt that tells which build of the program made it: nothing else in the record has room or reason to. */
export function withBuild(attempt: string, build: string | undefined): string {
  return build === undefined ? attempt : `${attempt}${MARK}${build}`;
}

/** A fresh attempt of this candidate. */
export const newAttempt = ({ chance, build }: { chance: Chance; build: string | undefined }): string =>
  withBuild(chance.attempt(), build);

/** The build that made an attempt; undefined if it does not say. */
export function buildOf(attempt: string): string | undefined {
  const at = attempt.lastIndexOf(MARK);
  return at < 0 ? undefined : attempt.slice(at + 1);
}
