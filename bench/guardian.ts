/**
 * Measures the failover after a crash with `guardian` and `wake`, at a long lease to show that the lease does not matter.
 * The election has three processes, and each crash happens at a random moment.
 */
import { execFileSync, spawn } from 'node:child_process';
import { setTimeout as sleep } from 'node:timers/promises';
import { createTable } from '../lib/dynamo/table.js';
import { GUARDIAN_PROGRAM } from '../lib/election/guardian/guardian-program.generated.js';
import { engineClient, startEngine } from '../lib/local/engine/engine.js';
import { hostMs } from '../lib/local/process/host-clock.js';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import type { GuardedReport, GuardedTask } from './guarded-candidate.js';
import type { Options } from './options.js';
import type { Parts } from './results.js';
import { bundle, megabytesOf } from './setup.js';
import { between, spread } from './statistics.js';

const LEASE_MS = 60_000;
const TABLE = 'guardian';
const LIMIT_MS = 90_000;

type Guarded = Parts['guardian'];

interface Member {
  readonly id: string;
  readonly process: SupervisedProcess<GuardedReport, never>;
  readonly reports: GuardedReport[];
}

/** Three candidates of one election. */
class Trio {
  #members: Member[] = [];
  #started = 0;

  constructor(
    private readonly program: string,
    private readonly endpoint: string,
    private readonly leaseMs: number,
  ) {
    while (this.#members.length < 3) this.#start();
  }

  /** From the SIGKILL of the leader's process to the next leader. */
  async crash(): Promise<number> {
    const { leader, term } = await this.#settled();
    const at = hostMs();
    void leader.process.end();
    this.#members = this.#members.filter((member) => member !== leader);
    const next = await this.#elected(term + 1);
    this.#start();
    return next.at - at;
  }

  async end(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.process.end()));
  }

  #start(): void {
    const id = `c${this.#started++}`;
    const { program, endpoint, leaseMs } = this;
    const reports: GuardedReport[] = [];
    const task: GuardedTask = { name: `lease-${leaseMs}`, tableName: TABLE, id, leaseMs };
    const options = {
      program,
      task,
      endpoint,
      output: 'show errors',
      onReport: (one: GuardedReport) => reports.push(one),
    };
    this.#members.push({ id, reports, process: new SupervisedProcess(options as never) });
  }

  /** Waits for a leader that has both standbys on its roster, and then for a random time. */
  async #settled(): Promise<{ leader: Member; term: number }> {
    const { id, term } = await this.#elected(1);
    const leader = this.#members.find((member) => member.id === id)!;
    const knows = () => {
      const line = leader.reports.findLast((report) => report.is === 'roster')?.line ?? [];
      return this.#members.every((member) => line.includes(member.id));
    };
    await until(`the leader with a lease of ${this.leaseMs} ms to see both standbys`, knows);
    await sleep(between(300, 1_300));
    return { leader, term };
  }

  /** Waits for a leader of this term or a later one. */
  #elected(minTerm: number): Promise<{ id: string; term: number; at: number }> {
    return until(`a leader of term ${minTerm} or later`, () => {
      const all = this.#members.flatMap(({ id, reports }) =>
        reports.flatMap((report) => (report.is === 'elected' ? [{ id, term: report.term, at: report.at }] : [])),
      );
      const latest = all.sort((a, b) => b.term - a.term)[0];
      return latest !== undefined && latest.term >= minTerm ? latest : undefined;
    });
  }
}

export async function guardian({ quick }: Options): Promise<Guarded> {
  const program = await bundle('guarded-candidate');
  // The fastest engine leaves the CPU to the processes being measured.
  const engine = await startEngine({ engine: 'dynoxide', onProgress: console.log });
  try {
    await createTable({ client: engineClient(engine.endpoint), tableName: TABLE, stream: false });
    const process = await costOfProcess();
    const trio = new Trio(program, engine.endpoint, LEASE_MS);
    const crashes: number[] = [];
    try {
      while (crashes.length < (quick ? 3 : 20)) crashes.push(await trio.crash());
    } finally {
      await trio.end();
    }
    return { leaseMs: LEASE_MS, crashes, process };
  } finally {
    await engine.stop();
  }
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

async function until<T>(what: string, probe: () => T | undefined | false): Promise<NonNullable<T>> {
  for (const end = hostMs() + LIMIT_MS; hostMs() < end; await sleep(10)) {
    const found = probe();
    if (found) return found as NonNullable<T>;
  }
  throw new Error(`Timed out after ${LIMIT_MS} ms waiting for ${what}.`);
}
