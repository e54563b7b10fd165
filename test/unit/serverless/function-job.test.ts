/** A job whose work is another function, on the virtual clock, which starts at 00:00 UTC. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { healthText, jobViewOf } from '../../../lib/jobs/job-view.js';
import { functionJob } from '../../../lib/serverless/jobs/function/function-job.js';
import { Invoker } from '../../../lib/serverless/jobs/function/invoker.js';
import type { Lambda, LambdaReply } from '../../../lib/serverless/jobs/function/lambda-client.js';
import { JobFunction } from '../../support/job-function.js';
import { sleep } from '../../support/until.js';
import { startVirtualTime } from '../../support/virtual-time.js';

const MINUTE = 60_000;
const START = Date.UTC(2030, 0, 1);
const FIRING = '2030-01-01T00:01:00.000Z';

const reply = (status: number, body: object, headers = {}) => ({ status, headers, body: JSON.stringify(body) });
const refusal = (status: number, type: string) => reply(status, { Message: 'No.' }, { 'x-amzn-errortype': `${type}:` });
const DONE = reply(200, {});
const RAISED = reply(200, { errorType: 'KeyError', errorMessage: 'total' }, { 'x-amz-function-error': 'Unhandled' });
const THROTTLED = refusal(429, 'TooManyRequestsException');
const WAKING = refusal(409, 'SnapStartNotReadyException');
const RESET = { error: new Error('read ECONNRESET'), mayHaveArrived: true };

type Answer = LambdaReply | ((signal: AbortSignal) => Promise<LambdaReply>);
const silence: Answer = (signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve(RESET)));

let fn: JobFunction;
let configuration: LambdaReply;
/** The answers to the next invocations. Later ones succeed. */
let answers: Answer[];
let calls: { at: number; event: string }[];
/** The job's `work.event`. */
let event: string | undefined;
/** The total time of the invoker's invocations. */
let billedMs: number;
let stopTime = () => {};

beforeEach(() => {
  vi.spyOn(systemRandom, 'unit').mockReturnValue(0.5);
  stopTime = startVirtualTime();
  fn = new JobFunction();
  configuration = reply(200, { Timeout: 300 });
  answers = [];
  calls = [];
  event = undefined;
  billedMs = 0;
});
afterEach(async () => {
  await fn.close();
  stopTime();
  vi.restoreAllMocks();
});

const lambda: Lambda = {
  getConfiguration: async () => configuration,
  invoke: async (event, signal) => {
    calls.push({ at: Date.now(), event });
    const answer = answers.shift() ?? DONE;
    return typeof answer === 'function' ? answer(signal) : answer;
  },
};

const status = async () => (await fn.election().jobStatus())!;
const minutes = () => calls.map(({ at }) => Math.floor((at - START) / MINUTE));

/** Invokes a new execution environment in each of these minutes, and waits for all of them. */
async function ticks(from: number, to: number, options = {}, isAlive = () => true): Promise<void> {
  const invocations: Promise<unknown>[] = [];
  for (let minute = from; minute <= to; minute += 1) {
    await sleep(Math.max(0, START + minute * MINUTE + 1_000 - Date.now()));
    const handler = functionJob(
      fn.election(isAlive),
      { lambda, payload: [7], event },
      { cron: '1 * * * *', ...options },
    );
    const startedAt = Date.now();
    const bill = (): void => {
      billedMs += Date.now() - startedAt;
    };
    const context = { getRemainingTimeInMillis: () => startedAt + 15 * MINUTE - Date.now() };
    invocations.push(handler({}, context).then(bill, bill));
  }
  await Promise.all(invocations);
}

test('a function error is a failed try, and the next one starts without a hold', async () => {
  answers = [RAISED];
  await ticks(0, 3, { maxTries: 3 });
  expect(calls.map(({ event }) => JSON.parse(event))).toEqual([
    { job: 'report', firing: FIRING, tries: 0, term: 1, payload: [7] },
    { job: 'report', firing: FIRING, tries: 1, term: 2, payload: [7] },
  ]);
  expect(minutes()).toEqual([1, 1]);
  expect((await status()).runs).toMatchObject([{ outcome: 'done' }, { outcome: 'failed', error: 'KeyError: total' }]);
  expect(await status()).not.toHaveProperty('heldUntil');
  expect(fn.metric('JobFailed')).toContain(1);
});

