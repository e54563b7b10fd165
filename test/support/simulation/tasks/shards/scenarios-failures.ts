/** Directed scenarios of how failing and hanging work on a lane is reported and shown. */
import { TenureError } from '../../../../../lib/base/errors.js';
import { must, scenario } from '../cluster/directed.js';
import { LEASE_MS } from '../cluster/table.js';
import {
  callOf,
  codesOf,
  fails,
  inTurn,
  POLL_MS,
  RENEW_MS,
  REQUESTS_MS,
  same,
  shards,
  untilAborted,
  warningsOf,
} from './directed.js';
import type { Call, ShardSimulation, Work } from './simulation.js';

const DRAIN_MS = LEASE_MS;

const failsAfter =
  (ms: number): Work =>
  async (call) => {
    await call.sleep(ms);
    fails(call);
  };

const hangs: Work = ({ sleep }) => sleep(1e9);

/** Whether the first lane is shown as failing at any time during this period. */
async function isEverFailing(sim: ShardSimulation, ms: number): Promise<boolean> {
  for (const end = sim.world.now + ms; sim.world.now < end; await sim.pass(POLL_MS / 2))
    if ((await sim.view())[0]!.isFailing) return true;
  return false;
}

async function troubleOf(sim: ShardSimulation): Promise<object> {
  const { isFailing, isHung } = (await sim.view())[0]!;
  return { isFailing, isHung };
}

/** Tells the call's fence that a later owner's stamp has refused a write. */
function refuse({ lane: { fence, token } }: Call): void {
  const Item = { [`fence:${fence.name}`]: { N: `${token + 1}` } };
  fence.refused(Object.assign(new Error(), { name: 'ConditionalCheckFailedException', Item }));
}

/** The codes of the errors if the work throws this once its worker is closing. */
async function reportsWhileStopping(errorOf: (call: Call) => unknown): Promise<string[]> {
  const [sim, a] = await shards(async (call) => {
    await untilAborted(call);
    throw errorOf(call);
  });
  await sim.answer(a.worker!.close());
  return codesOf(sim);
}

