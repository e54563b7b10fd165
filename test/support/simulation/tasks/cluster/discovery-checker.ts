/** Calls `discoverAll()` in every process. Its results must converge (L8), and a member that has left must not return. */
import { isDeepStrictEqual } from 'node:util';
import { sleep } from '../../../../../lib/base/clock.js';
import type { Member } from '../../../../../lib/tasks/cluster/member.js';
import type { ClusterSimulation, Process } from './simulation.js';

const CALL_EVERY_MS = 500;

export class DiscoveryChecker {
  /** The incarnations in each process's latest result. */
  readonly #latest = new Map<Process, readonly string[]>();

  /** Covers the processes that are started from now on. */
  constructor(private readonly sim: ClusterSimulation) {
    sim.started = (process) => void this.#follow(process);
  }

  /** Whether every live process has found exactly the members that are up. */
  hasConverged(): boolean {
    const { table, processes } = this.sim;
    const up = table.entries().flatMap(({ member }) => (member?.status === 'up' ? member.incarnation : []));
    up.sort();
    return processes.every((process) => !process.machine.alive || isDeepStrictEqual(this.#latest.get(process), up));
  }

  /**
   * A result also omits a member that is silent, is not up, or is not known yet, and a read that is in flight may rightly
   * bring that one back. So a leave counts as applied only once none of those can explain the omission.
   */
  async #follow(process: Process): Promise<void> {
    const { table } = this.sim;
    const { cluster, machine, heard } = process;
    const oldestReadAt = this.#trackReads(process);
    const returned = new Map<string, Member>();
    const heardLeaveAt = new Map<string, number>();
    const applied = new Set<string>();
    for (;;) {
      const woken = cluster.context.wakeUps.next;
      for (const { what, member, gap } of heard)
        if (what === 'left' && !gap) heardLeaveAt.getOrInsert(member.incarnation, this.sim.world.now);
      const targets = await cluster.discoverAll().catch(() => []);
      const found = targets.map(({ member }) => member.incarnation).sort();
      this.#latest.set(process, found);
      for (const { member } of targets) {
        returned.set(member.incarnation, member);
        if (applied.has(member.incarnation))
          table.violated('L8', `${process.id} discovered ${member.id} again after it had applied its leave`);
      }
      const ended = [...returned.values()].flatMap(({ id, incarnation }) =>
        table.everDown.has(id) ? [] : [[incarnation, table.endedAt.get(incarnation)] as const],
      );
      for (const [incarnation, at] of [...heardLeaveAt, ...ended])
        if (at !== undefined && at < oldestReadAt() && !found.includes(incarnation)) applied.add(incarnation);
      await sleep(machine.clock, CALL_EVERY_MS, woken);
    }
  }

  /** Returns a function that says when the oldest read that is still in flight was sent. */
  #trackReads({ cluster }: Process): () => number {
    const { store, log } = cluster.context;
    const inFlight = new Set<{ readonly sentAt: number }>();
    const tracked =
      <A extends unknown[], R>(read: (...args: A) => Promise<R>) =>
      (...args: A) => {
        const request = { sentAt: this.sim.world.now };
        inFlight.add(request);
        // A later event, so that the caller has used the response.
        return read(...args).finally(() => this.sim.world.afterInertly(0, () => inFlight.delete(request)));
      };
    store.list = tracked(store.list);
    log.read = tracked(log.read);
    return () => inFlight.values().next().value?.sentAt ?? Number.POSITIVE_INFINITY;
  }
}