test('every try sends a given event as it is', async () => {
  event = '{"id": 9007199254740993}';
  answers = [RAISED];
  await ticks(0, 1, { maxTries: 2 });
  expect(calls.map((call) => call.event)).toEqual([event, event]);
});

test('a function that wakes after minutes runs in the first try, even if it is then throttled', async () => {
  answers = [...Array(30).fill(WAKING), THROTTLED];
  await ticks(0, 6);
  expect(calls).toHaveLength(32);
  expect(minutes().at(-1)).toBeGreaterThan(2);
  expect((await status()).runs).toMatchObject([{ outcome: 'done', try: 1 }]);
});

test('a waking function is called only while its timeout fits', async () => {
  configuration = reply(200, { Timeout: 820 });
  answers = Array(100).fill(WAKING);
  await ticks(0, 1);
  expect(Math.round((calls.at(-1)!.at - calls[0]!.at) / 1000)).toBe(69);
  expect((await status()).runs).toMatchObject([{ outcome: 'failed', error: 'SnapStartNotReadyException: No.' }]);
});

test('a call that started nothing is repeated within its try', async () => {
  answers = [THROTTLED, { ...RESET, mayHaveArrived: false }, refusal(502, 'ResourceNotReadyException')];
  await ticks(0, 1);
  expect((await status()).runs).toMatchObject([{ outcome: 'done', try: 1 }]);
});

test.for([
  ['throttling', THROTTLED, 60],
  ['a function that never wakes', WAKING, 300],
  ['a refusal with the status of a server error', refusal(502, 'KMSDisabledException'), 0],
  ['a refusal with the status of a timeout', refusal(408, 'EFSMountTimeoutException'), 0],
  ['a refusal', refusal(403, 'AccessDeniedException'), 0],
] as const)('%s fails the try, without a hold', async ([, answer, seconds]) => {
  answers = Array(100).fill(answer);
  await ticks(0, 1);
  expect(Math.round((calls.at(-1)!.at - calls[0]!.at) / 1000)).toBe(seconds);
  expect((await status()).runs).toMatchObject([{ outcome: 'failed', error: expect.stringMatching(/Exception: No/) }]);
  expect(await status()).not.toHaveProperty('heldUntil');
});

test.for([
  ['a reset connection', RESET, { maxTries: 2 }],
  ['an unlisted name', refusal(502, 'KMSNotReadyException'), { maxTries: 2 }],
  ["a proxy's timeout", reply(408, {}), { maxTries: 2 }],
  ['an error of a mounted file system', refusal(410, 'EFSIOException'), { maxTries: 2 }],
  ['an error of Lambda', refusal(500, 'ServiceException'), { cron: '* * * * *' }],
] as const)("after %s, nothing starts within the function's timeout", async ([, answer, options]) => {
  answers = [answer];
  await ticks(0, 7, options);
  expect(minutes()).toEqual([1, 7]);
});

test('a silent connection is given up when the function must have ended', async () => {
  answers = [silence];
  await ticks(0, 1);
  const [run] = (await status()).runs;
  expect([Math.round(run!.durationMs! / 1000), run!.error]).toEqual([315, expect.stringContaining('unknown')]);
});

test("the hold outlives the invoker, shows in the status, and binds an operator's requests", async () => {
  answers = [RESET];
  void ticks(0, 1, {}, () => calls.length === 0);
  await ticks(2, 2);
  const held = await status();
  expect(held.runs).toMatchObject([{ outcome: 'crashed' }]);
  expect(healthText(jobViewOf(held, Date.now()))).toContain('held until 2030-01-01 00:06:21Z');
  await fn.election().requestRun();
  await fn.election().rerunJob(FIRING);
  await expect(fn.election().removeJob()).rejects.toMatchObject({ code: 'Busy' });
  configuration = reply(200, { Timeout: 3 });
  await ticks(3, 8);
  expect(minutes()).toEqual([1, 7, 8]);
});

