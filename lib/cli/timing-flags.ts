/** Timings that were given on a command line. What cannot be is refused in the words of that command line, with timings that can. */
import { isTenureError } from '../base/errors.js';
import { MAX_LEASE_MS, resolveTimings, type Timings } from '../lease/timing.js';
import { usage } from './failure.js';
import { asFlag } from './option-values.js';

/** Suggested leases are multiples of this. */
const STEP_MS = 500;

/** The flags of a command, by the option that each sets. */
type TimingFlags = Readonly<Partial<Record<keyof Timings, string>>>;

/**
 * @param timingsFor what the command line asks for, if the lease were this one: other timings may be a part of it
 * @param flags what each timing is called there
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

/** A leader must be able to lose one heartbeat and still end in time: what that takes, and a lease that has it. */
function tooShort(
  leaseMs: number,
  timingsFor: (leaseMs: number) => Partial<Timings>,
  flags: TimingFlags,
  { needed, held }: { needed: number; held: number },
  { renewMs, requestTimeoutMs, stepDownMs }: Timings,
): string {
  const end = flags.stepDownMs === undefined ? 'the end of the work' : `the end of the command (${flags.stepDownMs})`;
  let enough = Math.ceil(needed / STEP_MS) * STEP_MS;
  while (enough <= MAX_LEASE_MS && !isPossible(timingsFor(enough))) enough += STEP_MS;
  const others = [flags.renewMs, flags.stepDownMs].filter((flag) => flag !== undefined).join(' or ');
  return (
    `A leader with ${flags.leaseMs} ${asFlag(leaseMs)} could not survive one lost heartbeat. Two heartbeats (${flags.renewMs} ` +
    `${asFlag(renewMs)}) take ${asFlag(2 * renewMs)}, an answer ${asFlag(requestTimeoutMs)}, and ${end} ${asFlag(stepDownMs)}: ` +
    `${asFlag(needed)} together, and ${asFlag(Math.floor(held))} of the lease can be used. Use ` +
    `${enough <= MAX_LEASE_MS ? `${flags.leaseMs} ${asFlag(enough)}, or ` : ''}a shorter ${others}.`
  );
}

function isPossible(timings: Partial<Timings>): boolean {
  try {
    return resolveTimings(timings) !== undefined;
  } catch {
    return false;
  }
}
