/** What a call of `tenure run` asks for, checked: the candidate's timings, the command's, and for how long all of it may go on. */

import { show } from '../../../base/errors.js';
import type { ElectionOptions } from '../../../index.js';
import type { Timings } from '../../../lease/timing.js';
import type { Order } from '../../../names/succession.js';
import { usage } from '../../failure.js';
import { parseDurationMs } from '../../option-values.js';
import { timingsFromFlags } from '../../timing-flags.js';
import type { Limits } from './run-limits.js';

export interface RunFlags {
  readonly id?: string;
  readonly lease: string;
  readonly heartbeat?: string;
  readonly grace?: string;
  readonly priority: string;
  readonly succession?: Order;
  readonly value?: string;
  readonly once?: boolean;
  readonly onLost: 'restart' | 'exit';
  readonly try?: boolean;
  readonly wait?: string;
  readonly apart?: string;
  readonly timeout?: string;
  readonly quiet?: boolean;
}

interface RunSettings {
  readonly candidate: Partial<ElectionOptions> & Timings;
  /** The time from SIGTERM to SIGKILL, and the margin for SIGKILL to take effect. Both end before the lease does. */
  readonly graceMs: number;
  readonly killMs: number;
  /** Whether to exit when the command exits. */
  readonly once: boolean;
  readonly endsWhenLost: boolean;
  readonly limits: Limits;
}

const FLAGS = { leaseMs: '--lease', renewMs: '--heartbeat', stepDownMs: '--grace' };

/** @throws Failure naming the invalid flag */
export function settingsOf(flags: RunFlags): RunSettings {
  const { id, succession, value, priority } = flags;
  const duration = (name: 'heartbeat' | 'grace' | 'wait' | 'apart' | 'timeout') => {
    const text = flags[name];
    return text === undefined ? undefined : parseDurationMs(`--${name}`, text);
  };
  if (!/^\d+$/.test(priority)) throw usage(`--priority must be a non-negative integer, but is ${show(priority)}.`);
  const [renewMs, grace, waitMs] = [duration('heartbeat'), duration('grace'), duration('wait')];
  // The step-down margin is the time that stopping the command can take.
  const graceFor = (leaseMs: number) => grace ?? Math.floor(leaseMs * 0.1);
  const killFor = (leaseMs: number) => Math.max(20, Math.floor(leaseMs * 0.02));
  const timings = timingsFromFlags(
    parseDurationMs('--lease', flags.lease),
    (leaseMs) => ({ leaseMs, renewMs, stepDownMs: graceFor(leaseMs) + killFor(leaseMs) }),
    FLAGS,
  );
  const tries = flags.try === true || flags.apart !== undefined;
  const single = tries || waitMs !== undefined;
  return {
    candidate: { id, succession, value, priority: Number(priority), ...timings },
    graceMs: graceFor(timings.leaseMs),
    killMs: killFor(timings.leaseMs),
    once: single || flags.once === true,
    endsWhenLost: single || flags.onLost === 'exit',
    limits: { tries, apartMs: duration('apart') ?? 0, waitMs, timeoutMs: duration('timeout') },
  };
}
