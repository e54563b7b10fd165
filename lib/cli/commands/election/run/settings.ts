/** The flags of `tenure run`, and the settings that they give. */
import { show } from '../../../../base/errors.js';
import { DEFAULT_DRAIN_MS } from '../../../../candidate/context.js';
import type { ElectionOptions } from '../../../../election/options.js';
import { MAX_LEASE_MS, type Timings } from '../../../../lease/timing.js';
import type { Order } from '../../../../names/succession.js';
import type { YieldTo } from '../../../../names/yield-to.js';
import { usage } from '../../../failure.js';
import type { MetricsFlags } from '../../../metrics.js';
import { parseDurationMs } from '../../../option-values.js';
import { timingsFromFlags } from '../../../timing-flags.js';
import type { RunLimits } from './limits.js';
import type { ScheduleFlags } from './schedule-flags.js';

export interface RunFlags extends MetricsFlags, ScheduleFlags {
  readonly id?: string;
  readonly lease: string;
  readonly heartbeat?: string;
  readonly grace?: string;
  readonly drain?: string;
  readonly priority: string;
  readonly yieldTo?: YieldTo;
  readonly succession?: Order;
  readonly value?: string;
  readonly once?: boolean;
  readonly onLost: 'restart' | 'exit';
  readonly try?: boolean;
  readonly wait?: string;
  readonly apart?: string;
  readonly quiet?: boolean;
}

export interface RunSettings {
  readonly candidate: Partial<ElectionOptions> & Timings & { readonly drainMs: number };
  /** The time from SIGTERM to SIGKILL, and the margin for SIGKILL to take effect. Both end before the lease does. */
  readonly graceMs: number;
  readonly killMs: number;
  /** Whether to exit when the command exits. */
  readonly once: boolean;
  readonly endsWhenLost: boolean;
  readonly limits: RunLimits;
}

const FLAGS = { leaseMs: '--lease', renewMs: '--heartbeat', stepDownMs: '--grace' };

/** @throws Failure naming the invalid flag */
export function settingsOf(flags: RunFlags): RunSettings {
  const { id, succession, value, priority, yieldTo } = flags;
  const duration = (name: 'heartbeat' | 'grace' | 'drain' | 'wait' | 'apart' | 'timeout') => {
    const text = flags[name];
    return text === undefined ? undefined : parseDurationMs(`--${name}`, text);
  };
  if (!/^\d+$/.test(priority)) throw usage(`--priority must be a non-negative integer, but is ${show(priority)}.`);
  const renewMs = duration('heartbeat');
  const grace = duration('grace');
  const waitMs = duration('wait');
  // The step-down margin is the time that stopping the command can take.
  const graceFor = (leaseMs: number) => grace ?? Math.floor(leaseMs * 0.1);
  const killFor = (leaseMs: number) => Math.max(20, Math.floor(leaseMs * 0.02));
  const timings = timingsFromFlags(
    parseDurationMs('--lease', flags.lease),
    (leaseMs) => ({ leaseMs, renewMs, stepDownMs: graceFor(leaseMs) + killFor(leaseMs) }),
    FLAGS,
  );
  const drainMs = duration('drain') ?? grace ?? Math.max(DEFAULT_DRAIN_MS, graceFor(timings.leaseMs));
  if (drainMs > MAX_LEASE_MS) throw usage(`--drain must be at most 15m, but is ${show(flags.drain)}.`);
  const tries = flags.try === true || flags.apart !== undefined;
  const single = tries || waitMs !== undefined;
  return {
    candidate: { id, succession, value, priority: Number(priority), yieldTo, drainMs, ...timings },
    graceMs: graceFor(timings.leaseMs),
    killMs: killFor(timings.leaseMs),
    once: single || flags.once === true,
    endsWhenLost: single || flags.onLost === 'exit',
    limits: { tries, apartMs: duration('apart') ?? 0, waitMs, timeoutMs: duration('timeout') },
  };
}
