/** A datagram that says that an office is vacant, or handed over: a hint, which any process may send. It can only cause a check (S11). */

/** The version in which the office is vacant, or its next leader's; and when to look. */
export interface Hint {
  readonly election: string;
  readonly term: number;
  readonly beat: number;
  /** Its place among those that are woken: the first looks at once, the others a little later. */
  readonly turn: number;
}

const FORM = /^tenure-wake ([A-Za-z0-9._-]{1,64}) (\d{1,15}) (\d{1,15}) (\d{1,4})$/;

export const hintText = ({ election, term, beat, turn }: Hint): string =>
  `tenure-wake ${election} ${term} ${beat} ${turn}`;

/** Undefined for anything else. */
export function parseHint(text: string): Hint | undefined {
  const [, election, ...numbers] = FORM.exec(text) ?? [];
  const [term, beat, turn] = numbers.map(Number) as [number, number, number];
  return election === undefined ? undefined : { election, term, beat, turn };
}
