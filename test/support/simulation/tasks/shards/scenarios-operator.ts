/** Directed scenarios of an operator who changes a lane's checkpoint. */
import { NO_FAULT } from '../../../required-faults.js';
import { must, scenario } from '../cluster/directed.js';
import { PROTECTED } from '../cluster/guardians.js';
import type { Process } from '../cluster/simulation.js';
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
import { ShardSimulation, type Work } from './simulation.js';

type Script = Process['script'];

/** Within this time, the owner has read the plan, waited for a poll and raised the fence. */
const RESTART_MS = 2 * POLL_MS + REQUESTS_MS;

/** Saves 41, and then retries the next message for ever. */
const poisoned: Work = async (call) => {
  if (call.from === undefined) await call.lane.checkpoint.save(41);
  await untilAborted(call);
};

/** Counts up in transactions, as fast as it can. */
const busy: Work = async ({ lane: { signal, checkpoint, number }, owner: { documents } }) => {
  while (!signal.aborted) {
    const next = ((checkpoint.value as number | undefined) ?? 0) + 1;
    await checkpoint.save(next, { documents, items: [effectOf(number, next)] });
  }
};

/** A script that gives the first write to a fence this fault, and the later ones another. */
function atFenceWrites(first: ReturnType<Script>, later?: ReturnType<Script>): Script {
  let writes = 0;
  return (what) => {
    if (what !== 'UpdateItem fence') return undefined;
    writes += 1;
    return writes === 1 ? first : later;
  };
}

async function stuckAt41(lanes = 1): Promise<ShardSimulation> {
  const [sim] = await shards(poisoned, { lanes });
  await sim.pass(POLL_MS);
  return sim;
}

