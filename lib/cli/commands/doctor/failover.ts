/** A real failover between two child processes, on scratch items: no event is published, and no list shows it. */
import { EventEmitter, on } from 'node:events';
import { formatDuration } from '../../../base/durations.js';
import { networkHelperSettings } from '../../../base/helper-process.js';
import { programBeside } from '../../../base/thread.js';
import type { LeaseKeys } from '../../../lease/key.js';
import { runnable } from '../../../local/process/runnable.js';
import { Subprocess } from '../../../local/process/subprocess.js';
import type { Connection } from '../../connection.js';
import { type Check, failed, isDenied, passed, type Result } from './findings.js';
import type { Scratch } from './scratch.js';

/** Each step may take two leases and this much more, which includes the start of a process. */
const MARGIN_MS = 30_000;

export interface CandidateTask {
  /** It holds no secret: real credentials come from the environment. */
  readonly config: Connection['config'];
  readonly tableName: string;
  readonly keys: LeaseKeys;
  readonly id: string;
  readonly leaseMs: number;
}

export type CandidateReport =
  | { readonly event: 'standby' | 'exit' }
  | { readonly event: 'elected'; readonly term: number }
  | { readonly event: 'error'; readonly code: string };

class CandidateProcess {
  /** The code of the last error that it reported. */
  lastError: string | undefined;
  readonly process: Subprocess<CandidateReport>;
  readonly #emitter = new EventEmitter();
  readonly #reports = on(this.#emitter, 'report');

  constructor(private readonly task: CandidateTask) {
    const program = runnable(programBeside(import.meta.url, 'failover-program'));
    this.process = new Subprocess(
      process.execPath,
      [...networkHelperSettings().options, program, JSON.stringify(task)],
      {
        output: 'ignore',
        onMessage: (report) => {
          if (report.event === 'error') this.lastError = report.code;
          else this.#emitter.emit('report', report);
        },
        onExit: () => this.#emitter.emit('report', { event: 'exit' }),
      },
    );
  }

  /** Its next report, other than an error or one that is `ignored`. Undefined if none comes in time. */
  async next(ignored?: CandidateReport['event']): Promise<CandidateReport | undefined> {
    const timer = setTimeout(() => this.#emitter.emit('report', undefined), 2 * this.task.leaseMs + MARGIN_MS);
    for (;;) {
      const [report] = (await this.#reports.next()).value as [CandidateReport | undefined];
      if (report !== undefined && report.event === ignored) continue;
      clearTimeout(timer);
      return report;
    }
  }
}

export const failoverCheck = (scratch: Scratch, config: CandidateTask['config'], leaseMs: number): Check => ({
  id: 'failover',
  table: scratch.tableName,
  async run() {
    const record = await scratch
      .key('failover')
      .catch((error) => (isDenied(error) ? undefined : Promise.reject(error)));
    if (record === undefined) {
      return failed(
        'the role may not write, so no failover was tried',
        'Use the role of a candidate, and name its election.',
      );
    }
    const fence = await scratch.key('failover-fence');
    const keys = { title: 'the failover', pk: record.pk!.S!, sk: record.sk!.S!, fenceSk: fence.sk!.S! };
    const candidates: CandidateProcess[] = [];
    const start = (id: string) => {
      candidates.push(new CandidateProcess({ config, tableName: scratch.tableName, keys, id, leaseMs }));
      return candidates.at(-1)!;
    };
    try {
      return await failOver(start, leaseMs);
    } finally {
      await Promise.all(candidates.map((candidate) => candidate.process.end()));
    }
  },
});

async function failOver(start: (id: string) => CandidateProcess, leaseMs: number): Promise<Result> {
  const stuck = (what: string, { lastError }: CandidateProcess) =>
    failed(`${what}${lastError === undefined ? '' : ` (${lastError})`}`, 'Fix the findings above first.');
  const leader = start('first');
  const first = await leader.next();
  if (first?.event !== 'elected') return stuck('the first candidate was not elected', leader);
  const standby = start('second');
  const ready = await standby.next();
  if (ready?.event === 'elected') return stuck('a second candidate was elected while the first was running', standby);
  if (ready?.event !== 'standby') return stuck('the second candidate did not find the leader', standby);
  const killedAt = performance.now();
  leader.process.kill('SIGKILL');
  const second = await standby.next('standby');
  const tookMs = performance.now() - killedAt;
  if (second?.event !== 'elected') return stuck('the standby did not take over from the killed leader', standby);
  if (second.term <= first.term) return stuck(`term ${second.term} followed term ${first.term}`, standby);
  return passed(
    `the standby led term ${second.term}, ${formatDuration(tookMs)} after the leader was killed, with a lease of ` +
      formatDuration(leaseMs),
  );
}
