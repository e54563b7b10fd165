/**
 * Group commit with the real SDK, against a model that executes the calls one after the other. TENURE_SEED sets the
 * first seed, and FUZZ_RUNS the number of seeds.
 */
import { afterEach, beforeAll, beforeEach, expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { SeededRandom } from '../../../lib/base/seeded-random.js';
import { answeredTable, fenceOf } from '../../support/answered-table.js';
import { type Action, holds, itemOf, TransactionTable, wait } from '../../support/simulation/transaction-table.js';

const FIRST_SEED = Number(process.env.TENURE_SEED ?? 1);
const SEEDS = Number(process.env.FUZZ_RUNS ?? 150);

// The SDK's first request reads files, for which virtual time would not wait.
beforeAll(() => fenceOf().write(answeredTable().documents, [itemOf({ row: 'r', call: 0 })]));
beforeEach(() => void vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] }));
afterEach(() => {
  vi.useRealTimers();
  vi.restoreAllMocks();
});

interface Call {
  readonly number: number;
  readonly term: number;
  readonly actions: Action[];
  outcome?: 'committed' | 'failed condition' | 'invalid' | 'fenced' | 'unconfirmed' | 'aborted' | 'other';
  error?;
  /** How many transactions had committed when it ended. */
  logLength?: number;
}

function outcomeOf(error, fence): Call['outcome'] {
  if (error === 'aborted') return 'aborted';
  if (error.code === 'RequestFailed') return 'unconfirmed';
  if (error.name === 'ValidationException') return 'invalid';
  if (fence.refused(error)) return 'fenced';
  return error.CancellationReasons?.some(({ Code }) => Code === 'ConditionalCheckFailed')
    ? 'failed condition'
    : 'other';
}

/** Each seed has its own mix of faults, and every third has none. */
async function run(seed: number) {
  const random = new SeededRandom(seed);
  const jitter = random.fork();
  vi.spyOn(Math, 'random').mockImplementation(() => jitter.unit());
  vi.spyOn(systemRandom, 'unit').mockImplementation(() => jitter.unit());
  const isCalm = seed % 3 === 0;
  const rate = (most: number) => (isCalm || random.withProbability(0.5) ? 0 : random.between(0, most));
  const faults = { lostRequest: rate(0.2), lostReply: rate(0.2), lateArrival: rate(0.4), throttled: rate(0.3) };
  const table = new TransactionTable(random, { ...faults, rival: rate(0.3) });
  const { documents } = answeredTable((_n, request) => table.answer(request));
  if (rate(1) > 0.2) {
    const hedge = (next) => (request) =>
      Promise.race([next(request), wait(random.between(0, 20)).then(() => next(request))]);
    documents.middlewareStack.add(hedge, { step: random.pick(['initialize', 'finalizeRequest', 'deserialize']) });
  }

  const [aborts, changes] = [rate(0.3), rate(0.3)];
  const [rows, conditions] = [random.pick([6, 40, 400]), random.pick([0.05, 0.4])];
  const fences = [fenceOf(1)];
  const calls: Call[] = [];
  const write = (): void => {
    const number = calls.length;
    const names = new Set(
      Array.from({ length: random.pick([1, 1, 3]) }, () => `r${Math.floor(random.between(0, rows))}`),
    );
    const actions = [...names].map((row) => ({
      ...{ row, call: number },
      ...(random.withProbability(conditions) && { parity: random.pick([0, 1]) }),
      ...(random.withProbability(0.01) && { isInvalid: true }),
    }));
    // A deposed leader does not know it, and goes on for a while.
    const fence = random.withProbability(0.9) ? fences.at(-1) : random.pick(fences);
    const call: Call = { number, term: fence.term, actions };
    calls.push(call);
    const abort = new AbortController();
    if (random.withProbability(aborts)) void wait(random.between(0, 60)).then(() => abort.abort('aborted'));
    const groupCommit = random.withProbability(0.95) ? { keys: ['id'] } : undefined;
    void fence.write(documents, actions.map(itemOf), { signal: abort.signal, groupCommit }).then(
      () => Object.assign(call, { outcome: 'committed', logLength: table.log.length }),
      (error) => Object.assign(call, { outcome: outcomeOf(error, fence), error }),
    );
  };
  void (async () => {
    while (calls.length < 40) {
      for (let burst = random.pick([1, 3, 8, 25]); burst > 0; burst -= 1) write();
      await wait(random.between(0, 30));
      if (!random.withProbability(changes)) continue;
      await table.raise();
      fences.push(fenceOf(table.term));
    }
  })();
  do await vi.runAllTimersAsync();
  while (await vi.advanceTimersByTimeAsync(0).then(() => vi.getTimerCount() > 0));
  return { calls, table, isCalm };
}

