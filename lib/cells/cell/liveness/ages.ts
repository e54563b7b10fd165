/**
 * Hands a gateway's measurements on through the log, so that timers run on although no gateway lives as long as they do, and a
 * new gateway knows the failures that have restarted them.
 */
import type { CellContext } from '../context.js';
import type { Ages } from '../state/batch.js';
import type { ReplicatedState } from '../state/replicated-state.js';
import type { Disruptions } from './disruptions.js';
import type { FailureDetector } from './liveness.js';

/** Each heartbeat has the ages, and a busy gateway writes them hardly more often. */
const WRITES_PER_LEASE = 4;
/** Of more orphans, a heartbeat has a random part, so that it stays small. */
const MAX_ORPHANS = 50;

const whole = (ms: number): number | undefined => (Number.isFinite(ms) ? Math.floor(ms) : undefined);

export class AgeRecords {
  #writtenAt = Number.NEGATIVE_INFINITY;
  #inheritsUntil = Number.NEGATIVE_INFINITY;

  constructor(
    private readonly context: Pick<CellContext, 'clock' | 'random' | 'timings'>,
    private readonly replicated: Pick<ReplicatedState, 'sessions' | 'ages'>,
    private readonly disruptions: Disruptions,
    private readonly detector: FailureDetector,
  ) {}

  onLoaded(): void {
    this.#inheritsUntil = this.context.clock.now().mono + this.context.timings.leaseMs;
    this.disruptions.inherit(this.replicated.ages);
  }

  /**
   * The ages at the load may lack the very last failure, so a gateway takes later ones too. It does so only for a lease: they
   * arrive late, and gateways that kept copying them from each other would make a failure ever more recent.
   */
  onAges(ages: Ages): void {
    if (this.context.clock.now().mono < this.#inheritsUntil) this.disruptions.inherit(ages);
  }

  /**
   * The ages for the next batch, if any are due.
   * @param isLast whether the gateway is leaving
   */
  take(isLast: boolean): Ages | undefined {
    const { clock, timings } = this.context;
    const now = clock.now().mono;
    if (!isLast && now - this.#writtenAt < timings.leaseMs / WRITES_PER_LEASE) return undefined;
    this.#writtenAt = now;
    const { crash, interruption } = this.disruptions.ages;
    const ages = { crashMs: whole(crash), interruptionMs: whole(interruption), orphans: this.#orphans() };
    return Object.values(ages).some((age) => age !== undefined) ? ages : undefined;
  }

  #orphans(): Ages['orphans'] {
    const all = this.detector.orphanAges(this.replicated.sessions);
    if (all.length <= MAX_ORPHANS) return all.length === 0 ? undefined : all;
    const from = Math.floor(this.context.random.unit() * Math.ceil(all.length / MAX_ORPHANS)) * MAX_ORPHANS;
    return all.slice(from, from + MAX_ORPHANS);
  }
}
