/**
 * Hosts whose work always fails. Every process but the first is one, and each is nearer to the table than that one.
 * After a failure, such a host campaigns again, or its process ends and a supervisor starts another.
 */
import { sleep } from '../../base/clock.js';
import { DEFAULT_STAGGER_MS } from '../../candidate/context.js';
import type { Leadership } from '../../candidate/term/leadership.js';
import { MAX_STAGGER_STEPS } from '../../candidate/watch/takeover-plan.js';
import { resolveTimings } from '../../lease/timing.js';
import type { Log } from '../kernel/event-log.js';
import type { Networked } from '../kernel/network.js';
import type { Checker } from './checker.js';
import { count } from './faults.js';
import type { CandidateNode } from './node.js';
import { observed } from './observed-leadership.js';
import { hasOnly } from './settings.js';

const HEALTHY = 'p0';
const ENDINGS = ['throws', 'throws and closes', 'is killed'] as const;
/** A standby speaks up after two failures. A host that was restarted within its own term may still go before it. */
const EXTRA_FAILURES = 2;
/** Any number of very short terms can pass while a standby sleeps. It must wake to see them, and again to take over. */
const SLEEPS = 2;

export class BrokenHosts {
  readonly #ending: (typeof ENDINGS)[number];
  readonly #failsAfterMs: number;
  readonly #restartsAfterMs: number;
  readonly #healthyDistanceMs: number;
  /** The failures since the healthy host last led. */
  #failures = 0;
  #firstFailureAt = 0;

  /** @param restart starts a new process in place of this one */
  constructor(
    private readonly simulation: Networked & { readonly checker: Checker; readonly log: Log },
    private readonly restart: (node: CandidateNode) => void,
  ) {
    const { random } = simulation.world;
    const { leaseMs } = simulation.settings;
    this.#ending = random.pick(ENDINGS);
    this.#failsAfterMs = random.between(0, 0.6) * leaseMs;
    this.#restartsAfterMs = random.between(0.05, 1) * leaseMs;
    this.#healthyDistanceMs = random.pick([1, leaseMs / 200, leaseMs / 50]);
  }

  /** The latency that this host has in addition, in each direction. */
  distanceMs(id: string): number {
    return id === HEALTHY ? this.#healthyDistanceMs : 0;
  }

  /** Returns undefined if this term's work is healthy. */
  failingWork(node: CandidateNode, leadership: Leadership): Promise<void> | undefined {
    if (node.id !== HEALTHY && !this.simulation.ceased.faults) return this.#fail(node, leadership);
    this.#failures = 0;
    return undefined;
  }

  async #fail(node: CandidateNode, leadership: Leadership): Promise<void> {
    const { checker, table, injected, log, world } = this.simulation;
    const entry = observed(node.machine, leadership, node.leaseMs);
    checker.led(entry, table);
    await sleep(node.machine.clock, this.#failsAfterMs, leadership.signal);
    entry.working = false;
    if (leadership.signal.aborted) return;
    count(injected, 'broken hosts');
    log('fault', () => `broken hosts: the work of ${node.id} fails, and it ${this.#ending}`);
    this.#checkFailures();
    const restart = (): unknown => world.after(this.#restartsAfterMs, () => this.restart(node));
    if (this.#ending === 'throws and closes') world.after(0, () => void node.election.close().then(restart));
    if (this.#ending !== 'is killed') throw new Error('The work has failed.');
    node.guardian.close();
    node.machine.alive = false;
    restart();
    await new Promise(() => {});
  }

  /** Other faults can keep the healthy host from speaking up, and functions do not give way to it. */
  #checkFailures(): void {
    const { settings, checker, world } = this.simulation;
    if (this.#failures === 0) this.#firstFailureAt = world.now;
    this.#failures += 1;
    if (!hasOnly(settings, ['broken hosts']) || settings.functions > 0) return;
    const { leaseMs, renewMs } = settings;
    const sleepMs = resolveTimings({ leaseMs, renewMs }).renewMs + MAX_STAGGER_STEPS * DEFAULT_STAGGER_MS;
    const isEarly = world.now - this.#firstFailureAt <= SLEEPS * sleepMs;
    if (isEarly || this.#failures <= settings.processes + EXTRA_FAILURES) return;
    checker.violated(`L13: broken hosts have failed in ${this.#failures} terms in a row beside a healthy standby`);
  }
}
