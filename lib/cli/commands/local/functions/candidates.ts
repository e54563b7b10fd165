/** The candidates of a local election: loads their code, replaces it, and invokes them. */
import type { OutputFile } from 'esbuild';
import { BadWork, loadFailure } from './bad-work.js';
import { writeBundles } from './bundles.js';
import { linkPackages } from './external-packages.js';
import type { ElectionSettings } from './flags.js';
import type { LocalFunction } from './local-function.js';
import type { ElectionLog } from './log.js';
import type { OwnLease } from './own-lease.js';

const TICK = { source: 'aws.scheduler', 'detail-type': 'Scheduled Event', detail: {} };

interface Parts {
  readonly settings: ElectionSettings;
  readonly lease: OwnLease;
  readonly log: ElectionLog;
  /** The folder of the bundles. */
  readonly folder: string;
  readonly functionOf: (id: string) => LocalFunction;
}

export class Candidates {
  readonly #ids: string[];
  readonly #functions: LocalFunction[];
  /** Counts the versions of the code. The load of a version gives up once there is a later one. */
  #version = 0;
  #loading: Promise<unknown> = Promise.resolve();
  #isLoading = true;

  constructor(private readonly parts: Parts) {
    const { election, candidates } = parts.settings;
    this.#ids = [...'abcdefghijklmnopqrstuvwxyz'.slice(0, candidates)].map((letter) => `${election}-${letter}`);
    this.#functions = this.#ids.map(parts.functionOf);
  }

  /** The number of candidates with an invocation in flight. */
  get running(): number {
    return this.#functions.filter(({ isRunning }) => isRunning).length;
  }

  tick(): void {
    this.invoke('tick', 'invokes the candidates', TICK);
  }

  invoke(source: 'tick' | 'event', message: string, event: object): void {
    // A second environment could not listen on the debugger's port.
    if (this.#isLoading || (this.parts.settings.inspect && this.running > 0)) return;
    this.parts.log.step(source, source, message);
    for (const candidate of this.#functions) void candidate.invoke(event);
  }

  /**
   * Kills the candidates' processes, and starts their code anew.
   * @param files a bundle that replaces the written one
   * @throws Failure if the work crashes while it loads
   */
  load(files: readonly OutputFile[] = []): Promise<void> {
    const version = ++this.#version;
    this.#isLoading = true;
    // The kill also ends an earlier load that hangs.
    const ended = Promise.all([...this.#functions.map((one) => one.endEnvironments()), this.#loading]);
    const loading = ended.then(() => this.#start(files, version));
    this.#loading = loading.catch(() => {});
    return loading;
  }

  /** Loads the watcher's result, or shows why it cannot be used. */
  reload(built: readonly OutputFile[] | BadWork): void {
    const { log, settings } = this.parts;
    if (built instanceof BadWork) {
      const outcome = this.#version > 0 ? 'The candidates keep their earlier code.' : 'Waiting for a change.';
      log.step('error', 'watch', [...built.details, built.message, outcome].join('\n'));
      return;
    }
    if (this.#version > 0) log.step('reload', 'watch', `${settings.work} has changed: restarts the candidates`);
    this.load(built).catch((error: Error) => log.step('error', 'watch', error.message));
  }

  async stop(): Promise<void> {
    this.#version += 1;
    await Promise.all([...this.#functions.map((one) => one.stop()), this.#loading]);
    await this.#clearLease().catch(() => {}); // the engine may have ended, and the next start clears it too
  }

  async #start(files: readonly OutputFile[], version: number): Promise<void> {
    const { settings, folder, lease, log } = this.parts;
    const [first] = this.#functions as [LocalFunction];
    const isCurrent = () => version === this.#version;
    if (!isCurrent()) return;
    writeBundles(files);
    linkPackages(settings.work, settings.external ?? [], folder);
    const hasLoaded = await first.warmUp();
    try {
      // Only now, so that a write of the killed processes is no longer in flight.
      await this.#clearLease(hasLoaded ? this.#ids[0] : undefined);
    } finally {
      this.#isLoading = !isCurrent();
    }
    if (!isCurrent()) return;
    if (!hasLoaded) throw loadFailure(settings, log.packageInStack);
    // After a reload, the standbys start at the next tick or event, which keeps the log short.
    if (version > 1) return void first.invoke(TICK);
    const { holder } = (await lease.read()) ?? {};
    if (holder !== undefined) {
      log.step('start', 'timer', `${holder} of an earlier run has a lease, which must expire first`);
    }
    this.tick();
  }

  async #clearLease(successor?: string): Promise<void> {
    const { lease, settings } = this.parts;
    if (settings.watch || settings.inspect) await lease.clear(this.#ids, successor);
  }
}
