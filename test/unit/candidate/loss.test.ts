/** A lost term is reported once, with what was measured. An end that the program has asked for is not reported. */
import { describe, expect, test, vi } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import type { Leadership } from '../../../lib/candidate/term/leadership.js';
import { explainLoss, LossMeter } from '../../../lib/candidate/term/loss.js';
import { explainError } from '../../../lib/cli/output/explain-error.js';
import { meter } from '../../../lib/serverless/meter.js';
import { type TestCandidate, TestWorld } from '../../../lib/testing/index.js';
import { untilAborted } from '../../support/scene.js';

function stage() {
  const world = new TestWorld();
  const ada = world.candidate('ada');
  const losses: TenureError[] = [];
  const collect = (error: TenureError) => error.code === 'LeadershipLost' && losses.push(error);
  const stopListening = ada.election.on('error', collect);
  const stall = async (ms: number) => {
    ada.pause();
    await world.pass(ms);
    ada.resume();
  };
  return { world, ada, losses, collect, stopListening, stall };
}
type Stage = ReturnType<typeof stage>;

const SENTENCES = {
  stalledMs: 'A timer ran',
  clockJumpMs: 'The wall clock jumped',
  failedRequests: 'Failed heartbeats',
  unansweredMs: 'had no reply',
};
const causesIn = (message: string): string[] =>
  Object.entries(SENTENCES).flatMap(([name, sentence]) => (message.includes(sentence) ? [name] : []));

describe('a term that is lost', () => {
  test.each<[string, (stage: Stage) => unknown, string[]]>([
    ['in a stall', ({ stall }) => stall(15_000), ['stalledMs']],
    ['by a jump of the clock', ({ ada }) => ada.stepClock(60_000), ['clockJumpMs']],
    ['in a partition', ({ ada }) => ada.cutOff(), ['failedRequests']],
    [
      'by a revocation',
      ({ world }) => world.settle(world.candidate('ben').election.revoke({ holder: 'ada', term: 1 })),
      [],
    ],
  ])('%s is reported once, with that cause alone', async (_, fault, causes) => {
    const scene = stage();
    const { signal } = await scene.world.settle(scene.ada.election.campaign());
    await scene.world.pass(4_000);
    await fault(scene);
    await scene.world.pass(30_000);
    expect(scene.losses).toMatchObject([{ permanent: false, details: signal.reason.details }]);
    for (const { message } of [scene.losses[0]!, signal.reason]) expect(causesIn(message)).toEqual(causes);
    for (const name of causes)
      expect(signal.reason.details[name]).toBeGreaterThan(name === 'failedRequests' ? 1 : 5_000);
  });

  test('is not blamed on trouble that it has survived', async () => {
    const { world, ada, losses, stall } = stage();
    await world.settle(ada.election.campaign());
    await stall(5_000);
    await world.pass(4_000);
    ada.stepClock(60_000);
    await world.pass(10_000);
    expect(losses.map(({ message }) => causesIn(message))).toEqual([['clockJumpMs']]);
  });

  test.each([
    ['before its work is told to stop', 0],
    ['while its work stops', 3_000],
  ])('in a shutdown, %s, is reported once, and the successor names the expiry', async (_, afterMs) => {
    const { world, ada, losses, stall } = stage();
    void ada.election.run((leadership) => untilAborted(leadership).then(() => ada.wait(5_000)));
    await world.pass(4_000);
    const [ben, elected] = [world.candidate('ben'), vi.fn()];
    ben.election.on('elected', elected);
    void ben.election.run(untilAborted);
    void ada.election.close();
    await world.pass(afterMs);
    await stall(15_000);
    await world.pass(10_000);
    expect(losses.map(({ message }) => causesIn(message))).toEqual([['stalledMs']]);
    expect(elected.mock.calls).toEqual([[{ term: 2, id: 'ben', previous: 'ada', reason: 'expired' }]]);
  });

  test('is reported if the work returns before any timer has run', async () => {
    const { world, ada, losses } = stage();
    await world.settle(ada.election.tryRun(() => ada.stepClock(60_000)));
    expect(losses).toHaveLength(1);
  });

  test.each([
    [true, 0],
    [false, 1],
  ])('with a listener (%s) causes %i warnings', async (listens, warnings) => {
    using warn = vi.spyOn(process, 'emitWarning').mockReturnValue();
    const { world, ada, stall, stopListening } = stage();
    if (!listens) stopListening();
    await world.settle(ada.election.campaign());
    await stall(15_000);
    await world.pass(1_000);
    expect(warn).toHaveBeenCalledTimes(warnings);
  });

  test('is logged once by meter(), and is no failed work', async () => {
    const lines: string[] = [];
    const log = (line: unknown) => lines.push(String(line)) > 0;
    using _out = vi.spyOn(process.stdout, 'write').mockImplementation(log);
    using _err = vi.spyOn(process.stderr, 'write').mockImplementation(log);
    const { world, ada, stall } = stage();
    const stop = meter(ada.election, { add() {}, flush() {} });
    await world.settle(ada.election.campaign());
    await stall(15_000);
    await world.pass(1_000);
    stop();
    expect(lines).toEqual([expect.stringContaining(SENTENCES.stalledMs)]);
  });
});

