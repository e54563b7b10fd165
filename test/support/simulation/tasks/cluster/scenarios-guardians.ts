/** Directed scenarios of members that have a guardian and `wake`. */
import { sleep } from '../../../../../lib/base/clock.js';
import { optional } from '../../../required-faults.js';
import { agreed, must, SLOW_TIMINGS, scenario, within } from './directed.js';
import { PROTECTED } from './guardians.js';
import { ClusterSimulation, type Process } from './simulation.js';
import { LEASE_MS } from './table.js';

/** Members `a`, `b` and so on, with `a` as the registrar. */
async function guarded(members: number, timings = {}): Promise<[ClusterSimulation, ...Process[]]> {
  const sim = new ClusterSimulation(1);
  sim.protect = () => PROTECTED;
  for (let n = 0; n < members; n += 1) {
    sim.start(String.fromCharCode(97 + n), timings);
    await sim.until('all views converge', () => sim.memberIds().length === n + 1 && sim.hasConverged());
  }
  await sim.pass(LEASE_MS);
  return [sim, ...sim.processes];
}

const showsOnly = (sim: ClusterSimulation, ids: string) => () => sim.memberIds().join() === ids && sim.hasConverged();

const leaveOf = ({ heard }: Process, id: string) =>
  heard.find(({ what, member }) => what === 'left' && member.id === id);

async function discovered(sim: ClusterSimulation, { cluster }: Process): Promise<string> {
  return (await sim.answer(cluster.discoverAll())).map(({ member }) => member.id).join();
}

export const GUARDIAN_SCENARIOS = [
  scenario('watchers and discovery know of a kill, a join and a leave at once', async () => {
    const [sim, a, b, c] = await guarded(4, SLOW_TIMINGS);
    must('all are discovered', (await discovered(sim, c!)) === 'a,b,c,d');
    sim.kill(b!);
    await within(sim, 10, 'all know of the kill', showsOnly(sim, 'a,c,d'));
    must('it is logged as a crash', leaveOf(a!, 'b')?.crashed);
    must('discovery knows of the kill', (await discovered(sim, c!)) === 'a,c,d');
    const e = sim.start('e', SLOW_TIMINGS);
    await within(sim, 30, 'all know of the join', showsOnly(sim, 'a,c,d,e'));
    must('discovery knows of the join', (await discovered(sim, c!)) === 'a,c,d,e');
    await sim.pass(1_000);
    void e.membership!.leave().then(() => sim.kill(e));
    await within(sim, 10, 'all know of the leave', showsOnly(sim, 'a,c,d'));
    must('it is not logged as a crash', !leaveOf(a!, 'e')!.crashed);
  }),

  scenario('a killed registrar with a guardian is replaced at once', async () => {
    const [sim, a] = await guarded(4, SLOW_TIMINGS);
    sim.kill(a!);
    await within(sim, 15, 'all know of the kill', showsOnly(sim, 'b,c,d'));
  }),

  scenario('proven deaths neither wait for the brake nor use up its allowance', async () => {
    const [sim, ...members] = await guarded(10);
    sim.kill(members[9]!, 'never');
    await sim.pass(LEASE_MS / 2);
    for (const member of members.slice(4, 9)) sim.kill(member);
    await within(sim, 10, 'S21: all know of the kills', showsOnly(sim, 'a,b,c,d,j'));
    await sim.until('S21: the unproven death expires', showsOnly(sim, 'a,b,c,d'), 0.7 * LEASE_MS);
    must('S21: the brake stays off', sim.brakes.length === 0);
  }),

  scenario('a guarded member expires if it is paused, or its release is lost or never sent', async () => {
    const [sim, a, b, c, d] = await guarded(4);
    b!.machine.freeze(false);
    b!.guardians.checkParent();
    await sim.until('the paused member has left', () => leaveOf(a!, 'b') !== undefined);
    sim.kill(b!);
    c!.link.sends = false;
    sim.kill(c!);
    await agreed(sim, 'a', 'd');
    sim.kill(d!, 'never');
    await agreed(sim, 'a');
    for (const id of 'bcd') must(`${id} has expired`, leaveOf(a!, id)?.why === 'expired' && !leaveOf(a!, id)!.crashed);
  }),

  scenario('a release that comes after the expiry changes nothing', async () => {
    const [sim, a, b] = await guarded(3);
    sim.kill(b!, 1.5 * LEASE_MS);
    await agreed(sim, 'a', 'c');
    sim.start('b');
    await sim.pass(2 * LEASE_MS);
    must('its successor stays', showsOnly(sim, 'a,b,c')());
    must('it has expired', !leaveOf(a!, 'b')!.crashed && sim.table.crashed.size === 0);
  }),

  scenario('discovery does not apply the join of a member that it has listed as ended', async () => {
    const [sim, a, b] = await guarded(2, SLOW_TIMINGS);
    a!.script = (what) => (what === 'note' ? 'hangs' : undefined); // so the leave is not logged
    const c = sim.start('c', SLOW_TIMINGS);
    await sim.until('the join is logged', () => b!.heard.some(({ member }) => member.id === 'c'));
    sim.kill(c);
    await sim.pass(200);
    must('the listing omits it', (await discovered(sim, b!)) === 'a,b');
    b!.cluster.context.wakeUps.wake();
    must('it does not return', (await discovered(sim, b!)) === 'a,b');
  }),

  scenario('a flood of wake-ups causes few requests', async () => {
    const [sim, a] = await guarded(2, SLOW_TIMINGS);
    let lists = 0;
    a!.script = optional((what) => {
      if (what === 'list') lists += 1;
      return undefined;
    });
    const forger = sim.observer().cluster.context;
    const hint = { election: 'cluster.shop', term: 0, beat: 7 };
    const flood = async () => {
      for (let n = 0; n < 1_000; n += 1) {
        forger.datagramsOf!(hint.election).send(hint, [a!.membership!.channels.registrar.address!]);
        await sleep(forger.clock, 10);
      }
    };
    await sim.answer(flood());
    must('a burst of 20 acts, and then five in a second', lists > 20 && lists <= 20 + 5 * 10 + 5);
    sim.kill(a!);
    await agreed(sim, 'b');
  }),
];
