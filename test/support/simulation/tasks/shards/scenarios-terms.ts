/** Directed scenarios of a lane's terms and tokens. */
import { NO_FAULT } from '../../../required-faults.js';
import { must, scenario } from '../cluster/directed.js';
import { LEASE_MS } from '../cluster/table.js';
import {
  callOf,
  codesOf,
  FAILS,
  fails,
  failureOf,
  inTurn,
  POLL_MS,
  REQUESTS_MS,
  same,
  shards,
  untilAborted,
} from './directed.js';
import { effectOf } from './ledger.js';
import type { Call } from './simulation.js';
import { numberIn } from './token-checker.js';

async function savesAndFails(call: Call): Promise<void> {
  await call.lane.checkpoint.save(7);
  fails(call);
}

export const TERMS = [
  scenario("a lane's work throws, and a branch of it writes later", async () => {
    const [sim, { documents }] = await shards(inTurn(savesAndFails));
    const next = await callOf(sim, 1, 'the work is called again');
    const { signal, token, checkpoint, fence } = sim.calls[0]!.lane;
    must('a failure aborts the signal', signal.aborted);
    must('the next call has a higher token', next.lane.token > token);
    same('the next call starts from the checkpoint', [next.from, next.lane.signal.aborted], [7, false]);
    const items = [effectOf(0, 1)];
    const save = await failureOf(sim, () => checkpoint.save(8, { documents, items }));
    same('a late save is refused', [save?.code, sim.checkpoint()], ['LeadershipLost', 7]);
    const write = await failureOf(sim, () => fence.write(documents, items));
    must('a late fenced write is refused', fence.refused(write));
    await sim.answer(next.lane.resetCheckpoint());
    same('the next call can write', sim.checkpoint(), undefined);
  }),

  scenario("one lane's health check fails", async () => {
    let sick: number | undefined;
    const [sim] = await shards(untilAborted, { lanes: 2, healthCheck: (_, { number }) => number !== sick });
    await sim.pass(3 * LEASE_MS);
    same('a check that passes interrupts nothing', sim.calls.length, 2);
    const [first, other] = sim.calls;
    sick = first!.lane.number;
    const next = await callOf(sim, 2, 'a failed health check ends the term');
    must('the next call has a higher token', next.lane.number === sick && next.lane.token > first!.lane.token);
    same('only that lane stops', [first!.lane.signal.aborted, other!.lane.signal.aborted], [true, false]);
    same('the failure is reported', codesOf(sim), ['HealthCheckFailed']);
  }),

  scenario("a lane's work starts a consumer once, and returns", async () => {
    async function consume({ lane, sleep }: Call): Promise<void> {
      for (let offset = 1; !lane.signal.aborted; offset += 1) {
        await lane.checkpoint.save(offset);
        await sleep(POLL_MS);
      }
    }
    const [sim, a] = await shards((call) => void (call.nth === 0 && consume(call).catch(() => {})));
    await sim.pass(2 * LEASE_MS);
    must('a return does not end the term', (sim.checkpoint() as number) >= 18);
    same('all calls have one token', new Set(sim.calls.map(({ lane }) => lane.token)).size, 1);
    must('the work is called once per poll', Math.abs(sim.calls.length - 20) <= 1);
    await sim.answer(a.worker!.close());
    must('the end of the lane aborts the signal', sim.calls[0]!.lane.signal.aborted);
    same('nothing is reported', codesOf(sim), []);
  }),

  scenario('lanes fail for minutes, and then move', async () => {
    const [sim, a] = await shards((call) => (call.owner.id === 'a' ? fails : untilAborted)(call), { lanes: 4 });
    await sim.pass(LEASE_MS);
    const writes = sim.planWrites;
    await sim.pass(24 * LEASE_MS);
    const starts = sim.calls.filter(({ lane }) => lane.number === 0).map(({ startedAt }) => startedAt);
    const delays = [...starts.slice(1), sim.world.now].map((at, n) => at - starts[n]!);
    must('the delay does not grow', Math.max(...delays) < POLL_MS + REQUESTS_MS);
    must('a failed call is not repeated at once', Math.min(...delays.slice(0, -1)) >= POLL_MS);
    must('one write of the plan provides many tokens', sim.planWrites - writes <= 3);
    sim.kill(a);
    const highest = Math.max(...sim.calls.map(({ lane }) => lane.token));
    const count = sim.calls.length;
    sim.addOwner('b', untilAborted);
    const next = await callOf(sim, count, 'the lanes move', 6 * LEASE_MS);
    must("the next owner's token is higher", next.lane.token > highest);
  }),

  scenario('a lane is revoked while its owner needs a token', async () => {
    // The revocation must fall between the owner's last poll and its request for a token, so every phase is tried.
    for (let delayMs = 0; delayMs < 2 * POLL_MS; delayMs += POLL_MS / 5) {
      const { promise, reject } = Promise.withResolvers();
      const [sim, a] = await shards(inTurn(() => promise));
      same('its first token is its last', sim.calls[0]!.lane.token, numberIn(sim.plan, 'rev'));
      sim.addOwner('b', untilAborted);
      void a.cluster.override('a', 'draining');
      sim.world.after(delayMs, () => reject(new Error('The partner is down')));
      await sim.until('the lane is taken away', () => a.worker!.lanes.length === 0);
    }
  }),

  scenario('a worker closes while it cannot get a token', async () => {
    const [sim, a] = await shards(inTurn(({ sleep }) => sleep(POLL_MS).then(fails), fails, fails));
    a.script = (what) => (what === 'UpdateItem plan' ? FAILS : undefined);
    await sim.pass(LEASE_MS);
    must('it has no token', sim.calls.length < 4);
    let isClosed = false;
    void a.worker!.close().then(() => {
      isClosed = true;
    });
    await sim.until('it closes without waiting for the token', () => isClosed, 2 * POLL_MS);
    a.script = NO_FAULT;
  }),

  scenario("a lane's fence is ahead of its owner", async () => {
    const [sim] = await shards(fails);
    await callOf(sim, 3, 'it has many tokens');
    await sim.pass(REQUESTS_MS);
    const rev = numberIn(sim.plan, 'rev');
    sim.fence(0)!.term = { N: `${rev - 10}` };
    const next = await callOf(sim, 4, 'it skips the tokens that the fence has passed', 3 * POLL_MS);
    same('it takes the next token', next.lane.token, rev - 9);
    await sim.pass(REQUESTS_MS);
    sim.fence(0)!.term = { N: '1000000' };
    await sim.pass(LEASE_MS);
    same('no work starts behind the fence', sim.calls.length, 5);
    must('a token that the pool has not issued is reported', codesOf(sim).includes('FenceBlocked'));
  }),

  scenario("a lane's fence cannot be raised", async () => {
    const [sim, a] = await shards(inTurn(fails));
    a.script = (what) => (what === 'UpdateItem fence' ? FAILS : undefined);
    await sim.pass(4 * LEASE_MS);
    same('no work starts without a fence', sim.calls.length, 1);
    must('a lane that cannot start is failing', (await sim.view())[0]!.isFailing);
    must('no error says that a lease is released', !codesOf(sim).includes('FenceBlocked'));
    a.script = NO_FAULT;
    await callOf(sim, 1, 'the work starts again');
  }),
];
