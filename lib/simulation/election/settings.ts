/** Derives a run's timings, candidates and faults from its seed. */
import type { SeededRandom } from '../../base/seeded-random.js';
import { resolveTimings, type Timings } from '../../lease/timing.js';
import { ORDERS, type Order } from '../../names/succession.js';
import { DATAGRAM_FAULTS, FAULTS, type Fault, ORDERLY, QUEUE_FAULTS, SLOW_CONDITIONS } from './faults.js';

/**
 * Faults that are drawn from a forked random source, so that they do not change a seed's other settings, with the share
 * of seeds that enable each.
 */
const FORKED_FAULTS: ReadonlyMap<Fault, number> = new Map([
  ['twin', 0.25],
  ['table restored', 0.06],
  ['record deleted', 0.06],
  ['monotonic ahead', 0.2],
  ['short outage', 0],
  ['clone', 0.08],
  ['notice forged', 0.2],
]);

/** The share of seeds with guardians and datagrams. These are drawn last, for the same reason. */
const GUARDED_SHARE = 0.12;
const GUARDED: readonly Fault[] = ['crash', 'guardian killed', 'pipe closed', ...DATAGRAM_FAULTS];

/** The share of seeds whose only fault is a short outage, which must not cost a term. */
const SHORT_OUTAGE_SHARE = 0.04;

/** The share of seeds with only a slow table, or only the faults of an orderly deployment. */
const SLOW_SHARE = 0.05;
/** These last for a whole run, and occur only in runs of their own. */
const LASTING: readonly Fault[] = [...SLOW_CONDITIONS, 'broken hosts'];

/** The share of seeds whose only fault is hosts whose work always fails. */
const BROKEN_SHARE = 0.06;

/** The share of seeds whose leaders save a checkpoint. */
const SAVING_SHARE = 0.15;

/** The share of seeds that go on with operators who pause the election. */
const PAUSING_SHARE = 0.15;

/** The share of seeds whose clocks drift by the maximum while leaders are partitioned. */
const MARGIN_SHARE = 0.06;

/** Schedules that uniform randomness rarely produces. A share of the seeds is biased towards each. */
const BIASES = ['late hand-overs', 'late acquires', 'late heartbeats', 'one-way partitions of the leader'] as const;

type Bias = (typeof BIASES)[number] | 'clocks at the margin';

/** The library's default, used unless a run sets its own. */
export const DRIFT = resolveTimings({}).drift;

/** The settings of one seed. */
export interface Settings {
  readonly leaseMs: number;
  /** The heartbeat period. Undefined means the library's default for the lease. */
  readonly renewMs: number | undefined;
  /** Every candidate's `drift`, and the limit of every clock's error. */
  readonly drift: number;
  /** The probability of each request fault and queue fault. An incident is enabled by any value above 0. */
  readonly faults: Readonly<Record<Fault, number>>;
  readonly bias: Bias | undefined;
  /** The maximum one-way latency without faults. */
  readonly maxDelayMs: number;
  /** The mean interval between incidents. Undefined means a random number of leases. */
  readonly paceMs: number | undefined;
  readonly priorities: readonly number[];
  readonly yieldTo: 'priority' | 'operator';
  /** The numbers of long-running candidates and of Lambda functions. */
  readonly processes: number;
  readonly functions: number;
  readonly notices: boolean;
  /** The order of succession, if there is a roster. */
  readonly succession: Order | undefined;
  readonly quiet: boolean;
  /** Whether candidates send wake-up datagrams. */
  readonly wakes: boolean;
  /** Whether leaders count with their checkpoint. */
  readonly saves?: boolean;
  /** Whether a second period of faults follows, in which operators pause and resume the election. */
  readonly pauses?: boolean;
}

/**
 * A user's planned deployment, which replaces the random settings: long-running processes with the same timings. It has
 * no functions, priorities or succession order.
 */
export interface PlannedDeployment {
  readonly timings: Timings;
  readonly candidates: number;
  readonly maxDelayMs: number;
  readonly paceMs: number;
}

/** Settings without random faults, for directed scenarios and tests. */
export const faultFree = (leaseMs: number): Settings => ({
  leaseMs,
  renewMs: undefined,
  drift: DRIFT,
  faults: Object.fromEntries(FAULTS.map((fault) => [fault, 0])) as Record<Fault, number>,
  bias: undefined,
  maxDelayMs: 2,
  paceMs: undefined,
  priorities: [0, 0, 0],
  yieldTo: 'operator',
  processes: 0,
  functions: 0,
  notices: false,
  succession: undefined,
  quiet: true,
  wakes: false,
});

/** Faults that do not apply to a planned deployment. */
export const NEVER_PLANNED: readonly Fault[] = ['mixed leases', 'tick lost'];

export interface Constraints {
  /** Enables exactly these faults. By default they are chosen at random. */
  readonly only?: readonly Fault[];
  readonly plan?: PlannedDeployment;
}