function check({ calls, table, isCalm }: Awaited<ReturnType<typeof run>>): string[] {
  const violations = [];
  const model = new Map<string, number>();
  /** The rows of calls that have committed although they were rejected. Those may have committed out of order. */
  const unordered = new Set<string>();
  const lastCommit = new Map<string, number>();

  for (const call of calls.toSorted((a, b) => a.term - b.term)) {
    const { number, term, actions, outcome, error } = call;
    const demand = (isMet: boolean, rule: string) => isMet || violations.push(`${rule} (call ${number}: ${outcome})`);
    const commits = [...table.log.entries()].filter(([, one]) => one.actions.some((action) => action.call === number));
    const [[position, commit] = []] = commits;
    const own = commit?.actions.filter((action) => action.call === number);
    const isInvalid = actions.some((action) => action.isInvalid);

    demand(outcome !== undefined, 'every call ends');
    demand(commits.length <= 1, 'no call commits twice');
    demand(commit === undefined || commit.term === term, "no call commits after a later leader's raise");
    demand(commit === undefined || own.length === actions.length, 'a call commits as a whole');
    demand(outcome !== 'committed' || position < call.logLength, 'a call that succeeds has committed');
    demand(outcome !== 'invalid' || isInvalid, "no call gets another's error");
    demand(outcome !== 'fenced' || term < table.term, 'only a later leader refuses a call');
    demand(
      !isCalm || ['committed', 'failed condition', 'invalid'].includes(outcome),
      'without faults, each call is decided',
    );
    if (error?.CancellationReasons !== undefined) {
      const reasons = error.CancellationReasons;
      const areOwn = actions.every(({ row }, n) => [undefined, row].includes(reasons[n]?.Item?.id?.S));
      demand(areOwn && reasons.length === actions.length + 1, 'a cancellation has the indexes and items of its call');
    }
    // A call that is sent alone behaves as a plain one: an error can follow a request that commits later.
    const wasShared = commit !== undefined && commit.actions.length > actions.length;
    demand(
      !wasShared || ['committed', 'unconfirmed', 'aborted'].includes(outcome),
      'an unknown outcome is reported as such',
    );

    const isOrdered = actions.every(({ row }) => !unordered.has(row));
    const wouldCommit = !isInvalid && actions.every((action) => holds(action, model.get(action.row)));
    if (isOrdered && outcome === 'committed') demand(wouldCommit, 'a call succeeds only if it does in the model');
    if (isOrdered && outcome === 'failed condition')
      demand(!wouldCommit, 'a condition fails only if it does in the model');
    for (const { row } of commit === undefined ? [] : actions) {
      model.set(row, (model.get(row) ?? 0) + 1);
      if (outcome !== 'committed') continue;
      demand(position > (lastCommit.get(row) ?? -1), 'calls on one item keep their order');
      lastCommit.set(row, position);
    }
    if (commit !== undefined && outcome !== 'committed') for (const { row } of actions) unordered.add(row);
  }
  return violations;
}

test('grouped calls behave as if they were sent one after the other', async () => {
  const seen = new Set<string>();
  for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed += 1) {
    const result = await run(seed);
    const violations = check(result);
    if (violations.length > 0)
      throw new Error(`${violations.slice(0, 10).join('; ')}. To repeat: TENURE_SEED=${seed} FUZZ_RUNS=1`);
    for (const { outcome } of result.calls) seen.add(outcome);
    if (result.table.log.some(({ actions }) => actions.length > 10)) seen.add('a large group');
    vi.restoreAllMocks();
  }
  if (SEEDS >= 150) expect([...seen]).toHaveLength(8); // every kind of outcome has occurred
}, 3_600_000);
