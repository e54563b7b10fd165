/**
 * Scenarios of a cell: runs with random faults, and runs in which one fault is injected at a chosen moment. Each
 * returns the violation that it finds. Every mutant must fail one of them (`npm run mutants`).
 */

import { triggerAt } from '../../../required-faults.js';
import type { Scenario } from '../../election/directed.js';
import { must, runFirstSeeds, scenario } from '../../tasks/cluster/scenarios.js';
import { chaos, chaosWithNotifications } from './chaos.js';
import { answer, SECRET, served, session, TTL_MS, write, writeOn } from './directed.js';
import type { Gateway } from './gateway.js';
import { lastingFailureScenarios } from './lasting-failures.js';
import { LOST_TABLE_SCENARIOS } from './lost-table/scenarios.js';
import { partialOutageScenarios } from './partial-outage.js';
import { SESSIONS } from './partial-sessions.js';
import { DAMAGE_SCENARIOS } from './scenarios-damage.js';
import { DEPLOYMENT_SCENARIOS } from './scenarios-deployments.js';
import { FORWARDING_SCENARIOS } from './scenarios-forwarding.js';
import { MAINTENANCE_SCENARIOS } from './scenarios-maintenance.js';
import { RELAY_SCENARIOS } from './scenarios-relay.js';
import { SESSION_SCENARIOS } from './scenarios-sessions.js';
import { SNAPSHOT_SCENARIOS } from './scenarios-snapshots.js';
import { TABLE_SCENARIOS } from './scenarios-tables.js';
import { TREE_SCENARIOS } from './scenarios-tree.js';
import { CellSimulation, LEASE_MS } from './simulation.js';
import { SLOT_BYTES } from './stores.js';

