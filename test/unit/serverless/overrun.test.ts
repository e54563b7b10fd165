/** The option `exitOnOverrun` of the three handlers. */
import { describe, expect, onTestFinished, vi } from 'vitest';
import type { Election, Leadership } from '../../../lib/index.js';
import { heartbeater, type LambdaContext, leaderOnly, scheduledJob } from '../../../lib/serverless/index.js';
import { untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

type Work = (leadership: Leadership) => unknown;
type Options = { exitOnOverrun?: boolean };
type Handler = (event: object, context: LambdaContext) => Promise<unknown>;

const HANDLERS: Record<string, (election: Election, work: Work, options: Options) => Handler> = {
  heartbeater: (election, work, options) => heartbeater(work, { election, mode: 'always', ...options }),
  leaderOnly: (election, work, options) => leaderOnly(election, (_, leadership) => work(leadership), options),
  scheduledJob: (election, work, options) => scheduledJob(election, work, { periodMs: 3_600_000, ...options }),
};
const TIMINGS = { leaseMs: 6_000, renewMs: 1_200, requestTimeoutMs: 1_200 };
const forEver = () => new Promise(() => {});

/** Resolves to `exit 1`, or to `settled` if the handler returns or throws. */
function invoker(handler: Handler) {
  const lines: string[] = [];
  let exited = (_: string) => {};
  const write = vi.spyOn(process.stdout, 'write').mockImplementation((line, written?: unknown) => {
    lines.push(String(line));
    if (typeof written === 'function') written();
    return true;
  });
  const exit = vi.spyOn(process, 'exit').mockImplementation((code) => exited(`exit ${code}`) as never);
  onTestFinished(() => {
    write.mockRestore();
    exit.mockRestore();
  });
  const invoke = () =>
    new Promise((resolve) => {
      const end = performance.now() + 60_000;
      const settled = () => resolve('settled');
      exited = resolve;
      handler({}, { getRemainingTimeInMillis: () => end - performance.now() }).then(settled, settled);
    });
  return { invoke, lines };
}

describe.each(Object.entries(HANDLERS))('%s()', (_, make) => {
  test('ends the process with the option, after it has reported the work', async ({ scene }) => {
    vi.stubEnv('TENURE_ELECTION', scene.name);
    onTestFinished(() => void vi.unstubAllEnvs());
    const { invoke, lines } = invoker(make(scene.candidate(TIMINGS).election, forEver, { exitOnOverrun: true }));
    expect(await invoke()).toBe('exit 1');
    expect(lines.join('')).toMatch(/"(Work|Job)Failed":/);
    expect(JSON.parse(lines.at(-1)!)).toMatchObject({ level: 'ERROR', election: scene.name });
  });

  const IN_LAMBDA = { AWS_LAMBDA_RUNTIME_API: '127.0.0.1:9001' };

  test.for([
    ['in Lambda', IN_LAMBDA, {}, 'exit 1'],
    ['in Lambda with `false`', IN_LAMBDA, { exitOnOverrun: false }, 'settled'],
    ["in a test that sets the function's name", { AWS_LAMBDA_FUNCTION_NAME: 'report' }, {}, 'settled'],
    ['on Managed Instances', { ...IN_LAMBDA, AWS_LAMBDA_MAX_CONCURRENCY: '64' }, {}, 'settled'],
  ] as const)('an overrun %s', async ([, variables, options, outcome], { scene }) => {
    const handler = make(scene.candidate(TIMINGS).election, forEver, options);
    for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    expect(await invoker(handler).invoke()).toBe(outcome);
  });

  test('does not end it for work that stops on its signal, or that throws', async ({ scene }) => {
    const { election } = scene.candidate(TIMINGS);
    for (const work of [untilAborted, () => Promise.reject(new Error('on purpose'))])
      expect(await invoker(make(election, work, { exitOnOverrun: true })).invoke()).toBe('settled');
  });

  test('refuses a value that is no flag', ({ scene }) => {
    const options = { exitOnOverrun: 'yes' as never };
    expect(() => make(scene.candidate().election, forEver, options)).toThrow('`exitOnOverrun` must be true or false');
  });
});

test.for(['leaderOnly', 'scheduledJob'] as const)(
  '%s() warns when it is created with the option on Managed Instances, and only then',
  async (name, { scene }) => {
    vi.resetModules(); // a process gives each warning once
    const fresh = await import('../../../lib/serverless/index.js');
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    onTestFinished(() => {
      warn.mockRestore();
      vi.unstubAllEnvs();
    });
    const { election } = scene.candidate();
    const create = (options: Options) =>
      name === 'leaderOnly'
        ? fresh.leaderOnly(election, forEver, options)
        : fresh.scheduledJob(election, forEver, { periodMs: 3_600_000, ...options });
    create({ exitOnOverrun: true });
    vi.stubEnv('AWS_LAMBDA_MAX_CONCURRENCY', '64');
    create({});
    expect(warn).not.toHaveBeenCalled();
    create({ exitOnOverrun: true });
    expect(warn.mock.calls).toEqual([
      [expect.stringContaining('capacity provider'), { type: 'TenureWarning', code: 'SharedEnvironment' }],
    ]);
  },
);

test('an invocation that skips does not end the work of another in its process', async ({ scene }) => {
  const work = vi.fn(untilAborted);
  const { invoke } = invoker(HANDLERS.leaderOnly!(scene.candidate(TIMINGS).election, work, { exitOnOverrun: true }));
  const first = invoke();
  await until('the work has started', () => work.mock.calls.length > 0);
  expect([await invoke(), await first]).toEqual(['settled', 'settled']);
});
