/** Directed scenarios for the timing of leases. The checker reports every lease that expires early. */
import { must, scenario } from '../../tasks/cluster/directed.js';
import { BlockedWrites } from '../cell/blocked-writes.js';
import type { EtcdGateway } from './gateway.js';
import { EtcdSimulation } from './simulation.js';

const LEASE = '7';

const exists = (on: EtcdSimulation): boolean => on.checker.model.leases.has(LEASE);

/** Two gateways, and a lease that the first has just granted. The writes of those in `blocked` fail. */
async function withLease(ttl: number) {
  const on = new EtcdSimulation(1);
  const blocked = new BlockedWrites();
  const start = (n: number) => on.served(blocked.scriptOf(n));
  const [first, second] = [await start(0), await start(1)];
  await on.answer(on.at(first).grant(LEASE, ttl));
  return { on, first, second, blocked };
}

/** Replaces all gateways with one that knows only what the log says. */
async function deploy(on: EtcdSimulation): Promise<EtcdGateway> {
  for (const gateway of on.gateways) if (gateway.isOpen) gateway.close();
  return on.served();
}

function nextTick(on: EtcdSimulation): Promise<void> {
  const { leases } = on.checker.replicated.state;
  const { ticks } = leases;
  return on.until('a tick', () => leases.ticks > ticks);
}

/** The first gateway proposes an expiry, which reaches the log only after `meanwhile`. */
async function delayExpiry(meanwhile: (on: EtcdSimulation, second: EtcdGateway) => Promise<unknown>): Promise<void> {
  const { on, second, blocked } = await withLease(4);
  await on.pass(3_900);
  blocked.add(0);
  await on.pass(400);
  await meanwhile(on, second);
  blocked.clear();
  await on.pass(2_000);
  must('the lease still exists', exists(on));
}

