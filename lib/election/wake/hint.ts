/**
 * The wake-up datagram, which announces a release or a hand-over. Anyone can send one, and it can only cause a request
 * that the table checks (hints are harmless).
 */

/** The version that the release or hand-over writes, and the receiver's position. */
export interface Hint {
  readonly election: string;
  readonly term: number;
  readonly beat: number;
  /** The receiver's position among those woken. The first acts at once, and the others a little later. */
  readonly turn: number;
}

const FORM = /^tenure-wake ([A-Za-z0-9._-]{1,64}) (\d{1,15}) (\d{1,15}) (\d{1,4})$/;

export const hintText = ({ election, term, beat, turn }: Hint): string =>
  `tenure-wake ${election} ${term} ${beat} ${turn}`;

/** Returns undefined if the text is not a hint. */
export function parseHint(text: string): Hint | undefined {
  const [, election, ...numbers] = FORM.exec(text) ?? [];
  const [term, beat, turn] = numbers.map(Number) as [number, number, number];
  return election === undefined ? undefined : { election, term, beat, turn };
}
