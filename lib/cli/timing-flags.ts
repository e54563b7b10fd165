/** Validates timing flags. Errors name the flags instead of the library's options, and suggest valid values. */
import { isTenureError } from '../base/errors.js';
import { MAX_LEASE_MS, resolveTimings, type Timings } from '../lease/timing.js';
import { usage } from './failure.js';
import { asFlag } from './option-values.js';

/** Suggested leases are multiples of this. */
const STEP_MS = 500;

/** The flag that sets each timing. */
type TimingFlags = Readonly<Partial<Record<keyof Timings, string>>>;

/**
 * @param timingsFor the requested timings for a given lease, of which other timings may be a fraction
 * @param flags the flag that sets each timing
 * @throws Failure that names the flags
 */
export function timingsFromFlags(
  leaseMs: number,
  timingsFor: (leaseMs: number) => Partial<Timings>,
  flags: TimingFlags,
): Timings {
  try {
    return resolveTimings(timingsFor(leaseMs));
  } catch (error) {
    if (!isTenureError(error, 'BadOption')) throw error;
    const { option, value, least, most, needed, held } = error.details as Record<string, number>;
    const flag = flags[option as unknown as keyof Timings];
    if (flag !== undefined)
      throw usage(`${flag} must be from ${asFlag(least!)} to ${asFlag(most!)}, but is ${asFlag(value!)}.`);
    if (needed === undefined)
      throw usage(error.message.replace(/`(\w+)`/, (_, name: keyof Timings) => flags[name] ?? name));
    throw usage(tooShort(leaseMs, timingsFor, flags, { needed, held: held! }, error.details as unknown as Timings));
  }
}

/** Explains that a leader must survive one lost heartbeat and still stop in time, and suggests a long enough lease. */
function tooShort(
  leaseMs: number,
  timingsFor: (leaseMs: number) => Partial<Timings>,
  flags: TimingFlags,
  { needed, held }: { needed: number; held: number },
  { renewMs, requestTimeoutMs, stepDownMs }: Timings,
): string {
  const end = flags.stepDownMs === undefined ? 'stepping down' : `stopping the command (${flags.stepDownMs})`;
  let suggestedMs = Math.ceil(needed / STEP_MS) * STEP_MS;
  while (suggestedMs <= MAX_LEASE_MS && !isValid(timingsFor(suggestedMs))) suggestedMs += STEP_MS;
  const others = [flags.renewMs, flags.stepDownMs].filter((flag) => flag !== undefined).join(' or ');
  return (
    `A leader with ${flags.leaseMs} ${asFlag(leaseMs)} could not survive one lost heartbeat. Two heartbeats ` +
    `(${flags.renewMs} ` +
    `${asFlag(renewMs)}) take ${asFlag(2 * renewMs)}, a request ${asFlag(requestTimeoutMs)}, and ${end} ` +
    `${asFlag(stepDownMs)}: ` +
    `${asFlag(needed)} in total, but only ${asFlag(Math.floor(held))} of the lease can be used. Use ` +
    `${suggestedMs <= MAX_LEASE_MS ? `${flags.leaseMs} ${asFlag(suggestedMs)}, or ` : ''}a shorter ${others}.`
  );
}

function isValid(timings: Partial<Timings>): boolean {
  try {
    return resolveTimings(timings) !== undefined;
  } catch {
    return false;
  }
}