test.for([
  ['done', DONE],
  ['failed', RAISED],
] as const)('an invoker that has lost its lease still records `%s`, and lifts the hold', async ([outcome, answer]) => {
  answers = [() => sleep(3 * MINUTE).then(() => answer)];
  const cutOff = ticks(0, 1, {}, () => calls.length === 0 || Date.now() > START + 3 * MINUTE);
  await ticks(2, 2);
  expect((await status()).runs).toMatchObject([{ outcome: 'crashed' }]);
  await cutOff;
  expect((await status()).runs).toMatchObject([{ outcome }]);
  expect(await status()).not.toHaveProperty('heldUntil');
});

test('nothing is invoked unless the hold is stored', async () => {
  const serve = fn.table.serve.bind(fn.table);
  vi.spyOn(fn.table, 'serve').mockImplementation((command) => {
    if (!JSON.stringify(command.input).includes('heldUntil')) return serve(command);
    throw Object.assign(new Error('No.'), { name: 'AccessDeniedException' });
  });
  await ticks(0, 1);
  expect([calls, (await status()).runs[0]!.error]).toEqual([[], expect.stringContaining('was not invoked')]);
});

test.for([
  [4_000, 1],
  [6_000, 2],
] as const)('after a hold that took %i ms to store, the call is sent under hold %i', async ([storeMs, count]) => {
  const holds: number[] = [];
  const place = async (ms: number): Promise<boolean> => {
    holds.push(Date.now() + ms);
    if (holds.length === 1) await sleep(storeMs);
    return true;
  };
  const invoker = new Invoker('report', { lambda, payload: null }, { getRemainingTimeInMillis: () => 15 * MINUTE });
  await invoker.admit();
  const run = { firing: FIRING, tries: 0, hold: { place, lift: () => {} } };
  await invoker.work({ term: 1 } as never, run as never);
  // The hold covers the connection, a cold start and the timeout.
  expect(holds.at(-1)! - calls[0]!.at).toBeGreaterThanOrEqual(315_000);
  expect([holds.length, calls.length]).toEqual([count, 1]);
});

test.for([
  [1, 800],
  [2, 1_370],
] as const)('with `maxTries` %i, a run of 800 s keeps the invoker busy for about %i s', async ([maxTries, seconds]) => {
  configuration = reply(200, { Timeout: 820 });
  answers = [() => sleep(800_000).then(() => DONE)];
  await ticks(0, 15, { maxTries });
  expect(billedMs / 1000).toBeCloseTo(seconds, -1);
});

test('a firing that waits for a running function starts when that has ended', async () => {
  answers = [() => sleep(70_000).then(() => DONE)];
  await ticks(0, 2, { cron: '* * * * *' });
  expect(minutes()).toEqual([1, 2]);
});

test('a try for which the whole timeout is not left waits for the next tick', async () => {
  configuration = reply(200, { Timeout: 885 });
  answers = [RAISED];
  await ticks(0, 2, { maxTries: 2 });
  expect(minutes()).toEqual([1, 2]);
});

test.for([
  [reply(200, { Timeout: 900 }), /timeout is 900 s.*use a container\.$/],
  [reply(200, { Timeout: 3, DurableConfig: { ExecutionTimeout: 3_600 } }), /timeout is 3600 s/],
  [refusal(404, 'ResourceNotFoundException'), /^ResourceNotFoundException/],
] as const)('a timeout that does not fit or is refused fails the try: %#', async ([given, error]) => {
  configuration = given;
  await ticks(0, 1);
  expect([calls, (await status()).runs[0]!.error]).toEqual([[], expect.stringMatching(error)]);
});

test('a passing failure to read the timeout uses no try', async () => {
  configuration = THROTTLED;
  await ticks(0, 1);
  configuration = reply(200, { Timeout: 3 });
  await ticks(2, 2);
  expect(minutes()).toEqual([2]);
});
