/** The tools of the checks of jobs and of CloudWatch. Tests replace the services with stand-ins. */
import { sleep } from '../../../support/until.js';
import type { Cloud } from '../cloud.js';
import type { Environment } from '../environment.js';
import type { Report } from '../report.js';
import { json } from '../signed.js';

const TARGETS = {
  ecs: 'AmazonEC2ContainerServiceV20141113',
  logs: 'Logs_20140328',
  monitoring: 'GraniteServiceVersion20100801',
};
const POLL_MS = 10_000;

export type Call = <T>(service: keyof typeof TARGETS, operation: string, input: object) => Promise<T>;

export interface Checking {
  readonly report: Report;
  readonly call: Call;
  readonly isEmulated: boolean;
}

export const callOf =
  ({ account }: Cloud): Call =>
  (service, operation, input) =>
    json(account, service, `${TARGETS[service]}.${operation}`, input);

export const checkingOf = ({ cloud, report }: Environment): Checking => ({
  report,
  call: callOf(cloud),
  isEmulated: cloud.isEmulated,
});

/**
 * Reads until the result is final or the time is up, and returns the last result. A failed read is repeated too.
 * @throws the last error, if the last read failed
 */
export async function settle<T>(read: () => Promise<T>, isFinal: (result: T) => boolean, limitMs: number): Promise<T> {
  for (const end = performance.now() + limitMs; ; await sleep(POLL_MS)) {
    const isLast = performance.now() >= end;
    try {
      const result = await read();
      if (isLast || isFinal(result)) return result;
    } catch (error) {
      if (isLast) throw error;
    }
  }
}

/** Runs one check. An exception fails that check, and no other. */
export async function attempt(report: Report, what: string, check: () => Promise<unknown>): Promise<void> {
  await check().catch((error: Error) => report.check(what, false, error.message));
}

/** A check of data that CloudWatch makes available with a delay. */
export interface DelayedCheck {
  readonly what: string;
  readonly limitMs: number;
  /** Why the emulator cannot decide it. The requests are still sent there, once. */
  readonly unlessEmulated: string;
  /** Whatever is still wrong. */
  faults(): Promise<string[]>;
}

export function eventually({ report, isEmulated }: Checking, check: DelayedCheck): Promise<void> {
  return attempt(report, check.what, async () => {
    const faults = await settle(check.faults, ({ length }) => length === 0, isEmulated ? 0 : check.limitMs);
    if (isEmulated) report.unchecked(check.what, check.unlessEmulated);
    else report.check(check.what, faults.length === 0, faults.join('; '));
  });
}

/** The physical ids of a stack's resources of one type. */
export async function idsOf(cloud: Cloud, stackName: string, type: string): Promise<string[]> {
  const resources = await cloud.resourcesOf(stackName);
  return resources.flatMap((one) => (one.ResourceType === type && one.PhysicalResourceId) || []);
}
