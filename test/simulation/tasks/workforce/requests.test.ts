/** The requests that an ordered list and the wait for a result take. */
import { describe, expect, test } from 'vitest';
import type { SubmitOptions } from '../../../../lib/tasks/workforce/index.js';
import { optional } from '../../../support/required-faults.js';
import { LEASE_MS } from '../../../support/simulation/tasks/cluster/table.js';
import { workforceOf } from '../../../support/simulation/tasks/workforce/setup.js';
import { WorkforceSimulation } from '../../../support/simulation/tasks/workforce/simulation.js';

const POLL_MS = LEASE_MS / 10;

describe('an ordered list', () => {
  const keysOf = (length: number): string[] => Array.from({ length }, (_, n) => `t${n}`);

  function submitter() {
    const sim = new WorkforceSimulation(1);
    const { pool } = sim.addWorker('a', { does: 'nothing' });
    const serve = sim.work.serve.bind(sim.work);
    let sizes: number[] = [];
    sim.work.serve = (command) => {
      const { TransactItems } = command.input as { TransactItems?: unknown[] };
      if (TransactItems !== undefined) sizes.push(TransactItems.length);
      return serve(command);
    };
    /** Returns which tasks were created, and the number of items in each transaction. */
    return async (keys: readonly string[], options?: SubmitOptions) => {
      sizes = [];
      const tasks = keys.map((key) => ({ payload: {}, key, group: 'g', ordered: true, ...options }));
      const reports = await sim.answer(pool.submitAll(tasks));
      return { created: reports.map(({ created }) => created), sizes };
    };
  }

  test('takes one transaction for each 25 tasks', async () => {
    expect(await submitter()(keysOf(60))).toEqual({ created: Array(60).fill(true), sizes: [51, 51, 21] });
  });

  test('that is repeated costs one large cancelled transaction, and its new tasks are batched again', async () => {
    const submit = submitter();
    await submit(keysOf(30));
    expect(await submit(keysOf(60))).toEqual({
      created: [...Array(30).fill(false), ...Array(30).fill(true)],
      sizes: [51, ...Array(50).fill(3), 21],
    });
  });

  test('is stored one by one with `replace`', async () => {
    expect((await submitter()(keysOf(3), { replace: true })).sizes).toEqual([3, 3, 3]);
  });

  test('is stored one by one if it has a key twice', async () => {
    expect(await submitter()(['x', 'y', 'x'])).toEqual({ created: [true, true, false], sizes: [3, 3, 3] });
  });
});

describe('a result from a worker of the same pool object', () => {
  test.each([
    ['returns', { isPlain: true }, 'done'],
    ['completes in its own transaction', { pays: true }, 'done'],
    ['fails', { fails: 1 }, 'failed'],
  ])('arrives without waiting for a poll if the handler %s', async (_, script, state) => {
    const [sim, a] = await workforceOf(1);
    const { pool, machine } = a!;
    const ask = async () => {
      const startedAt = machine.clock.now().mono;
      const { key } = await pool.submit({ ...script, takesMs: 200 }, { maxTries: 1 });
      const result = await pool.result(key);
      return { state: result.state, tookMs: machine.clock.now().mono - startedAt };
    };
    const answer = await sim.answer(ask());
    expect(answer.state).toBe(state);
    expect(answer.tookMs).toBeLessThan(POLL_MS / 2);
  });

  test('does not make gather() read its other keys after each task', async () => {
    const [sim, a] = await workforceOf(1, { concurrency: 1 });
    const { pool } = a!;
    let reads = 0;
    a!.script = optional((what) => {
      if (what.startsWith('BatchGetItem')) reads += 1;
      return undefined;
    });
    const gather = async () => {
      const keys = await pool.scatter(Array(20).fill({ payload: { isPlain: true }, group: 'g', ordered: true }));
      let results = 0;
      for await (const _ of pool.gather(keys)) results += 1;
      return results;
    };
    expect(await sim.answer(gather())).toBe(20);
    expect(reads).toBeGreaterThan(0);
    expect(reads, 'waking each key takes two reads for each task').toBeLessThan(20);
  });
});
