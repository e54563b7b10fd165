/**
 * A candidate's claims: the acquisitions and challenges that it has sent and that may still make it the leader. A claim
 * has won when the record shows its owner token and this candidate's id. If the reply was lost, the claim is kept until
 * a record proves that it can no longer win, or until the candidate leaves. A new claim never replaces an earlier one.
 */
import type { Instant } from '../../base/clock.js';
import { showsOwnAcquisition } from '../../lease/outcome.js';
import { type LeaseRecord, type Version, versionKey } from '../../lease/record.js';
import { REFUSED_AFTER_BEATS } from '../challenge-rules.js';
import type { OwnerToken } from './owner-token.js';

/**
 * One or two bids are normal. Forged datagrams can keep naming versions that never come, so at this limit they are
 * ignored. A bid that may still land is never dropped to make room.
 */
const MAX_BIDS = 50;

/** A claim to the term after `term`. */
export interface LeaseClaim extends OwnerToken {
  /** The term in the record when the claim was made. */
  readonly term: number;
  /** When the write that may win was first sent: the acquisition, or the first renewal after a hand-over. */
  sentAt: Instant | undefined;
  /** The write nonce of each try. Any of the tries may be the one that lands. */
  readonly nonces: string[];
}

/** An acquisition of one version. Retries keep its owner token. */
export interface Bid extends LeaseClaim {
  readonly kind: 'bid';
  readonly key: string;
  readonly beat: number;
}

/** A challenge to the leader of one term. */
export interface Challenge extends LeaseClaim {
  readonly kind: 'challenge';
  readonly holder: string;
  readonly rank: number;
  /** The leader's heartbeat counter when the challenge landed, as far as is known. */
  beat: number;
  /** A try got no reply, so it may land late, even after the challenge was withdrawn. */
  mayLandLate: boolean;
  /** The challenge may still be granted, so the candidate polls more often. */
  pending: boolean;
}

export class Claims {
  #claims: (Bid | Challenge)[] = [];

  get isEmpty(): boolean {
    return this.#claims.length === 0;
  }

  get hasTooManyBids(): boolean {
    return this.#claims.length - this.challenges.length >= MAX_BIDS;
  }

  get challenges(): readonly Challenge[] {
    return this.#claims.filter((claim) => claim.kind === 'challenge');
  }

  /** Whether a challenge may still be granted. */
  get isPending(): boolean {
    return this.#claims.some((claim) => claim.kind === 'challenge' && claim.pending);
  }

  /** Returns the bid for this version, creating it if there is none. */
  bid(seen: LeaseRecord | undefined, token: () => OwnerToken): Bid {
    const key = versionKey(seen);
    const known = this.#claims.find((claim) => claim.kind === 'bid' && claim.key === key) as Bid | undefined;
    if (known !== undefined) return known;
    const { term, beat } = seen ?? { term: 0, beat: 0 };
    const bid: Bid = { kind: 'bid', key, term, beat, ...token(), sentAt: undefined, nonces: [] };
    this.#claims.push(bid);
    return bid;
  }

  challenge(fields: Pick<Challenge, 'term' | 'holder' | 'attempt' | 'secret' | 'rank' | 'beat'>): Challenge {
    const challenge: Challenge = {
      kind: 'challenge',
      ...fields,
      sentAt: undefined,
      nonces: [],
      mayLandLate: true,
      pending: true,
    };
    this.#claims.push(challenge);
    return challenge;
  }

  /** The latest challenge that this version would grant. */
  grantedBy({ term, beat }: Version): Challenge | undefined {
    return beat === 0 ? this.challenges.findLast((claim) => claim.term + 1 === term) : undefined;
  }

  /** The claim that has won according to the record. The id alone proves nothing; the owner token must match too. */
  wonBy(record: LeaseRecord | undefined, id: string): Bid | Challenge | undefined {
    return this.#claims.find(({ attempt }) => showsOwnAcquisition(record, id, attempt));
  }

  /** Drops the claims that can no longer win: those to terms up to the record's. */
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

  /** Drops the bids whose condition can never hold again. */
  dropDeadBids(record: LeaseRecord | undefined): void {
    this.#claims = this.#claims.filter((claim) => claim.kind === 'challenge' || mayStillLand(claim, record));
  }

  /** Updates which challenges are worth polling for. A hand-over that comes later is still accepted. */
  updatePending(record: LeaseRecord | undefined): void {
    for (const claim of this.#claims) {
      if (claim.kind === 'challenge' && claim.pending) claim.pending = mayBeGranted(claim, record);
    }
  }
}

/** Whether a bid can still be applied: its version is current or yet to come. Versions never repeat. */
export function mayStillLand({ key, term, beat }: Bid, record: LeaseRecord | undefined): boolean {
  return versionKey(record) === key || (record !== undefined && record.term === term && record.beat < beat);
}

function mayBeGranted(mine: Challenge, record: LeaseRecord | undefined): boolean {
  // A read that raced with the challenge shows no challenger, or the weaker one before it. That is not a refusal.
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
