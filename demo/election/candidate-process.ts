/** The parent's handle on one candidate: its process, and the state that it has reported. */
import { join } from 'node:path';
import { packageRoot } from '../../lib/base/package-root.js';
import type { CandidateState } from '../../lib/candidate/events.js';
import type { LostReason } from '../../lib/lease/outcome.js';
import { hostMs } from '../../lib/local/process/host-clock.js';
import { SupervisedProcess } from '../../lib/local/process/supervised-process.js';
import { canProxy, openTcpProxy, type TcpProxy } from '../../lib/local/process/tcp-proxy.js';
import { activityOf, type ProcessListeners } from '../process-handle.js';
import type { CandidateCommand, CandidateProgramSettings, CandidateReport, FencedBy } from './candidate-messages.js';

const PROGRAM = join(packageRoot(), 'demo', 'election', 'candidate-program.ts');

export interface RejectedWrite {
  readonly by: FencedBy;
  readonly term: number;
  readonly found?: number;
}

export class CandidateProcess {
  readonly id: string;
  readonly priority: number;
  readonly process: SupervisedProcess<CandidateReport, CandidateCommand>;
  state: CandidateState | 'starting' = 'starting';
  /** Its current or most recent term. */
  term = 0;
  lost: { term: number; reason: LostReason } | undefined;
  /** The election's requests, excluding the journal's writes. */
  requests = { reads: 0, writes: 0 };
  heartbeats = 0;
  heartbeat: { term: number; beat: number; sentAt: number } | undefined;
  /** The end of its lease according to its last report, on the host's clock. */
  leaseEndsAt = 0;
  /** The pid of its guardian, if it has one. */
  guardian: number | undefined;
  /** The term of its prepared writes, or 0 if it has none. */
  prepared = 0;
  accepted: Record<FencedBy, number> = { stamp: 0, check: 0 };
  /** The term of its last accepted stamped write. */
  lastWriteTerm = 0;
  readonly refusals: RejectedWrite[] = [];
  /** The terms of late writes that were accepted. */
  readonly lateAccepted: number[] = [];
  #proxy: TcpProxy | undefined;

  constructor(
    settings: CandidateProgramSettings,
    endpoint: string,
    { onReport, onExit, onError }: ProcessListeners<CandidateReport>,
  ) {
    this.id = settings.id;
    this.priority = settings.priority;
    this.process = new SupervisedProcess({
      program: PROGRAM,
      task: settings,
      endpoint,
      onReport: (report) => {
        this.#onReport(report);
        onReport(report);
      },
      onExit: () => {
        if (settings.guardian !== true) this.close(); // A guardian still needs the proxy after the exit.
        onExit();
      },
      onError,
    });
    this.#connect(endpoint).catch(onError);
  }

  get pid(): number {
    return this.process.pid;
  }

  get isAlive(): boolean {
    return this.process.isAlive;
  }

  get isPaused(): boolean {
    return this.process.isPaused;
  }

  get isLeading(): boolean {
    return this.isAlive && !this.isPaused && this.state === 'leading';
  }

  /** Whether it is partitioned from the engine. */
  get isCutOff(): boolean {
    return this.isAlive && this.#proxy?.isCut === true;
  }

  /** Its state in a word, ignoring any partition. */
  get activity(): string {
    return activityOf(this.process, this.state);
  }

  /** Its state in a word, for display. */
  get status(): string {
    return this.isCutOff && !this.isPaused ? 'partitioned' : this.activity;
  }

  cutOff(): void {
    this.#proxy?.cut();
  }

  rejoin(): void {
    this.#proxy?.restore();
  }

  /** Closes its proxy. */
  close(): void {
    this.#proxy?.close();
  }

  /** Opens the candidate's proxy, and sends it the address. The candidate waits for that before it starts. */
  async #connect(endpoint: string): Promise<void> {
    if (canProxy(endpoint)) this.#proxy = await openTcpProxy(endpoint);
    if (!this.isAlive) this.#proxy?.close();
    this.process.send({ endpoint: this.#proxy?.endpoint ?? endpoint });
  }

  #onReport(report: CandidateReport): void {
    switch (report.is) {
      case 'state':
        this.state = report.state;
        break;
      case 'elected':
        this.term = report.term;
        break;
      case 'lost':
        this.lost = report;
        this.leaseEndsAt = Math.min(this.leaseEndsAt, hostMs());
        break;
      case 'heartbeat':
        this.heartbeats += 1;
        this.heartbeat = report;
        break;
      case 'claim':
        this.leaseEndsAt = report.after + report.remainingMs;
        break;
      case 'requests':
        this.requests = { reads: report.reads, writes: report.writes };
        break;
      case 'guarded':
        this.guardian = report.by;
        break;
      case 'prepared':
        this.prepared = report.term;
        break;
      case 'accepted':
        this.accepted[report.by] += 1;
        if (report.by === 'stamp') this.lastWriteTerm = report.term;
        if (report.seq === undefined) this.lateAccepted.push(report.term);
        break;
      case 'refused':
        this.refusals.push(report);
        break;
    }
  }
}
