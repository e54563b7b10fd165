/** Judges the calls of group commit by their effects, and counts the situations that a run has exercised. */

/** A request that had the items of a call. */
export interface SentRequest {
  /** Identifies its transaction. */
  readonly token: string;
  /** How many calls it had. */
  readonly calls: number;
}

export interface CallReport {
  readonly id: string;
  /** `rejected`: by its own condition. `fenced`: by a later leader's raise. */
  readonly outcome: 'written' | 'rejected' | 'fenced' | 'unknown';
  readonly requests: readonly SentRequest[];
}

/** One commit of a call. */
export interface Effect {
  readonly id: string;
  /** The term of the leader that made the call. */
  readonly term: number;
  /** The term of that election's fence when the call committed. */
  readonly fenceTerm: number;
  /** Whether the call also adds 1 to the total. */
  readonly isHot: boolean;
}

export interface GroupHistory {
  /** The reports that have arrived. A killed process sends none. */
  readonly calls: readonly CallReport[];
  readonly effects: readonly Effect[];
  /** The count in the item that the hot calls share. */
  readonly total: number;
}

/** Whether the call's last transaction, which gave it its outcome, had other calls too. */
const wasInGroup = ({ requests }: CallReport): boolean => (requests.at(-1)?.calls ?? 0) > 1;

/** Each violation starts with the name of its kind. */
export function judgeGroups({ calls, effects, total }: GroupHistory): string[] {
  const violations: string[] = [];
  const committed = new Set<string>();
  for (const { id, term, fenceTerm } of effects) {
    if (committed.has(id)) violations.push(`repeated call: ${id} committed again`);
    if (fenceTerm > term) violations.push(`late call: ${id} of term ${term} committed in term ${fenceTerm}`);
    committed.add(id);
  }
  for (const call of calls) {
    const { id, outcome } = call;
    if (outcome === 'written' && !committed.has(id)) violations.push(`lost call: ${id} resolved, but never committed`);
    // A call that went alone is a plain write, whose earlier request can commit although the last one was cancelled.
    const isRefused = (outcome === 'rejected' || outcome === 'fenced') && wasInGroup(call);
    if (isRefused && committed.has(id)) violations.push(`failed call: ${id} was ${outcome} in a group, but committed`);
  }
  const hot = effects.filter(({ isHot }) => isHot).length;
  if (total !== hot) violations.push(`total: it is ${total}, but ${hot} commits have added to it`);
  return violations;
}

/** A small fraction of what a run with `--each 12` has, so that chance does not fail it. */
const MINIMUMS = {
  written: 100,
  'written on the shared item': 10,
  'written after a repeated request': 5,
  'written after a refused group': 10,
  rejected: 5,
  fenced: 5,
  'unconfirmed and committed': 1,
  'unconfirmed and not committed': 1,
};

/** The number of calls in each situation. Only calls that shared a transaction count. */
export type GroupCoverage = Record<keyof typeof MINIMUMS, number>;
type Situation = keyof GroupCoverage;

export function groupCoverageOf({ calls, effects }: GroupHistory): GroupCoverage {
  const coverage = Object.fromEntries(Object.keys(MINIMUMS).map((situation) => [situation, 0])) as GroupCoverage;
  const effectOf = new Map(effects.map((effect) => [effect.id, effect]));
  for (const call of calls.filter(wasInGroup)) {
    for (const situation of situationsOf(call, effectOf.get(call.id))) coverage[situation] += 1;
  }
  return coverage;
}

export function judgeGroupCoverage(coverage: GroupCoverage): string[] {
  return (Object.entries(MINIMUMS) as [Situation, number][])
    .filter(([situation, min]) => coverage[situation] < min)
    .map(([situation, min]) => `too little: ${situation}: ${coverage[situation]} of at least ${min}. Raise --each.`);
}

function* situationsOf({ outcome, requests }: CallReport, effect: Effect | undefined): Iterable<Situation> {
  if (outcome === 'unknown') yield effect ? 'unconfirmed and committed' : 'unconfirmed and not committed';
  else yield outcome;
  if (outcome !== 'written') return;
  const { token } = requests.at(-1)!;
  if (effect?.isHot) yield 'written on the shared item';
  if (requests.at(-2)?.token === token) yield 'written after a repeated request';
  if (requests[0]!.token !== token) yield 'written after a refused group';
}