export const OPERATOR = [
  scenario("an operator skips a lane's message", async () => {
    const sim = await stuckAt41(2);
    const lane = sim.addOperator().pool.lane(1);
    same('the checkpoint can be read', await sim.answer(lane.checkpointStatus()), { value: 41 });
    const refusal = await sim.answer(lane.setCheckpoint(42, { expect: 40 }));
    same('another expectation changes nothing', refusal, { changed: false, previous: 41 });
    await sim.pass(LEASE_MS);
    same('a read and a refusal interrupt nothing', sim.calls.length, 2);
    const old = sim.calls.find((call) => call.lane.number === 1)!.lane;
    const change = await sim.answer(lane.setCheckpoint(42, { expect: 41 }));
    same('the change is reported', change, { changed: true, previous: 41 });
    const write = await failureOf(sim, () => old.fence.write(sim.workers[0]!.documents, [effectOf(1, 42)]));
    same('the running call can commit nothing more', write?.name, 'TransactionCanceledException');
    const next = await callOf(sim, 2, 'the work is interrupted', RESTART_MS);
    await sim.pass(LEASE_MS);
    same('the other lane is not interrupted', [sim.calls.length, codesOf(sim)], [3, []]);
    same('it continues from the new value', [next.lane.number, next.from, old.signal.aborted], [1, 42, true]);
    must('it has a higher token', next.lane.token > old.token);
    await sim.answer(sim.addOperator().pool.lane(0).resetCheckpoint());
    same('a reset removes the value', (await callOf(sim, 3, 'a second change interrupts too')).from, undefined);
  }),

  scenario("an owner saves its cursor as it stops, after an operator's change", async () => {
    const [sim] = await shards(
      inTurn(async (call) => {
        await untilAborted(call);
        await call.lane.checkpoint.save(41);
      }),
    );
    await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(42));
    same("the operator's value stays", (await callOf(sim, 1, 'the work is interrupted')).from, 42);
    const reports = sim.errors.map(({ code, cause }) => [code, (cause as { code?: string }).code]);
    same('the refused save is reported', reports, [['WorkFailed', 'LeadershipLost']]);
  }),

  scenario('an operator interrupts a lane again and again', async () => {
    const sim = await stuckAt41();
    const lane = sim.addOperator().pool.lane(0);
    for (let nth = 1; nth <= 4; nth += 1) {
      await sim.answer(lane.setCheckpoint(41 + nth));
      await callOf(sim, nth, 'the work is interrupted');
    }
    await sim.pass(2 * POLL_MS);
    must("an operator's change is no failure", !(await sim.view())[0]!.isFailing);
  }),

  scenario('an operator changes the checkpoint of a slow call', async () => {
    const [sim] = await shards(
      inTurn(({ sleep }) => sleep(4 * LEASE_MS)),
      { drainMs: LEASE_MS },
    );
    await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(42));
    await sim.pass(2 * LEASE_MS);
    same('no call runs beside it', sim.calls.length, 1);
    const next = await callOf(sim, 1, 'the lane continues after it', 2 * LEASE_MS + RESTART_MS);
    same('it is reported', [next.from, codesOf(sim)], [42, ['WorkOverran']]);
  }),

  scenario('an operator writes before the owner has the reply to its raise', async () => {
    const [sim, a] = await shards(inTurn(fails), { pollMs: 100 });
    const token = sim.fence(0)!.term!.N;
    a.script = atFenceWrites({ landsAfterMs: 1, answers: true, answersAfterMs: 600 }, 'hangs');
    await sim.until('the fence is raised', () => sim.fence(0)!.term!.N !== token);
    await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(42));
    await callOf(sim, 1, 'the reply arrives');
    a.script = NO_FAULT;
    same('the call has missed the change', sim.calls[1]!.from, undefined);
    same('the next has it', (await callOf(sim, 2, 'the work is interrupted')).from, 42);
  }),

  scenario('an operator sets the checkpoint of a pool that has never been used', async () => {
    const sim = new ShardSimulation(1);
    const change = await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(42));
    same('the change creates no plan', [change, sim.plan], [{ changed: true, previous: undefined }, undefined]);
    sim.addOwner('a', untilAborted);
    same('the first call starts from it', (await callOf(sim, 0, 'the work starts', 3 * LEASE_MS)).from, 42);
  }),

  scenario("a lane's first owner comes between an operator's read and write", async () => {
    const sim = new ShardSimulation(1);
    const operator = sim.addOperator();
    operator.script = atFenceWrites({ landsAfterMs: 2_500, answers: true });
    sim.addOwner('a', poisoned, { pollMs: 100 });
    const change = await sim.answer(operator.pool.lane(0).setCheckpoint(42));
    same('the change is repeated', change, { changed: true, previous: 41 });
    same('the work continues from it', (await callOf(sim, 1, 'the work is interrupted')).from, 42);
  }),

  scenario('a distant operator changes a busy lane whose owners have `wake`', async () => {
    const sim = new ShardSimulation(1);
    sim.protect = () => PROTECTED;
    for (const id of 'ab') sim.addOwner(id, busy);
    await callOf(sim, 0, 'the work starts', 3 * LEASE_MS);
    const lane = sim.addOperator(400).pool.lane(0);
    for (let value = 10_000; value <= 60_000; value += 10_000) {
      const { changed, previous } = await sim.answer(lane.setCheckpoint(value));
      const isLastSave = (record: number) => sim.data.items.has(`effects#0 ${record}`);
      must('no owner overtakes the operator', changed);
      must('the result has the value that was replaced', isLastSave(+previous!) && !isLastSave(+previous! + 1));
      await sim.until('the work continues from it', () => sim.calls.at(-1)!.from === value, RESTART_MS);
    }
    must('the writes have met transactions', sim.data.conflicts > 0);
  }),

  scenario('an owner moves the checkpoint that a distant operator expects', async () => {
    const sim = await stuckAt41();
    const operator = sim.addOperator();
    operator.script = atFenceWrites({ landsAfterMs: 900, answers: true });
    const change = operator.pool.lane(0).setCheckpoint(42, { expect: 41 });
    await sim.pass(REQUESTS_MS);
    await sim.answer(sim.calls[0]!.lane.checkpoint.save(50));
    same('the table compares the expected value', await sim.answer(change), { changed: false, previous: 50 });
    await sim.pass(LEASE_MS);
    same('nothing changes', [sim.checkpoint(), sim.calls.length], [50, 1]);
  }),

  scenario("transactions occupy a lane's fence while an operator writes", async () => {
    const sim = await stuckAt41();
    sim.data.occupy(sim.fenceKey(0), 4_000);
    const began = sim.world.now;
    await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(42));
    must('the write takes the first gap', sim.world.now - began < 4_000 + REQUESTS_MS / 2);
  }),

  scenario("the reply to an operator's change is lost, and the work goes on", async () => {
    const [sim] = await shards(busy);
    const operator = sim.addOperator();
    await sim.pass(POLL_MS);
    let applied = 0;
    sim.operated = () => {
      applied += 1;
    };
    // Every write loses its reply until one is applied, because some meet a transaction.
    operator.script = (what) =>
      what === 'UpdateItem fence' && applied === 0 ? { landsAfterMs: 1, answers: false } : undefined;
    const failure = await failureOf(sim, async () =>
      must('changed', (await operator.pool.lane(0).setCheckpoint(1_000)).changed),
    );
    same('the operator recognises its own change', failure?.message, undefined);
    same('the change applies once', applied, 1);
    must('the work has gone on from it', (sim.checkpoint() as number) > 1_000);
  }),

  scenario('two operators change one lane', async () => {
    const sim = await stuckAt41();
    const slow = sim.addOperator();
    slow.script = atFenceWrites({ landsAfterMs: 900, answers: true });
    const overtaken = slow.pool
      .lane(0)
      .setCheckpoint(42)
      .catch(({ code }) => code);
    await sim.pass(REQUESTS_MS);
    await sim.answer(sim.addOperator().pool.lane(0).setCheckpoint(50));
    same('the later write is refused', [await sim.answer(overtaken), sim.checkpoint()], ['Busy', 50]);
    await sim.answer(slow.pool.lane(0).setCheckpoint(60));
    same('it can be repeated', sim.checkpoint(), 60);
  }),

  scenario('an operator gets no reply at all', async () => {
    const sim = await stuckAt41();
    const operator = sim.addOperator();
    operator.script = atFenceWrites({ ...FAILS, landsAfterMs: 1 }, FAILS);
    const failure = await failureOf(sim, () => operator.pool.lane(0).setCheckpoint(42));
    same('the outcome is unknown', failure?.code, 'RequestFailed');
    same('it continues from the value', (await callOf(sim, 1, 'the owner is told all the same')).from, 42);
  }),

  scenario('an operator cannot tell the owner', async () => {
    const sim = await stuckAt41();
    const operator = sim.addOperator();
    operator.script = (what) => (what === 'UpdateItem plan' ? FAILS : undefined);
    const failure = await failureOf(sim, () => operator.pool.lane(0).setCheckpoint(42));
    same('the error says that the value has changed', [failure?.details.changed, sim.checkpoint()], [true, 42]);
    operator.script = NO_FAULT;
    await sim.answer(operator.pool.lane(0).setCheckpoint(42));
    same('the same value again interrupts it', (await callOf(sim, 1, 'the work is interrupted')).from, 42);
  }),

  scenario("an operator's change is invalid or aborted", async () => {
    const sim = await stuckAt41();
    const { pool } = sim.addOperator();
    const codeOf = async (call: () => unknown) => (await failureOf(sim, call))?.code;
    same('a lane that the pool lacks is refused', await codeOf(() => pool.lane(1).setCheckpoint(1)), 'BadOption');
    same('so is reading it', await codeOf(() => pool.lane(1).checkpointStatus()), 'BadOption');
    same('undefined is refused', await codeOf(() => pool.lane(0).setCheckpoint(undefined)), 'BadOption');
    const abort = new AbortController();
    sim.world.after(0.01, () => abort.abort());
    const failure = await failureOf(sim, () => pool.lane(0).setCheckpoint(1, { signal: abort.signal }));
    same('an abort during the reads changes nothing', [failure?.name, sim.checkpoint()], ['AbortError', 41]);
  }),

  scenario("a lane's owner runs release 0.15", async () => {
    const sim = await stuckAt41();
    const ack = sim.data.items.values().find(({ sk }) => sk!.S!.includes('#worker#'))!;
    delete ack.failing; // only that tells the releases apart
    const lane = sim.addOperator().pool.lane(0);
    const failure = await failureOf(sim, () => lane.setCheckpoint(42));
    same('the change is refused', [failure?.code, sim.checkpoint()], ['BadOption', 41]);
    must('the error names the owner', failure!.message.includes('owner "a" runs release 0.15'));
    sim.kill(sim.workers[0]!);
    sim.start('registrar');
    await sim.until('it has expired', () => !sim.memberIds().includes('a'));
    same('a dead owner is no obstacle', (await failureOf(sim, () => lane.setCheckpoint(42)))?.code, undefined);
  }),
];
