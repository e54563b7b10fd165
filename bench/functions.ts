/**
 * Measures the failover after a function's crash, with and without the guardian, and with a tracer. The shipped
 * heartbeater, watchdog and publisher run on Lambda's own runtime, with the construct's default timings.
 *
 * A crash is an uncaught exception, timed until the next leader's work starts. There are three candidates. The rows
 * with and without the guardian are measured at the same time, and the crashes are spread evenly between two
 * heartbeats. Sentry is preloaded, and sends its report to a server on loopback before it ends the process.
 *
 * - Timers, stream records and events are delivered as soon as they are due, and the functions have the machine's CPUs.
 *   On AWS each delivery takes time, and a function of 256 MB has about a seventh of a CPU.
 * - Only the environment that has crashed starts cold.
 */
import { resolveTimings } from '../lib/lease/timing.js';
import { startEngine } from '../lib/local/engine/engine.js';
import type { Assembly } from '../test/support/account/template.js';
import { Deployment } from '../test/support/lambda-runtime/deployment.js';
import { faultyElection, planFault, workLinesOf } from '../test/support/lambda-runtime/faulty-election.js';
import { installRuntime, missingRuntime } from '../test/support/lambda-runtime/install.js';
import { installTracers, type Tracer, trace } from '../test/support/lambda-runtime/tracers.js';
import { until } from '../test/support/until.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';
import { FASTEST_ENGINE } from './setup.js';

const { leaseMs, renewMs } = resolveTimings({});
/** The guardian leaves a term of under 10 s to expire. */
const GUARDED_TERM_MS = 10_500;

export async function functions({ quick, engine: name = FASTEST_ENGINE }: Options): Promise<Parts['functions']> {
  const missing = missingRuntime();
  if (missing !== undefined) throw new Error(`Lambda's runtime cannot run here: ${missing}`);
  const [runtime] = await Promise.all([installRuntime(), installTracers()]);
  const count = quick ? 2 : 12;
  const unguardedStack = faultyElection({ candidates: 3, guardian: false });
  const guardedStack = faultyElection({ candidates: 3, guardian: true });
  const engine = await startEngine({ engine: name });

  /** Each term crashes once it is `leastMs` old, and the crashes are spread evenly between two heartbeats. */
  async function crashes(assembly: Assembly, leastMs: number, tracer?: Tracer): Promise<number[]> {
    await using deployment = await Deployment.open(runtime, assembly, engine.endpoint);
    using _collector = tracer && (await trace(deployment, tracer));
    const afterMs = Array.from({ length: count }, (_, index) => leastMs + (renewMs * (index + 0.5)) / count);
    planFault(deployment, 'exception', afterMs);
    deployment.startTicks();
    const times: number[] = [];
    for (let term = 1; term <= count; term += 1) {
      const lineOf = (work: 'fails' | 'starts', of: number) =>
        workLinesOf(deployment, work).find((one) => one.term === of);
      const next = await until(`the work of term ${term + 1}`, () => lineOf('starts', term + 1), { everyMs: 1_000 });
      const crash = lineOf('fails', term);
      if (crash === undefined) throw new Error(`Term ${term} ended before its crash. Is the machine busy?`);
      times.push(next.at - crash.at);
    }
    return times;
  }

  try {
    const [plain, guarded] = await Promise.all([
      crashes(unguardedStack, renewMs),
      crashes(guardedStack, GUARDED_TERM_MS),
    ]);
    // A tracer's cold starts take enough CPU to disturb the other rows.
    const traced = await crashes(guardedStack, GUARDED_TERM_MS, 'Sentry');
    return { leaseMs, plain, guarded, traced };
  } finally {
    await engine.stop();
  }
}
