/** One candidate process, with a proxy that records its requests, and the events that it reported. */
import { join } from 'node:path';
import { hostMs } from '../lib/local/process/host-clock.js';
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import { BELOW_INIT, signalInside } from '../test/support/container.js';
import { type FaultProxy, type SeenRequest, startProxy } from '../test/support/fault-proxy.js';
import type { Order, Report } from './candidate-program.js';
import { ROOT } from './setup.js';
import type { Settings } from './systems/system.js';

const CONTAINER = ['unshare', ...BELOW_INIT, 'sh', join(ROOT, 'examples/ecs-service/start.sh')];

/** A request as the proxy saw it, in the host's monotonic time. */
export interface Sent extends SeenRequest {
  readonly at: number;
  /** When the table answered, and whether it applied the request. */
  landedAt?: number;
  applied?: boolean;
}

/** The requests on the lease item. Every system reads with `GetItem`. */
export const isWrite = ({ op }: SeenRequest): boolean => op !== 'GetItem';

export class MeasuredCandidate {
  readonly process: SupervisedProcess<Report, Order>;
  readonly sent: Sent[] = [];
  readonly reports: Report[] = [];
  leading = false;
  /** When the process exited, for any reason. */
  endedAt: number | undefined;
  readonly #isInContainer: boolean;

  private constructor(
    program: string,
    settings: Omit<Settings, 'endpoint'>,
    readonly proxy: FaultProxy,
    onReport: (candidate: MeasuredCandidate, report: Report) => void,
  ) {
    const { endpoint } = proxy;
    proxy.on((seen) => this.#note(seen));
    this.#isInContainer = settings.system === 'tenure-container';
    this.process = new SupervisedProcess({
      wrapper: this.#isInContainer ? CONTAINER : [],
      program,
      task: { ...settings, endpoint },
      endpoint,
      // Other libraries print every rejected heartbeat. Only the loss of a term matters here, and that is reported.
      output: process.env.BENCH_STDERR === undefined ? 'ignore' : 'show errors',
      onReport: (report) => {
        this.reports.push(report);
        if (report.is === 'elected' || report.is === 'lost') this.leading = report.is === 'elected';
        onReport(this, report);
      },
      onExit: () => {
        this.endedAt = hostMs();
        this.leading = false;
      },
    });
  }

  static async start(
    program: string,
    settings: Omit<Settings, 'endpoint'>,
    engine: string,
    onReport: (candidate: MeasuredCandidate, report: Report) => void,
  ): Promise<MeasuredCandidate> {
    return new MeasuredCandidate(program, settings, await startProxy({ target: engine }), onReport);
  }

  get isAlive(): boolean {
    return this.process.isAlive;
  }

  /** When its last heartbeat was answered, by its own server or through the proxy. */
  get renewedAt(): number | undefined {
    const reported = this.reports.findLast(({ is }) => is === 'renewed');
    return reported?.at ?? this.sent.findLast((one) => isWrite(one) && one.applied)?.landedAt;
  }

  /** Kills the program. Its container, if it has one, is left to end by itself. */
  async crash(): Promise<void> {
    if (this.#isInContainer) signalInside(this.process.pid, 'program', 'SIGKILL');
    else this.process.kill('SIGKILL');
    await this.process.exited;
  }

  shutDown(): void {
    if (this.#isInContainer) signalInside(this.process.pid, 'init', 'SIGTERM');
    else this.process.kill('SIGTERM');
  }

  /** The proxy outlives a process that ends earlier, because its guardian still needs it. */
  async end(): Promise<void> {
    await this.process.end();
    await this.proxy.stop();
  }

  #note(seen: SeenRequest): undefined {
    const sent: Sent = { ...seen, at: hostMs() };
    this.sent.push(sent);
    // The proxy logs the request in the same event-loop turn, just after it applies its rules.
    queueMicrotask(() => {
      this.proxy.log[seen.n - 1]?.landed.then(
        (statuses) => {
          sent.landedAt = hostMs();
          sent.applied = statuses.includes(200);
        },
        () => {},
      );
    });
    return undefined;
  }
}
