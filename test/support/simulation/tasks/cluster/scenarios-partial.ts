/** Scenarios of a table that fails a share of the requests. */

import { NO_FAULT } from '../../../required-faults.js';
import { PARTIAL_OUTAGES } from '../../partial-faults.js';
import { agreed, cluster, must, scenario } from './directed.js';
import { LEASE_MS } from './table.js';

export const PARTIAL_SCENARIOS = PARTIAL_OUTAGES.map(({ title, fault, share, hitsAll, script }) =>
  scenario(`a cluster with ${title}`, async () => {
    const [sim, ...members] = await cluster(6);
    // The first is the registrar. Its successor has to search the log while its own requests fail.
    const dead = hitsAll ? members.shift()! : members.pop()!;
    const living = members.map(({ id }) => id);
    // A process that alone fails nine requests in ten is as good as cut off, and is rightly expired.
    const listed = share > 0.5 && !hitsAll ? living.slice(1) : living;
    const watch = async (leases: number) => {
      for (let ms = 0; ms < leases * LEASE_MS; ms += 250) {
        await sim.pass(250);
        const ids = sim.memberIds();
        must(
          'L12: the live members stay listed',
          listed.every((id) => ids.includes(id)),
        );
      }
    };
    const fail = script();
    for (const member of hitsAll ? members : members.slice(0, 1)) member.script = fail;
    sim.kill(dead);
    await watch(10);
    // Reads that time out make that search last longer than a registrar may take for a round.
    const canExpire = !hitsAll || share <= (fault === 'slow answers' ? 0.1 : 0.5);
    if (canExpire) must('the dead member is expired meanwhile', !sim.memberIds().includes(dead.id));
    for (const member of members) member.script = NO_FAULT;
    await watch(4);
    must('the dead member is expired afterwards', !sim.memberIds().includes(dead.id));
    await agreed(sim, ...living);
  }),
);
