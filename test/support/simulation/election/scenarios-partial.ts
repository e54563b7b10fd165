/** Directed scenarios of a table that fails a share of the requests. Safety is checked after every event. */

import { NO_FAULT } from '../../required-faults.js';
import { PARTIAL_OUTAGES } from '../partial-faults.js';
import { LEASE_MS, scenario } from './directed.js';

export const PARTIAL = PARTIAL_OUTAGES.map(({ title, share, hitsAll, script }) =>
  scenario(`an election with ${title}`, async (on) => {
    const a = on.candidate('a');
    await on.until('a leads', on.leads(a));
    const candidates = [a, on.candidate('b'), on.candidate('c')];
    const hasLeader = () => candidates.some((one) => on.leads(one)());
    const fail = script();
    for (const { store } of hitsAll ? candidates : [a]) store.script = fail;
    await on.pass(20 * LEASE_MS);
    if (share <= 0.5 && (on.table.record?.term !== 1 || !on.leads(a)()))
      on.checker.violated('L11: a partial outage cost a its term');
    if (!hitsAll) await on.until('L1: a healthy candidate takes over', hasLeader, 2 * LEASE_MS);
    for (const { store } of candidates) store.script = NO_FAULT;
    await on.until('L5: there is a leader after the outage', hasLeader, 2 * LEASE_MS);
  }),
);