test.each<[string, (stage: Stage) => unknown]>([
  ['a close', ({ ada }) => void ada.election.close()],
  [
    'a close in an outage',
    async ({ ada, world }) => {
      ada.cutOff();
      await world.pass(7_500);
      void ada.election.close();
    },
  ],
  ['a hand-over', ({ world }) => void world.candidate('ben').election.challenge()],
  ['a short stall', ({ stall }) => stall(2_000)],
  [
    'a short outage',
    async ({ world, ada }) => {
      ada.cutOff();
      await world.pass(4_000);
      ada.reconnect();
    },
  ],
])('%s is no loss', async (_, act) => {
  const scene = stage();
  void scene.ada.election.run(untilAborted);
  await scene.world.pass(4_000);
  await act(scene);
  await scene.world.pass(30_000);
  expect(scene.losses).toEqual([]);
});

describe("the loss of a job's last try", () => {
  const options = { periodMs: 3_600_000, maxTries: 1 };
  const jump = (ada: TestCandidate) => ada.stepClock(60_000);

  test.each<[string, (leadership: Leadership) => unknown, string]>([
    ['looks at its signal', ({ signal }) => signal.throwIfAborted(), 'rejection'],
    ['never looks', () => {}, 'event'],
    ['throws an error of its own', () => Promise.reject(new Error('its own')), 'event'],
  ])('that %s is reported once by runOnce()', async (_, end, way) => {
    const { world, ada, losses, collect } = stage();
    let reportedBy = 'event';
    const job = async (leadership: Leadership) => {
      jump(ada);
      await ada.wait(5_000);
      await end(leadership);
    };
    await world.settle(ada.election.runOnce(job, options)).catch((error) => {
      if (collect(error)) reportedBy = 'rejection';
    });
    expect(losses.map(({ message }) => causesIn(message))).toEqual([['clockJumpMs']]);
    expect(reportedBy).toBe(way);
  });

  test('does not hide the loss of an earlier try', async () => {
    const { world, ada } = stage();
    const codes: string[] = [];
    ada.election.on('error', ({ code }) => codes.push(code));
    const job = async ({ signal }: Leadership) => {
      jump(ada);
      await untilAborted({ signal });
    };
    const running = world.settle(ada.election.runOnce(job, { ...options, maxTries: 2 }));
    await expect(running).rejects.toMatchObject({ code: 'LeadershipLost' });
    expect(codes).toEqual(['LeadershipLost', 'WorkFailed']);
  });

  test('is reported at once by schedule(), although the job hangs', async () => {
    const { world, ada, losses } = stage();
    void ada.election.schedule(() => new Promise(() => jump(ada)), options);
    await world.until(() => losses.length > 0, 7_200_000);
    await world.pass(30_000);
    expect(losses).toHaveLength(1);
  });
});

describe('the meter', () => {
  const at = (ms: number) => ({ mono: ms, wall: ms });
  const refused = Object.assign(new Error('connect ECONNREFUSED'), { code: 'ECONNREFUSED' });
  const failure = new TenureError('RequestFailed', 'The connection was refused.', { cause: refused });
  const timeout = new TenureError('RequestFailed', 'No reply.', { details: { limitMs: 1 } });

  test('takes a stall during a request for a stall', () => {
    const meter = new LossMeter(at(0));
    meter.sent(3_000, 750);
    expect(meter.measure(at(18_000)).details).toMatchObject({ stalledMs: 14_250, unansweredMs: 0 });
  });

  test('counts failures but no timeouts, and the command prints them whatever their cause', () => {
    const meter = new LossMeter(at(0));
    meter.failed(3_000, timeout, 3_000);
    meter.failed(3_000, failure, 3_000);
    meter.failed(3_000, timeout, 3_000);
    const loss = meter.measure(at(3_000));
    expect(loss).toMatchObject({ details: { failedRequests: 1 }, cause: failure });
    const error = new TenureError('LeadershipLost', `Lost.${explainLoss(loss)}`, loss);
    expect(error.message).toContain(failure.message);
    const where = { tableName: 'tenure', place: 'in eu-west-1' };
    expect(explainError(error, where).message).toBe(error.message);
  });
});