export function settingsOf(random: SeededRandom, { only, plan }: Constraints = {}): Settings {
  // Every value is drawn, needed or not, and in this order, so that a constraint does not change the other settings.
  const leaseMs = random.pick([1_000, 3_000, 10_000]);
  const drawnQuiet = random.withProbability(0.08);
  const quiet = only === undefined ? drawnQuiet : only.length === 0;
  const drawn = FAULTS.filter(
    (fault) => !FORKED_FAULTS.has(fault) && !GUARDED.includes(fault) && !LASTING.includes(fault),
  ).map((fault) => [fault, random.withProbability(0.6) ? random.between(...RATES) : 0] as const);
  const bias = random.withProbability(0.35) ? random.pick(BIASES) : undefined;
  const aside = random.fork();
  const functions = random.withProbability(0.35) ? random.pick([1, 2, 3]) : 0;
  const settings: Settings = {
    leaseMs,
    renewMs: undefined,
    drift: DRIFT,
    faults: {} as Record<Fault, number>,
    bias: quiet || only !== undefined ? undefined : bias,
    maxDelayMs: random.pick([2, leaseMs / 50, leaseMs / 20]),
    paceMs: undefined,
    priorities: random.withProbability(0.3) ? [0, 5, 10] : [0, 0, 0],
    yieldTo: random.withProbability(0.5) ? 'priority' : 'operator',
    processes: functions > 0 ? random.pick([0, 1, 2]) : 3,
    functions,
    notices: functions > 0 || random.withProbability(0.3),
    succession: aside.withProbability(0.25) ? aside.pick(ORDERS) : undefined,
    quiet,
    wakes: false,
  };
  const rateOf = (fault: Fault, rate: number): number => {
    if (quiet || (plan !== undefined && NEVER_PLANNED.includes(fault))) return 0;
    if (only === undefined) return rate;
    return only.includes(fault) ? rate || aside.between(...RATES) : 0;
  };
  const faults = Object.fromEntries(drawn.map(([fault, rate]) => [fault, rateOf(fault, rate)])) as Record<
    Fault,
    number
  >;
  for (const [fault, often] of FORKED_FAULTS) faults[fault] = rateOf(fault, aside.withProbability(often) ? 1 : 0);
  const atMargin = aside.withProbability(MARGIN_SHARE) && !quiet && only === undefined && plan === undefined;
  const outagesOnly = aside.withProbability(SHORT_OUTAGE_SHARE) && !quiet && only === undefined && plan === undefined;
  if (outagesOnly) for (const fault of FAULTS) faults[fault] = fault === 'short outage' ? 1 : 0;
  const guarded = aside.withProbability(GUARDED_SHARE) && !outagesOnly;
  for (const fault of GUARDED) faults[fault] = rateOf(fault, guarded ? aside.between(0.1, 0.5) : 0);
  for (const fault of LASTING) faults[fault] = only?.includes(fault) ? 1 : 0;
  const needsQueue = QUEUE_FAULTS.some((fault) => only?.includes(fault));
  const notices = needsQueue || (plan === undefined && settings.notices);
  const wakes =
    DATAGRAM_FAULTS.some((fault) => faults[fault] > 0) ||
    (drawnQuiet && only === undefined && aside.withProbability(0.5));
  if (hasOnly({ faults }, ['short outage'])) {
    // A network so slow that replies time out would be a second fault.
    return { ...settings, faults, bias: undefined, maxDelayMs: leaseMs / 50, ...(plan && planned(plan)) };
  }
  const drawnSettings = {
    ...settings,
    faults,
    notices,
    wakes,
    ...(plan && planned(plan)),
    ...(atMargin && margin(aside)),
  };
  const isSlow = aside.withProbability(SLOW_SHARE) && !quiet && only === undefined && plan === undefined;
  if (isSlow) return { ...drawnSettings, ...slow(aside) };
  const saves = aside.withProbability(SAVING_SHARE) && !quiet && only === undefined && plan === undefined;
  const pauses = aside.withProbability(PAUSING_SHARE) && !quiet && only === undefined && plan === undefined;
  const isBroken = aside.withProbability(BROKEN_SHARE) && !quiet && only === undefined && plan === undefined;
  return isBroken ? { ...drawnSettings, ...broken(aside) } : { ...drawnSettings, saves, pauses };
}

function slow(random: SeededRandom): Partial<Settings> {
  const on = random.pick<readonly Fault[]>([['slow table'], ['slow shutdown', 'close', 'challenge'], ORDERLY]);
  const faults = Object.fromEntries(FAULTS.map((fault) => [fault, on.includes(fault) ? 1 : 0])) as Settings['faults'];
  return { faults, bias: undefined, maxDelayMs: 2, processes: 3, functions: 0 };
}

function broken(random: SeededRandom): Partial<Settings> {
  const faults = Object.fromEntries(FAULTS.map((fault) => [fault, Number(fault === 'broken hosts')]));
  const hosts = { processes: random.pick([2, 3, 3, 4]), functions: 0, wakes: random.withProbability(0.4) };
  return { ...hosts, faults: faults as Settings['faults'], bias: undefined, maxDelayMs: 2 };
}

/** The range of an enabled fault's probability. */
const RATES = [0.005, 0.12] as const;

/** Leases are so long and the network so fast that half the drift margin exceeds every other delay of a takeover. */
function margin(random: SeededRandom): Partial<Settings> {
  return { bias: 'clocks at the margin', leaseMs: random.pick([10_000, 30_000]), maxDelayMs: 2 };
}

/** Whether at least one fault is enabled, and all enabled faults are in `some`. */
export function hasOnly({ faults }: Pick<Settings, 'faults'>, some: readonly Fault[]): boolean {
  const on = FAULTS.filter((fault) => faults[fault] > 0);
  return on.length > 0 && on.every((fault) => some.includes(fault));
}

function planned({ timings, candidates, maxDelayMs, paceMs }: PlannedDeployment): Partial<Settings> {
  const { leaseMs, renewMs, drift } = timings;
  const equals = { priorities: [0, 0, 0], yieldTo: 'operator', succession: undefined } as const;
  return { ...equals, leaseMs, renewMs, drift, maxDelayMs, paceMs, processes: candidates, functions: 0 };
}
