/** Hosts that compete for one lease, as candidates of an election or as clients of a mutex. */
import { Election } from 'tenure';
import { Mutex } from 'tenure/recipes';
import { wait } from '../../../../../../lib/base/wait.js';
import { cost, count, duration, violations, type Workload } from '../harness/family.js';
import { drawFaults, scheduleFaults, spanOf, textOf } from '../harness/faults.js';
import { Host, type Start } from '../harness/host.js';
import { type Inputs, listOf, MINUTE_MS, SECOND_MS, seconds } from '../harness/inputs.js';
import { LEASE_TABLE, Tables } from '../harness/tables.js';
import { aborted } from '../harness/work.js';
import { Holdings } from './holdings.js';

interface Contest {
  readonly text: string;
  readonly hosts: number;
  readonly leaseMs: number;
  compete(start: Start, holdings: Holdings): Promise<unknown>;
}

export function leaders(inputs: Inputs): Workload {
  const hosts = inputs.magnitude(1, 6);
  const leaseMs = inputs.pick([3, 10, 10]) * SECOND_MS;
  const succession = inputs.pick([undefined, undefined, 'seniority', 'ring'] as const);
  const cleanUpMs = inputs.magnitude(10, leaseMs / 10);
  return underFaults(inputs, {
    text: `${hosts} candidates, succession ${succession ?? 'none'}, work that stops in ${seconds(cleanUpMs)}`,
    hosts,
    leaseMs,
    async compete(start, holdings) {
      const { client, id, stopping } = start;
      const election = new Election({ name: 'billing', tableName: LEASE_TABLE, client, id, leaseMs, succession });
      election.on('error', () => {});
      const lead = async ({ signal }: { signal: AbortSignal }) => {
        await holdings.hold(start, signal, () => aborted(signal));
        await wait(cleanUpMs);
      };
      await election.run(lead, { signal: stopping });
      await election.close();
    },
  });
}

export function locks(inputs: Inputs): Workload {
  const hosts = inputs.magnitude(2, 5);
  const leaseMs = inputs.pick([3, 10, 10]) * SECOND_MS;
  const holdMs = inputs.magnitude(leaseMs / 5, 3 * leaseMs);
  const pauseMs = inputs.magnitude(10, holdMs);
  return underFaults(inputs, {
    text: `${hosts} clients that hold a mutex for ${seconds(holdMs)} and then pause for ${seconds(pauseMs)}`,
    hosts,
    leaseMs,
    async compete(start, holdings) {
      const { client, id, stopping } = start;
      const mutex = new Mutex({ name: 'ledger', tableName: LEASE_TABLE, client, id, leaseMs, onError: () => {} });
      while (!stopping.aborted) {
        const lease = await mutex.acquire({ signal: stopping });
        await holdings.hold(start, lease.signal, () => wait(holdMs, lease.signal));
        await lease.release();
        await wait(pauseMs, stopping);
      }
    },
  });
}

function underFaults(inputs: Inputs, { text, hosts: size, leaseMs, compete }: Contest): Workload {
  const faults = drawFaults(inputs, inputs.integer(1, 2), { leaseMs });
  const endMs = leaseMs + spanOf(faults) + 4 * leaseMs;
  return {
    text: `${text}; a lease of ${seconds(leaseMs)}; ${textOf(faults)}`,
    async run(world) {
      const tables = new Tables(world);
      const holdings = new Holdings(world);
      const program = (start: Start) => compete(start, holdings);
      const hosts = listOf(size, (n) => new Host(`host-${n}`, world, tables, program, (one) => holdings.died(one)));
      for (const host of hosts) host.start();
      scheduleFaults(world, hosts, faults, leaseMs);
      await world.runUntil(endMs);
      const { vacantMs, longestVacancyMs, failoverMs, overlaps, interruptions } = holdings.summary();
      return {
        'time without a holder in s': duration(vacantMs, leaseMs),
        'longest time without a holder in s': duration(longestVacancyMs, leaseMs / 2),
        'mean time from the death of a holder to the next in s':
          failoverMs === undefined ? undefined : duration(failoverMs, leaseMs / 10),
        'holdings that were interrupted': count(interruptions),
        'holdings that began beside another': violations(overlaps),
        'requests a minute': cost(tables.requests / (endMs / MINUTE_MS)),
      };
    },
  };
}