const SCENARIOS = [
  scenario('cells under faults of all kinds', () => runFirstSeeds('cell', 150, chaos)),

  scenario('C17: lost, late, duplicated or wrong notifications change nothing', () =>
    runFirstSeeds('cell-with-pokes', 15, chaosWithNotifications),
  ),

  scenario('a partitioned gateway serves nothing older than a lease, even with the slowest clock', async () => {
    const on = new CellSimulation(1);
    let way: 'open' | 'ends with the next write' | 'cut' = 'open';
    const cut = await served(
      on,
      (what) => {
        if (way === 'cut') return 'hangs';
        // A poll that is still in flight could show it the other gateway's first write.
        if (what === 'follow') return { landsAfterMs: 1, answers: true };
        if (way === 'open' || what !== 'put') return undefined;
        way = 'cut';
        // The write lands at once and its response is slow, while the other gateway keeps writing.
        on.world.after(2, () => writeOn(on, other, 'other'));
        return { landsAfterMs: 1, answers: true, answersAfterMs: 600 };
      },
      0.9901,
    );
    const other = await served(on, () => ({ landsAfterMs: 1, answers: true }));
    await on.pass(LEASE_MS / 6); // so that their heartbeats do not collide
    const id = await session(on, cut);
    way = 'ends with the next write';
    await on.until('it is cut off', () => way === 'cut');
    const since = on.world.now;
    while (cut.cell!.isServing && on.world.now - since < 2 * LEASE_MS) {
      on.checker.checkRead(id, cut.cell!.index);
      await on.pass(1);
    }
    const servedMs = on.world.now - since;
    must(
      `it serves for nearly a lease, and no longer: ${servedMs} ms`,
      servedMs > 0.9 * LEASE_MS && servedMs < LEASE_MS,
    );
  }),

  scenario('a sync starts a new read, even if one is in flight', async () => {
    const on = new CellSimulation(1);
    const slow = { landsAfterMs: 1, answers: true, answersAfterMs: 200 };
    const reader = await served(on, (what) => (what === 'follow' ? 'hangs' : what === 'read on' ? slow : undefined));
    const writer = await served(on);
    let synced = 0;
    const sync = () =>
      reader.cell!.sync(() => {
        synced += 1;
      });
    sync();
    await on.until('the first sync completes', () => synced === 1);
    sync();
    await on.pass(10);
    const written = await answer(on, write(writer.cell!, 'new.1'));
    sync();
    await on.until('both syncs complete', () => synced === 3);
    must('the sync includes the acknowledged write', written.ok && reader.cell!.index >= written.index);
  }),

  scenario('idle gateways are not evicted', async () => {
    const on = new CellSimulation(1);
    const gateways = [await served(on), await served(on)];
    const places = [...on.checker.replicated.gateways.keys()];
    await on.pass(20 * LEASE_MS);
    must(
      'they serve',
      gateways.every(({ cell }) => cell!.isServing),
    );
    must('under the same ids', places.join() === [...on.checker.replicated.gateways.keys()].join());
  }),

  scenario('commands submitted while a write is in doubt complete, and none is applied twice', async () => {
    const on = new CellSimulation(1);
    let lost = 0;
    const script = (what: string) => {
      if (what !== 'put' || lost === 0) return undefined;
      lost -= 1;
      return { landsAfterMs: 5, answers: false, breaksAfterMs: 50 };
    };
    const { cell } = await served(on, script);
    for (let n = 0; n < 10; n += 1) {
      lost = 1;
      const first = answer(on, write(cell!, `first.${n}`), LEASE_MS);
      on.world.after(20, () => write(cell!, `second.${n}`)(() => {}));
      must('the first is answered', (await first).ok);
      await on.until('the second is there', () => cell!.state.pages.get('a')!.length === 2 * (n + 1), LEASE_MS);
    }
  }),

  scenario('a write whose request is lost is sent again before it is acknowledged', async () => {
    // A hedge overtakes the request that hangs, and the appender repeats the one that fails.
    for (const fault of ['hangs', { answers: false, breaksAfterMs: 1 }] as const) {
      const on = new CellSimulation(1);
      let lost = 0;
      const gateway = await served(on, (what) => (what === 'put' && lost-- > 0 ? fault : undefined));
      lost = 1;
      await session(on, gateway);
      must('C3: the acknowledged session is in the log', on.checker.replicated.sessions.size === 1);
    }
  }),

  // Gateways of earlier releases could write a batch again after it had been accepted.
  scenario('a batch that is in the log twice is applied once', async () => {
    const on = new CellSimulation(1);
    const { cell } = await served(on);
    await answer(on, write(cell!, 'once.1'));
    const { slot, digest } = on.checker.replicated;
    const { by, body } = on.table.log.at(slot)!;
    must('it is in the last slot', JSON.stringify(body).includes('once.1'));
    on.table.append({ slot: slot + 1, by, body: { ...(body as object), digest } });
    await on.pass(LEASE_MS);
    must('it is there once', cell!.state.pages.get('a')!.length === 1);
  }),

  scenario('a fragment that is resent after a lost response is applied once', async () => {
    const on = new CellSimulation(1);
    const other = await served(on, () => ({ landsAfterMs: 1, answers: true }));
    let tries = 0;
    let isOn = false;
    const behind = await served(on, (what) => {
      if (!isOn) return undefined;
      if (what === 'follow') return 'hangs'; // it learns of the log only from its own writes
      if (what !== 'put') return undefined;
      tries += 1;
      if (tries === 4) return { landsAfterMs: 1, answers: false, breaksAfterMs: 50 };
      if (tries < 4) on.world.after(0, () => write(other.cell!, `other.${tries}`)(() => {}));
      return { landsAfterMs: 20, answers: true };
    });
    isOn = true;
    // After three lost writes it reads before each write, and finds the fragment that it is about to resend.
    must('it is answered', (await answer(on, write(behind.cell!, `long.${'1'.repeat(2 * SLOT_BYTES)}`))).ok);
    const lines = behind.cell!.state.pages.get('a')!;
    must(`each line is there once, but there are ${lines.length}`, lines.length === 4);
  }),

  scenario('a gateway that is closed while loading its state exits', async () => {
    // It is closed during each of the first requests of the load, which include the last.
    for (let closesAt = 1; closesAt <= 12; closesAt += 1) {
      const on = new CellSimulation(1, {}, 16);
      let requests = Number.NEGATIVE_INFINITY;
      const isDue = (what: string): boolean => {
        if (what === 'load' && requests < 0) requests = 0;
        requests += 1;
        return requests === closesAt;
      };
      const late: Gateway = await served(
        on,
        triggerAt(isDue, () => late.close()),
      );
      const other = await served(on);
      late.link.sends = false;
      const writer = writeOn(on, other, 'other');
      await on.until('the ring has wrapped', () => writer.lines > 50);
      late.link.sends = true;
      await on.until('it is closed', () => requests >= closesAt);
      await on.until('it has ended', () => !late.machine.alive, 2 * LEASE_MS);
    }
  }),

  scenario('a gateway joins after another has left', async () => {
    const on = new CellSimulation(1);
    const first = await served(on);
    first.close();
    await on.until('it has left', () => !first.machine.alive);
    await answer(on, write((await served(on)).cell!, 'line.1'));
    await on.pass(LEASE_MS);
  }),

  scenario('no entry of a gateway is applied after it leaves', async () => {
    const on = new CellSimulation(1);
    const [leaves, stays] = [await served(on), await served(on)];
    leaves.close();
    leaves.cell!.openSession(TTL_MS, SECRET, () => {});
    await on.until('it has left', () => !leaves.machine.alive);
    await on.pass(LEASE_MS);
    const { sessions, gateways } = on.checker.replicated;
    must(
      'no session belongs to a gateway that has left',
      [...sessions.values()].every(({ gateway }) => gateways.has(gateway)),
    );
    must('the other serves', stays.cell!.isServing);
  }),

  scenario('a gateway that loads slowly is not overtaken by newer snapshots', async () => {
    const on = new CellSimulation(1, {}, 40);
    const { cell } = await served(on);
    const writeNext = (n: number) => {
      cell!.write(0, { do: 'write', page: `page ${n % 5}`, line: `w.${n}` }, () => {});
      on.world.after(500, () => writeNext(n + 1));
    };
    writeNext(1);
    await on.until('there is a snapshot', () => on.table.pointer !== undefined);
    // Its first read of a chunk arrives only when the next snapshot is current.
    const { id } = on.table.pointer!;
    const requests: string[] = [];
    const late = on.start(1, (what) => {
      requests.push(what);
      return what === 'load' && on.table.pointer!.id === id ? 'hangs' : undefined;
    });
    await on.until('it replays the log', () => requests.includes('read on'), 10 * LEASE_MS);
    must('it has loaded the snapshot that it began with', requests.filter((what) => what === 'pointer').length === 1);
    await on.until('it serves', () => late.cell?.isServing === true, 10 * LEASE_MS);
  }),

  scenario('many small slots trigger a snapshot early', async () => {
    const on = new CellSimulation(1, {}, 65_536);
    writeOn(on, await served(on, () => ({ landsAfterMs: 1, answers: true })), 'near');
    await on.until('there is a snapshot', () => on.table.pointer !== undefined, 4 * LEASE_MS);
  }),

  scenario('two saturated gateways both win slots', async () => {
    const on = new CellSimulation(1, {}, 65_536); // a ring that is nearly full would slow both down
    // One gateway has such low latency that it could win every slot.
    const near = await served(on, () => ({ landsAfterMs: 1, answers: true }));
    // The other does not poll, because a poll that happens to fall into a pause of the first would let it catch up.
    const far = await served(on, (what) =>
      what === 'follow' ? 'hangs' : { landsAfterMs: 8, answers: true, answersAfterMs: 8 },
    );
    const writers = [writeOn(on, near, 'near'), writeOn(on, far, 'far')];
    await on.pass(10 * LEASE_MS);
    must(
      `both write: ${writers.map(({ lines }) => lines)}`,
      writers.every(({ lines }) => lines > 100),
    );
    must('both serve', near.cell!.isServing && far.cell!.isServing);
  }),

  scenario('two saturated gateways reach nearly the throughput of one', async () => {
    const on = new CellSimulation(1);
    const way = () => ({ landsAfterMs: 4, answers: true, answersAfterMs: 4 });
    const first = await served(on, way);
    const alone = writeOn(on, first, 'alone');
    await on.pass(5 * LEASE_MS);
    const before = alone.lines;
    const other = writeOn(on, await served(on, way), 'other');
    const from = alone.lines;
    await on.pass(5 * LEASE_MS);
    const both = [alone.lines - from, other.lines];
    must(`together they write ${both}, one alone ${before}`, both[0]! + both[1]! > 0.8 * before);
    must(`each writes: ${both}`, Math.min(...both) > 0.3 * before);
  }),
];

export const CELL_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...SESSION_SCENARIOS,
  ...DEPLOYMENT_SCENARIOS,
  ...FORWARDING_SCENARIOS,
  ...RELAY_SCENARIOS,
  ...MAINTENANCE_SCENARIOS,
  ...TREE_SCENARIOS,
  ...DAMAGE_SCENARIOS,
  ...SNAPSHOT_SCENARIOS,
  ...TABLE_SCENARIOS,
  ...LOST_TABLE_SCENARIOS,
  ...partialOutageScenarios('sessions', SESSIONS),
  ...lastingFailureScenarios('sessions', SESSIONS),
]);
