/** Scenarios of sessions: when a gateway may respond, and when a session expires. */
import type { OutcomeCallback, SessionHandle } from '../../../../../lib/cells/cell/types.js';
import { MAX_LEASE_MS } from '../../../../../lib/lease/timing.js';
import { must, scenario } from '../../tasks/cluster/scenarios.js';
import { answer, SECRET, served, session, TTL_MS, write } from './directed.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

export const SESSION_SCENARIOS = [
  scenario('a client that pings within its timeout keeps its session, even with the fastest clock', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on, undefined, 1.0099);
    // A session timeout may exceed the longest lease.
    for (const ttlMs of [LEASE_MS, MAX_LEASE_MS + TTL_MS]) {
      const id = await session(on, gateway, ttlMs);
      for (let n = 0; n < 2; n += 1) {
        await on.pass(ttlMs - 1);
        must(`its session of ${ttlMs} ms lives`, gateway.cell!.keepAlive(id));
      }
      await on.until('it expires without heartbeats', () => on.checker.replicated.sessions.size === 0, 1.1 * ttlMs);
    }
  }),

  scenario("a gateway's pause does not count against its sessions", async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const id = await session(on, gateway, LEASE_MS);
    await on.pass(LEASE_MS / 2);
    gateway.machine.freeze(false);
    await on.pass(0.6 * LEASE_MS);
    gateway.machine.run(() => void gateway.cell!.keepAlive(id)); // a ping has arrived, but is still unread
    gateway.machine.thaw();
    await on.pass(LEASE_MS / 2);
    must('its session lives', gateway.cell!.keepAlive(id));
  }),

  scenario('a client gets no response while its session is expiring', async () => {
    const on = new CellSimulation(1);
    let isStuck = false;
    const { cell } = await served(on, (what) => (isStuck && what === 'put' ? 'hangs' : undefined));
    const opened = await answer<SessionHandle>(on, (callback) => cell!.openSession(2 * LEASE_MS, SECRET, callback));
    await on.pass(1.9 * LEASE_MS);
    isStuck = true; // the write of the expiry hangs, so its outcome is unknown
    await on.pass(0.3 * LEASE_MS);
    must('the gateway serves', cell!.isServing);
    must('but not this client', opened.ok && !cell!.keepAlive(opened.value.id));
  }),

  scenario('a gateway has lost the table in an outage, but not after a pause or once it has stopped', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const cell = gateway.cell!;
    const state = () => {
      let text = '';
      gateway.machine.run(() => (text = `serves: ${cell.isServing}, lost: ${cell.hasLostTable}`));
      return text;
    };
    on.outage = true;
    await on.pass(2 * LEASE_MS);
    must('in an outage', state() === 'serves: false, lost: true');
    on.outage = false;
    await on.until('it serves again', () => cell.isServing);
    gateway.machine.freeze(false);
    await on.pass(2 * LEASE_MS);
    gateway.machine.thaw();
    must('after a pause', state() === 'serves: false, lost: false');
    await on.until('it serves again', () => cell.isServing);
    gateway.machine.run(() => void cell.close());
    await on.pass(2 * LEASE_MS);
    must('once it has stopped', state() === 'serves: false, lost: false');
  }),

  scenario('an outage of the table ends no session', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const id = await session(on, gateway, 2 * LEASE_MS);
    on.outage = true;
    await on.pass(3 * LEASE_MS);
    must('it does not serve', !gateway.cell!.isServing);
    must('it has disconnected its clients', gateway.hangUps > 0);
    on.outage = false;
    await on.until('it serves again', () => gateway.cell!.isServing);
    // Its client has the full timeout again, although a lease of it had elapsed before the gateway stopped serving.
    await on.pass(2 * LEASE_MS - 100);
    must('its session lives', on.checker.replicated.sessions.has(id));
    await on.until('it ends', () => !on.checker.replicated.sessions.has(id), 0.2 * LEASE_MS);
  }),

  scenario('a session moves only with its secret, and its previous gateway stops serving it', async () => {
    const on = new CellSimulation(1);
    const [from, to] = [await served(on), await served(on)];
    const id = await session(on, from);
    const attach = (secret: string) =>
      answer(on, (callback: OutcomeCallback<SessionHandle>) =>
        to.cell!.attachSession(id, TTL_MS, Buffer.from(secret), callback),
      );
    must('a wrong secret is refused', !(await attach('another')).ok);
    must('the right one is not', (await attach('secret')).ok);
    await on.pass(LEASE_MS);
    must('it is served there', to.cell!.keepAlive(id));
    must('and no more here', !from.cell!.keepAlive(id));
    const late = await answer(on, write(from.cell!, 'late', id));
    must('nor does it write here', !late.ok && late.why === 'moved');
  }),

  scenario('a session that has ended cannot be resumed', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const id = await session(on, gateway);
    await answer(on, (callback) => gateway.cell!.endSession(id, callback));
    const resumed = await answer(on, (callback) => gateway.cell!.attachSession(id, TTL_MS, SECRET, callback));
    if (resumed.ok) on.checker.checkRead(id, resumed.index);
    await on.pass(LEASE_MS);
    must('it is told that the session has expired', !resumed.ok && resumed.why === 'expired');
  }),

  scenario('a client whose gateway crashed has its full timeout to reconnect', async () => {
    const on = new CellSimulation(1);
    const [dies] = [await served(on), await served(on)];
    const id = await session(on, dies, 2 * LEASE_MS);
    await on.pass(1.5 * LEASE_MS);
    dies.machine.alive = false;
    await on.until('it is evicted', () => on.checker.replicated.gateways.size === 1);
    await on.pass(2 * LEASE_MS - 1);
    must('its session lives', on.checker.replicated.sessions.has(id));
    await on.until('it ends', () => !on.checker.replicated.sessions.has(id), 0.1 * LEASE_MS);
  }),

  scenario('the crash of a second gateway restarts an orphaned session', async () => {
    const on = new CellSimulation(1);
    const [own, other] = [await served(on), await served(on), await served(on)];
    const id = await session(on, own, 30_000);
    own.kill();
    await on.pass(20_000);
    other.kill();
    await on.pass(31_000);
    must('C18: its session lives', on.checker.replicated.sessions.has(id));
    await on.until('C19: it ends', () => !on.checker.replicated.sessions.has(id), LEASE_MS);
  }),

  scenario('the crash of another gateway does not restart a session whose own gateway serves', async () => {
    const on = new CellSimulation(1);
    const [own, other] = [await served(on), await served(on)];
    const id = await session(on, own, 30_000);
    await on.pass(20_000);
    other.kill();
    await on.until('C19: it ends', () => !on.checker.replicated.sessions.has(id), 11_000);
  }),

  scenario('new gateways go on timing more orphaned sessions than a heartbeat lists', async () => {
    const on = new CellSimulation(1);
    let gateway = await served(on);
    for (let n = 0; n < 120; n += 1) await session(on, gateway, 30_000);
    const leftAfter = async (deployments: number) => {
      for (let n = 0; n < deployments; n += 1) {
        gateway.close();
        gateway = await served(on);
        await on.pass(14_000);
      }
      return on.checker.replicated.sessions.size;
    };
    must('none ends early', (await leftAfter(2)) === 120);
    must('C19: all have ended', (await leftAfter(2)) === 0);
  }),

  scenario("a moved session has its full timeout after the previous gateway's last response", async () => {
    const on = new CellSimulation(1);
    const ttlMs = 4 * LEASE_MS; // it outlasts the time for which the other gateway's silence delays expiries
    let isDeaf = false;
    const before = await served(on, () => (isDeaf ? 'hangs' : undefined));
    const after = await served(on);
    const id = await session(on, before, ttlMs);
    isDeaf = true;
    // A delayed request that the client abandoned long ago.
    await answer(on, (callback: OutcomeCallback<SessionHandle>) =>
      after.cell!.attachSession(id, ttlMs, SECRET, callback),
    );
    let answeredAt = on.world.now;
    await on.until('it is answered no more', () => {
      const isAnswered = before.cell!.isServing && before.cell!.keepAlive(id);
      if (isAnswered) answeredAt = on.world.now;
      return !isAnswered;
    });
    await on.pass(answeredAt + ttlMs - on.world.now);
    must('its session lives', on.checker.replicated.sessions.has(id));
    await on.until('it ends', () => !on.checker.replicated.sessions.has(id), LEASE_MS);
  }),

  scenario('a late expiry does not end a session that has moved', async () => {
    const on = new CellSimulation(1);
    const before = await served(on);
    const after = await served(on);
    const id = await session(on, before, TTL_MS);
    const { epoch } = on.checker.replicated.sessions.get(id)!;
    await answer(on, (callback: OutcomeCallback<SessionHandle>) =>
      after.cell!.attachSession(id, TTL_MS, SECRET, callback),
    );
    // The previous gateway proposed this before it knew of the move.
    await answer(on, (callback) => before.cell!.submit({ do: 'expire', session: id, epoch }, callback));
    must('C13: its session lives', on.checker.replicated.sessions.has(id));
  }),

  scenario('a paused gateway opens no session after its lease has lapsed', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on, () => ({ landsAfterMs: 1, answers: true, answersAfterMs: 50 }));
    await served(on);
    let isAnswered = false;
    gateway.cell!.openSession(TTL_MS, SECRET, () => {
      isAnswered = true;
    });
    await on.until('it is in the log', () => on.checker.replicated.sessions.size === 1);
    gateway.machine.freeze(false);
    await on.until('the other has evicted it', () => on.checker.replicated.gateways.size === 1);
    gateway.machine.thaw();
    await on.until('it serves again', () => on.checker.replicated.gateways.size === 2 && gateway.cell!.isServing);
    must('its client was disconnected', gateway.hangUps > 0 && !isAnswered);
  }),

  scenario('requests on the old connection are ignored while a client reconnects', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const id = await session(on, gateway);
    const { cell } = gateway;
    const attach = (secret: string) =>
      answer(on, (callback: OutcomeCallback<SessionHandle>) =>
        cell!.attachSession(id, TTL_MS, Buffer.from(secret), callback),
      );
    const wrong = attach('another');
    must('another client cannot end its connection', cell!.keepAlive(id));
    await wrong;
    const right = attach('secret');
    must('its older connection is lost', !cell!.keepAlive(id));
    must('it is connected', (await right).ok && cell!.keepAlive(id));
  }),

  scenario('a leaving gateway answers no client', async () => {
    const on = new CellSimulation(1);
    const gateway = await served(on);
    const id = await session(on, gateway);
    must('it is answered', gateway.cell!.keepAlive(id));
    gateway.close();
    must('it is answered no more', !gateway.cell!.keepAlive(id));
  }),
];
