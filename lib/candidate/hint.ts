/**
 * The wake-up datagram, which announces a release or a hand-over. Anyone can send one, and without the holder's secret
 * it can only cause a request that the table checks (hints are harmless).
 *
 * With `wake`, a candidate publishes a UDP address as `wakeAt` on the roster. After a release, the leader or its
 * guardian sends each standby `tenure-wake <election> <term> <beat> <standby rank>`. The last field staggers the
 * standbys. The first standby acquires without reading (`campaign/fast-path.ts`).
 */

import { NAME_PATTERN } from '../base/option-checks.js';
import type { Version } from '../lease/record.js';

/** Shows that the holder's work has ended. Only the holder can give it. */
export interface ReleaseProof {
  /** The random value whose hash is the term's owner token. */
  readonly secret: string;
  /** The holder's last confirmed heartbeat. A later one may be that of a clone, which is still working. */
  readonly beat: number;
}

/** The version that a release or a hand-over writes. */
export interface Announcement extends Version {
  readonly proof?: ReleaseProof | undefined;
}

export interface Hint extends Announcement {
  readonly election: string;
  /**
   * The receiver's position among the standbys that are woken, from 0. The first acts at once, and the others a little
   * later. It is unrelated to a challenge's `rank`, which is its precedence.
   */
  readonly standbyRank: number;
}

const FORM = new RegExp(
  String.raw`^tenure-wake (${NAME_PATTERN}) (\d{1,15}) (\d{1,15}) (\d{1,4})(?: ([\w-]{1,64}) (\d{1,15}))?$`,
);

export const hintText = ({ election, term, beat, standbyRank, proof }: Hint): string =>
  `tenure-wake ${election} ${term} ${beat} ${standbyRank}${proof === undefined ? '' : ` ${proof.secret} ${proof.beat}`}`;

/** Returns undefined if the text is not a hint. */
export function parseHint(text: string): Hint | undefined {
  const [, election, term, beat, standbyRank, secret, lastBeat] = FORM.exec(text) ?? [];
  if (election === undefined) return undefined;
  const hint = { election, term: Number(term), beat: Number(beat), standbyRank: Number(standbyRank) };
  return secret === undefined ? hint : { ...hint, proof: { secret, beat: Number(lastBeat) } };
}

/** A candidate that listens for hints, and its address. */
export interface WakeTarget {
  readonly id: string;
  readonly wakeAt: string;
}
