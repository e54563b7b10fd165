/** Measures the failover after a crash with `guardian` and `wake`, at a long lease to show that the lease does not matter. */
import { execFileSync, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { GUARDIAN_PROGRAM } from '../lib/election/guardian/guardian-program.generated.js';
import { hostMs } from '../lib/local/process/host-clock.js';
import { guardedCrashes } from './compare.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';
import { megabytesOf } from './setup.js';
import { spread } from './statistics.js';

const LEASE_MS = 60_000;

type Guarded = Parts['guardian'];

export async function guardian(options: Options): Promise<Guarded> {
  const process = await costOfProcess();
  return { leaseMs: LEASE_MS, crashes: await guardedCrashes(options, LEASE_MS), process };
}

/** Compares the guardian's start-up time and private memory with those of a bare Node process. */
async function costOfProcess(): Promise<Guarded['process']> {
  const of = async (code: string) => {
    const child = spawn(process.execPath, ['-e', code, `${process.pid}`], { stdio: ['pipe', 'ignore', 'inherit'] });
    await sleep(1_500);
    const megabytes = megabytesOf(child.pid!);
    child.kill('SIGKILL');
    return megabytes;
  };
  const startOf = (code: string) => {
    const began = hostMs();
    execFileSync(process.execPath, ['-e', `${code}\nprocess.exit()`, `${process.pid}`], { stdio: 'ignore' });
    return hostMs() - began;
  };
  // They take turns, so that a change in the machine's speed affects both.
  const starts = Array.from({ length: 20 }, () => ({ bareMs: startOf(''), guardianMs: startOf(GUARDIAN_PROGRAM) }));
  const bare = 'process.stdin.resume()';
  return {
    bareMb: await of(bare),
    guardianMb: await of(GUARDIAN_PROGRAM),
    bareStartMs: spread(starts.map(({ bareMs }) => bareMs))!.p50,
    guardianStartMs: spread(starts.map(({ guardianMs }) => guardianMs))!.p50,
  };
}