export const FAILURES = [
  scenario('two lanes fail with the error of a request', async () => {
    const cause = new TenureError('RequestFailed', 'Another table is down.');
    const throws = () => Promise.reject(cause);
    const [sim] = await shards(inTurn(throws), { lanes: 2 });
    await sim.pass(LEASE_MS);
    const reports = sim.errors.map(({ code, details, cause }) => [code, details.pool, details.lane, cause]);
    const expected = [0, 1].map((lane) => ['WorkFailed', 'feed', lane, cause]);
    same('each failure is reported with its lane', reports.sort(), expected);
  }),

  scenario('a lane keeps failing, and then stops', async () => {
    let isLast = false;
    const [sim, a] = await shards(async (call) => {
      if (isLast) await untilAborted(call);
      throw new Error(isLast ? 'the last' : 'one of many');
    });
    await callOf(sim, 3, 'it fails three times');
    must('the first failures are all reported', sim.errors.length >= 3);
    await sim.pass(10 * RENEW_MS);
    must('a failing lane reports at most once per heartbeat', sim.errors.length <= 13);
    must('a failing lane keeps reporting', sim.errors.length >= 11);
    const count = sim.errors.length;
    await sim.until('it has just reported', () => sim.errors.length > count);
    isLast = true;
    await callOf(sim, sim.calls.length, 'the last call starts');
    await sim.answer(a.worker!.close());
    must('the last failure is reported', sim.errors.at(-1)!.message.includes('the last'));
  }),

  scenario("a lane's work throws while it stops", async () => {
    same('its own abort is silent', await reportsWhileStopping(({ lane }) => lane.signal.reason), []);
    same('another error is reported', await reportsWhileStopping(() => new Error('flush failed')), ['WorkFailed']);
    const refusal = new TenureError('LeadershipLost', 'The checkpoint was refused.');
    same('a refused save is reported', await reportsWhileStopping(() => refusal), ['WorkFailed']);
    const [sim] = await shards(inTurn(() => AbortSignal.abort().throwIfAborted()));
    same("another signal's abort is reported", codesOf(sim), ['WorkFailed']);
  }),

  scenario('a lane fails, and nobody listens', async () => {
    const failFor = (listens: boolean) => async () => (await shards(fails, { listens }))[0].pass(LEASE_MS);
    same('the first failure is a warning', (await warningsOf(failFor(false))).length, 1);
    same('a listener gets no warning', await warningsOf(failFor(true)), []);
  }),

  scenario('a lane fails twice, and another three times', async () => {
    const [twice] = await shards(inTurn(fails, fails));
    must('two failures are not shown', !(await isEverFailing(twice, LEASE_MS)));
    const [sim] = await shards(inTurn(fails, fails, fails));
    await sim.pass(LEASE_MS / 2);
    same('three failures are shown', await troubleOf(sim), { isFailing: true, isHung: false });
    await sim.pass(LEASE_MS);
    must('a call that lasts a lease clears them', !(await isEverFailing(sim, POLL_MS)));
  }),

  scenario('a lane fails often, but makes progress', async () => {
    const [saving] = await shards(async (call) => {
      await call.lane.checkpoint.save(call.nth);
      fails(call);
    });
    must('a changed checkpoint is progress', !(await isEverFailing(saving, 2 * LEASE_MS)));
    const [returning] = await shards((call) => call.nth % 3 < 2 && fails(call));
    must('a return is progress', !(await isEverFailing(returning, 2 * LEASE_MS)));
  }),

  scenario('a lane fails slowly, or saves the same checkpoint', async () => {
    const [slow] = await shards(failsAfter(1.5 * LEASE_MS));
    must('a long timeout is no progress', await isEverFailing(slow, 6 * LEASE_MS));
    const [backingOff] = await shards((call) => failsAfter(LEASE_MS * 2 ** Math.min(call.nth, 4))(call));
    await backingOff.pass(20 * LEASE_MS);
    must('a backoff that doubles is no progress', await isEverFailing(backingOff, POLL_MS));
    const [stuck] = await shards((call) => call.lane.checkpoint.save(7).then(() => fails(call)));
    must('the same checkpoint is no progress', await isEverFailing(stuck, LEASE_MS));
  }),

  scenario('all lanes of one worker fail', async () => {
    const [sim] = await shards(untilAborted, { lanes: 4 });
    sim.addOwner('broken', fails);
    await sim.pass(12 * LEASE_MS);
    const lanes = (await sim.view()).map(({ owner, isFailing }) => `${owner} ${isFailing}`);
    same('they are shown, and stay', lanes.sort(), ['a false', 'a false', 'broken true', 'broken true']);
    same('the other lanes are not interrupted', sim.calls.filter(({ owner }) => owner.id === 'a').length, 4);
  }),

  scenario('a slow call outlasts an outage', async () => {
    const [sim] = await shards(
      inTurn(({ sleep }) => sleep(12 * LEASE_MS)),
      { drainMs: DRAIN_MS },
    );
    sim.outage = true;
    await sim.pass(1.5 * LEASE_MS);
    sim.outage = false;
    await sim.pass(8 * LEASE_MS);
    same('no call starts beside it', sim.calls.length, 1);
    same('it is reported once', codesOf(sim).filter((code) => code === 'WorkOverran').length, 1);
    same('the waiting lane is shown', await troubleOf(sim), { isFailing: true, isHung: true });
    await callOf(sim, 1, 'the lane continues when the call has returned', 3 * LEASE_MS);
    await sim.pass(2 * POLL_MS);
    same('the lane is healthy again', await troubleOf(sim), { isFailing: false, isHung: false });
  }),

  scenario('a call hangs after a refused write', async () => {
    const [sim] = await shards(inTurn(hangs), { drainMs: DRAIN_MS });
    refuse(sim.calls[0]!);
    must('a refused write ends the term', sim.calls[0]!.lane.signal.aborted);
    await sim.pass(DRAIN_MS - POLL_MS);
    same('it has `drainMs` to stop', codesOf(sim), []);
    await sim.pass(3 * DRAIN_MS);
    same('no call starts beside it', [sim.calls.length, codesOf(sim)], [1, ['WorkOverran']]);
    same('the waiting lane is shown', await troubleOf(sim), { isFailing: true, isHung: true });
  }),

  scenario('a call hangs, and its health check fails', async () => {
    let isHealthy = false;
    const [sim] = await shards(inTurn(hangs), { drainMs: DRAIN_MS, healthCheck: () => isHealthy });
    await sim.until('its signal aborts', () => sim.calls[0]!.lane.signal.aborted);
    isHealthy = true;
    await sim.pass(DRAIN_MS - REQUESTS_MS);
    same('it has `drainMs` to stop', sim.calls.length, 1);
    await callOf(sim, 1, 'the lane continues without it', 2 * POLL_MS);
    same('both are reported', codesOf(sim), ['HealthCheckFailed', 'WorkOverran']);
  }),

  scenario('a call is slow to stop while its worker closes', async () => {
    const [sim, a] = await shards(({ sleep }) => sleep(3 * DRAIN_MS), { drainMs: DRAIN_MS });
    await sim.answer(a.worker!.close());
    await sim.pass(3 * DRAIN_MS);
    same('a closing worker reports no overrun', codesOf(sim), []);
  }),
];