export const LEASE_SCENARIOS = [
  scenario('a keep-alive that cannot reach the log is not answered', async () => {
    const { on, second, blocked } = await withLease(2);
    await on.pass(1_500);
    blocked.add(1);
    const { response } = await on.answer(on.at(second).keepAlive(LEASE));
    await on.until('the lease ends', () => !exists(on));
    must('there is no answer', response === undefined);
  }),

  scenario('a late expiry does not end a lease that was renewed', () =>
    delayExpiry((on, second) => on.answer(on.at(second).keepAlive(LEASE))),
  ),

  scenario('a late expiry does not end a new lease with the same id', () =>
    delayExpiry((on, second) => on.answer(Promise.all([on.at(second).revoke(LEASE), on.at(second).grant(LEASE, 4)]))),
  ),

  scenario('the fastest clock ends no lease early', async () => {
    const on = new EtcdSimulation(1);
    await on.answer(on.at(await on.served(undefined, 1.0099)).grant(LEASE, 50));
    await on.until('the lease ends', () => !exists(on));
  }),

  scenario('a late answer to a keep-alive has a shorter TTL', async () => {
    for (const isSuspended of [false, true]) {
      const { on, second } = await withLease(10);
      const lease = on.checker.replicated.state.leases.get(LEASE)!;
      const { since } = lease;
      const reply = on.at(second).keepAlive(LEASE);
      while (lease.since === since) await on.pass(0.05);
      second.machine.freeze(isSuspended);
      await on.pass(1_900);
      second.machine.thaw();
      const { response } = await on.answer(reply);
      await on.until('the lease ends', () => !exists(on));
      must('the TTL is less by the whole seconds that have passed', response?.TTL === 9n);
    }
  }),

  scenario('time that two gateways record counts once', async () => {
    const { on, blocked } = await withLease(40);
    await nextTick(on);
    for (let n = 0; n < 3; n += 1) {
      await on.pass(4_700);
      blocked.add(0);
      await nextTick(on);
      blocked.clear();
    }
    await on.pass(1_500);
    await deploy(on);
    await on.until('the lease ends', () => !exists(on));
  }),

  scenario('time before a renewal does not count after a deployment', async () => {
    const { on, first } = await withLease(15);
    await nextTick(on);
    await on.pass(4_500);
    await on.answer(on.at(first).keepAlive(LEASE));
    await nextTick(on);
    await deploy(on);
    await on.until('the lease ends', () => !exists(on));
  }),

  scenario('a lease ends although no gateway lives as long', async () => {
    const { on } = await withLease(30);
    for (let n = 0; n < 6 && exists(on); n += 1) {
      await on.pass(12_000);
      await deploy(on);
    }
    must('E7: the lease has ended', !exists(on));
  }),

  scenario('a new gateway knows that a crash has restarted a lease', async () => {
    const { on, first, second } = await withLease(30);
    await on.pass(25_000);
    first.kill();
    await on.pass(7_000);
    const { response } = await on.answer(on.at(second).timeToLive(LEASE));
    must(`the lease has started again: ${response?.TTL}`, Number(response?.TTL) >= 25);
    must(
      'the log says why',
      on.warnings.some((text) => /held back, because gateway 1 was evicted/.test(text)),
    );
    await deploy(on);
    await on.until('the lease ends', () => !exists(on), 32_000);
  }),

  scenario('a new gateway promises no more time than an older one grants', async () => {
    const { on } = await withLease(30);
    await on.pass(9_000);
    const third = await on.served();
    const { response } = await on.answer(on.at(third).timeToLive(LEASE));
    must(`it promises some time: ${response?.TTL}`, Number(response?.TTL) >= 10);
    await on.until('the lease ends', () => !exists(on));
  }),

  scenario('a gateway that is left alone promises no more time than its successor grants', async () => {
    const { on, first, second } = await withLease(30);
    await nextTick(on);
    await on.pass(4_500);
    const third = await on.served();
    await nextTick(on); // records time from before the third one's start
    for (const old of [first, second]) old.close();
    await on.until('it is alone', () => third.cell!.gateways.size === 1);
    const { response } = await on.answer(on.at(third).timeToLive(LEASE));
    must(`it promises the time that is left: ${response?.TTL}`, Number(response?.TTL) >= 20);
    await deploy(on);
    await on.until('the lease ends', () => !exists(on));
  }),

  scenario('a renewal is late if it waits for the answer to a put that has taken effect', async () => {
    const on = new EtcdSimulation(1);
    let isSlow = false;
    const gateway = await on.served((what) =>
      what === 'put' && isSlow ? { landsAfterMs: 1, answers: true, answersAfterMs: 2_000 } : undefined,
    );
    const isLate = () => gateway.cell!.disruptions.ownWithin(1_000) === 'delay';
    await on.pass(2_500);
    isSlow = true;
    const granted = on.at(gateway).grant(LEASE, 2);
    await on.until('the put takes effect', () => exists(on));
    gateway.machine.run(() => gateway.cell!.sync(() => {}));
    await on.answer(granted);
    await on.pass(500);
    must('the open put alone is no delay', !isLate());
    void on.at(gateway).keepAlive(LEASE);
    await on.pass(550);
    must('C18: the waiting renewal postpones expiries', isLate());
  }),

  scenario('a silent lease ends on time, also if the oldest member times no leases', async () => {
    for (const isOperator of [false, true]) {
      const { on, first } = await withLease(5);
      if (isOperator) first.api!.close();
      await on.until('E7: the lease ends', () => !exists(on), 5_050 + 1_000);
    }
  }),

  scenario('an outage or a pause does not use up a lease', async () => {
    for (const isPause of [false, true]) {
      const { on, first, second } = await withLease(20);
      if (isPause) for (const { machine } of [first, second]) machine.freeze(false);
      else on.outage = true;
      await on.pass(150_000); // longer than an interruption can extend a lease
      on.cease();
      await on.pass(14_000);
      must('the lease outlives the interruption', exists(on));
    }
  }),

  scenario('a short lease outlives large writes', async () => {
    const { on, second } = await withLease(2);
    let written = 0;
    for (let n = 0; n < 10; n += 1) {
      const put = { do: 'put', key: `${n}`, value: 'AAAA'.repeat(10_000) } as const;
      void on
        .at(second)
        .run(put)
        .then(({ response }) => {
          if (response) written += 1;
        });
    }
    for (let n = 0; n < 100 && written < 10; n += 1) {
      void on.at(second).keepAlive(LEASE);
      await on.pass(600);
      must('the lease outlives the writes', exists(on));
    }
    must('all are written', written === 10);
  }),
];
