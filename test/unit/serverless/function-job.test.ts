/** A job whose work is another function, on the virtual clock, which starts at 00:00 UTC. */
import { afterEach, beforeEach, expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { healthText, jobViewOf } from '../../../lib/election/jobs/job-view.js';
import { functionJob } from '../../../lib/serverless/jobs/function/function-job.js';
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
const RESET = { error: new Error('read ECONNRESET'), mayHaveArrived: true };

type Answer = LambdaReply | ((signal: AbortSignal) => Promise<LambdaReply>);
const silence: Answer = (signal) => new Promise((resolve) => signal.addEventListener('abort', () => resolve(RESET)));

let fn: JobFunction;
let configuration: LambdaReply;
/** The answers to the next invocations. Later ones succeed. */
let answers: Answer[];
let calls: { at: number; event: object }[];
let stopTime = () => {};

beforeEach(() => {
  vi.spyOn(systemRandom, 'unit').mockReturnValue(0.5);
  stopTime = startVirtualTime();
  fn = new JobFunction();
  configuration = reply(200, { Timeout: 300 });
  answers = [];
  calls = [];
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
    const handler = functionJob(fn.election(isAlive), { lambda, payload: [7] }, { cron: '1 * * * *', ...options });
    const end = Date.now() + 15 * MINUTE;
    invocations.push(handler({}, { getRemainingTimeInMillis: () => end - Date.now() }).catch(() => {}));
  }
  await Promise.all(invocations);
}

test('a function error is a failed try, and the next one starts without a hold', async () => {
  answers = [RAISED];
  await ticks(0, 3, { maxTries: 3 });
  expect(calls.map(({ event }) => event)).toEqual([
    { job: 'report', firing: FIRING, tries: 0, term: 1, payload: [7] },
    { job: 'report', firing: FIRING, tries: 1, term: 2, payload: [7] },
  ]);
  expect(minutes()).toEqual([1, 1]);
  expect((await status()).runs).toMatchObject([{ outcome: 'done' }, { outcome: 'failed', error: 'KeyError: total' }]);
  expect(await status()).not.toHaveProperty('heldUntil');
  expect(fn.metric('JobFailed')).toContain(1);
});

test('a call that started nothing is repeated within its try', async () => {
  answers = [THROTTLED, { ...RESET, mayHaveArrived: false }, refusal(502, 'ResourceNotReadyException')];
  await ticks(0, 1);
  expect((await status()).runs).toMatchObject([{ outcome: 'done', try: 1 }]);
});

test.for([
  ['throttling', THROTTLED, 60],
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
