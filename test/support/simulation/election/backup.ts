/** A model of the thread that renews a job's lease: it has its process's clocks, and runs while the event loop is blocked. */
import { type Instant, sleep } from '../../../../lib/base/clock.js';
import type { Backup } from '../../../../lib/candidate/term/term.js';
import type { TermOwnership } from '../../../../lib/lease/store.js';
import type { Timings } from '../../../../lib/lease/timing.js';
import type { CandidateNode } from '../../../../lib/simulation/election/node.js';
import type { Simulation } from '../../../../lib/simulation/election/simulation.js';
import { SimulatedStore } from '../../../../lib/simulation/election/store.js';
import { requireScripts } from './directed.js';

export class SimulatedBackup implements Backup {
  readonly store: SimulatedStore;
  #followedMono: number;
  #renewedAt: Instant | undefined;
  #stopped = false;

  constructor(
    simulation: Simulation,
    private readonly node: CandidateNode,
  ) {
    this.store = new SimulatedStore(simulation, node.machine.copy(), node.link);
    requireScripts(this.store);
    this.#followedMono = node.machine.clock.now().mono;
  }

  follow(sent: Instant): void {
    this.#followedMono = sent.mono;
  }

  renewedAt(): Instant | undefined {
    return this.#renewedAt;
  }

  stop(): void {
    this.#stopped = true;
  }

  /** Sends a heartbeat whenever both threads' latest is overdue, until one is refused. */
  async run(ownership: TermOwnership, { renewMs, requestTimeoutMs }: Timings): Promise<void> {
    const { clock } = this.store.machine;
    while (!this.#stopped && this.node.machine.alive) {
      const sent = clock.now();
      const latest = Math.max(this.#followedMono, this.#renewedAt?.mono ?? 0);
      const waitMs = latest + renewMs + requestTimeoutMs / 2 - sent.mono;
      if (waitMs > 0) {
        await sleep(clock, Math.ceil(waitMs));
        continue;
      }
      const sending = this.store.extend(ownership, Math.round(sent.wall)).catch(() => undefined);
      const reply = await Promise.race([sending, sleep(clock, requestTimeoutMs).then(() => undefined)]);
      if (reply === undefined) await sleep(clock, requestTimeoutMs / 4);
      else if (reply.applied) this.#renewedAt = sent;
      else return;
    }
  }
}
