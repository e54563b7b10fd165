/** Scenarios of the registry on a cell. Every mutant of its machine, server and checks must fail one (`npm run mutants`). */

import type { Scenario } from '../../election/directed.js';
import { must, runFirstSeeds, scenario } from '../../tasks/cluster/scenarios.js';
import { LAGS, LEASE_MS } from '../cell/gateway-simulation.js';
import { lastingFailureScenarios } from '../cell/lasting-failures.js';
import { isOverloaded } from '../cell/overload.js';
import { partialOutageScenarios } from '../cell/partial-outage.js';
import { chaos } from './chaos.js';
import * as consul from './consul.js';
import { twoGateways, withLock } from './directed.js';
import * as eureka from './eureka.js';
import { TIMERS } from './partial-timers.js';
import { CALLERS } from './request.js';
import { TIMER_SCENARIOS } from './scenarios-timers.js';
import { PROBED_SERVICE, type RegistrySimulation } from './simulation.js';

const [A, B] = CALLERS;

const SCENARIOS = [
  scenario('the registry under faults of all kinds, and a seed that repeats its run', async () => {
    let [checked, expiries, probes] = [0, 0, 0];
    const summaryOf = ({ world, checker }: RegistrySimulation) => `${world.events} ${checker.replicated.digest}`;
    let first: string | undefined;
    await runFirstSeeds('registry', 6, async (seed) => {
      const on = await chaos(seed);
      checked += on.checker.checked;
      expiries += on.checker.expiries;
      probes += on.probes;
      first ??= summaryOf(on);
    });
    const counts = `${checked} responses, ${expiries} expiries, ${probes} probes`;
    must(`the clients were served: ${counts}`, checked > 400 && expiries > 10 && probes > 4);
    must('the run is the same', summaryOf(await chaos(1)) === first);
  }),

  scenario('silent sessions end while six gateways overload the shortest ring', async () => {
    const on = await chaos(282_200_485); // chaos() checks the expiry times
    await on.until('the seed still causes an overload', () => isOverloaded(on));
  }),

  scenario('a gateway that lags knows what another has just created', async () => {
    const { on, first, second } = await twoGateways(LAGS);
    const id = consul.idIn(await on.ask(first, consul.createSession('s')));
    await on.ask(second, consul.renewSession(id));
    await on.ask(first, eureka.registerInstance('i1', 1));
    await on.ask(second, eureka.heartbeat('i1'));
    await on.ask(first, consul.registerService(A, 'web-1', 'web', 1));
    await on.ask(second, consul.updateCheck(A, 'web-1'));
    await on.ask(first, consul.put('a', '1'));
    await on.ask(second, consul.readKeys('a'));
    await on.ask(first, eureka.registerInstance('i2', 2));
    const { status } = await on.ask(second, { method: 'GET', url: `/eureka/apps/${eureka.APP}/i2` });
    must('D3: the instance is found', status === 200);
  }),

  scenario('an index moves with its own subject only', async () => {
    const { on, first, second } = await twoGateways();
    const reads = [consul.readKeys('a/'), consul.readKeys('a/1'), consul.readHealth('web'), consul.readSessions()];
    const id = consul.idIn(await on.ask(first, consul.createSession('s')));
    for (const write of [
      consul.put('a/1', '1'),
      consul.put('a/b/1', '2'),
      consul.put('b/1', '3'),
      consul.writeKey({ verb: 'delete', key: 'b/1' }),
      consul.writeKey({ verb: 'delete', key: 'a/b/1' }),
      consul.registerService(A, 'web-1', 'web', 1),
      consul.updateCheck(A, 'web-1'),
      consul.updateCheck(A, 'web-1'),
      consul.registerService(B, 'mail-1', 'mail', 2),
      consul.renewSession(id),
    ]) {
      await on.ask(first, write);
      for (const read of reads) await on.ask(second, read);
    }
  }),

  scenario('a query is answered if its gateway catches up beyond its index', async () => {
    const { on, first, second } = await twoGateways(LAGS);
    await on.ask(first, consul.put('a', '1'));
    const { index } = await on.ask(first, consul.readKeys('a'));
    await on.ask(first, consul.put('a', '2'));
    let isAnswered = false;
    void on.send(second, consul.readKeys('a', { index })).then((reply) => {
      isAnswered = reply !== undefined;
    });
    await on.until('D4: the query wakes', () => isAnswered, LEASE_MS);
  }),

  scenario('a transaction keeps all 64 bits of its flags, or does nothing', async () => {
    const { on, first, second } = await twoGateways();
    await on.ask(first, consul.writeKey({ verb: 'set', key: 'a/1', flags: consul.LOCK_FLAGS }));
    await on.ask(first, consul.transaction([{ verb: 'set', key: 'a/2', flags: '18446744073709551615' }]));
    await on.ask(
      first,
      consul.transaction([
        { verb: 'set', key: 'a/3' },
        { verb: 'cas', key: 'a/1', index: 0 },
      ]),
    );
    must('two keys are stored', consul.keysIn(await on.ask(second, consul.readKeys('a/'))).length === 2);
  }),

  scenario('a write whose outcome is unknown gets no response', async () => {
    const { on, second } = await twoGateways();
    second.link.hears = false;
    const reply = await on.answer(on.send(second, consul.writeKey({ verb: 'cas', key: 'a', value: '1', index: 0 })));
    must('it took effect without a response', reply === undefined && 'a' in on.checker.model.keys);
  }),

  scenario('a closing gateway answers its waiting queries', async () => {
    const { on, second } = await withLock();
    const { index } = await on.ask(second, consul.readKeys('lock'));
    const waiting = on.send(second, consul.readKeys('lock', { index }));
    await on.pass(500);
    second.close();
    must('the query gets 200', (await on.answer(waiting))?.status === 200);
  }),

  scenario('a gateway that loses its lease hangs up on its waiting queries', async () => {
    const { on, first, second, id } = await withLock();
    const { index } = await on.ask(second, consul.readKeys('lock'));
    let isOver = false;
    void on.send(second, consul.readKeys('lock', { index })).then(() => {
      isOver = true;
    });
    await on.pass(500);
    Object.assign(second.link, { sends: false, hears: false });
    await on.ask(first, consul.destroySession(id));
    await on.until('D4: the holder stops waiting', () => isOver, 1.1 * LEASE_MS);
    for (const read of [consul.readKeys('lock', { mode: 'stale' }), eureka.fetchList()])
      must('a new read is refused', (await on.answer(on.send(second, read))) === undefined);
  }),

  scenario('two callers register the same id', async () => {
    const { on, first, second } = await twoGateways();
    await on.ask(first, consul.registerService(A, 'web-1', 'web', 1));
    await on.ask(first, consul.registerService(B, 'web-1', 'web', 2));
    await on.ask(second, consul.updateCheck(B, 'web-1'));
    await on.ask(second, consul.deregisterService(A, 'web-1'));
    must('the other stays', JSON.parse((await on.ask(first, consul.readHealth('web'))).text).length === 1);
  }),

  scenario('a check calls only its caller, whatever its name server and its target answer', async () => {
    const { on, second } = await twoGateways();
    await on.ask(second, PROBED_SERVICE);
    await on.until('it has been probed', () => on.probes >= 4);
  }),

  scenario('deltas lead to the registry and its hash', async () => {
    const { on, first } = await twoGateways();
    const renew = () => on.ask(first, eureka.heartbeat('i1'));
    await on.ask(first, eureka.registerInstance('i1', 1));
    // Afterwards the delta lacks this instance.
    while (on.world.now < 190_000) await on.pass(4_000).then(renew);
    let copy = eureka.applyList(await on.ask(first, eureka.fetchList()), {});
    for (const change of [
      () => on.ask(first, eureka.registerInstance('i2', 2, 'STARTING')),
      () => on.ask(first, eureka.registerInstance('i2', 3, 'STARTING')),
      async () => {
        for (let n = 0; n < 4; n += 1) await on.pass(2_000).then(renew);
      },
    ]) {
      await change();
      const { version } = copy;
      copy = eureka.applyList(await on.ask(first, eureka.fetchList(copy.listing)), copy.listing);
      must('D5: the version rises with each change', copy.version > version);
    }
    must('the silent instance has gone', copy.hash === 'UP_1_');
    must('D5: the delta says so', !('i2' in copy.listing));
  }),

  scenario('an override outlives a registration, but not a cancellation', async () => {
    const { on, first, second } = await twoGateways();
    await on.ask(first, eureka.registerInstance('i1', 1));
    await on.ask(first, eureka.takeOutOfService('i1'));
    await on.ask(second, eureka.registerInstance('i1', 2, 'STARTING'));
    await on.ask(second, eureka.registerInstance('i1', 3));
    must('it is out of service', on.checker.model.instances.i1?.status === 'OUT_OF_SERVICE');
    await on.ask(first, eureka.cancel('i1'));
    await on.ask(second, eureka.registerInstance('i1', 4));
    must('it is up', on.checker.model.instances.i1?.status === 'UP');
  }),

  scenario('a restore ends all sessions, and keeps their locks for the lock delay', async () => {
    const { on, first, second, id } = await withLock();
    first.cell!.submit({ do: 'restore', skip: 1_000 }, () => {});
    await on.pass(1_000);
    must('the session has ended', (await on.ask(second, consul.renewSession(id))).status === 404);
    const next = consul.idIn(await on.ask(second, consul.createSession('next')));
    while ((await on.ask(second, consul.acquire('lock', next))).text.trim() !== 'true') await on.pass(200);
    must('the indexes have skipped', on.checker.model.keys.lock!.modified > 1_000);
  }),
];

export const REGISTRY_SCENARIOS: Readonly<Record<string, Scenario>> = Object.fromEntries([
  ...SCENARIOS,
  ...TIMER_SCENARIOS,
  ...partialOutageScenarios('the registry', TIMERS),
  ...lastingFailureScenarios('the registry', TIMERS),
]);
