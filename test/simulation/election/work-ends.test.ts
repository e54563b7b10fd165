/** Work that ends is reported unless it has stopped as asked, and work that keeps ending at once causes a warning. */
import { describe, expect, vi } from 'vitest';
import { Election, type Work } from '../../../lib/index.js';
import { type Scene, TIMINGS, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const errorWith = (message: string, fields: object) => Object.assign(new Error(message), fields);
class APIUserAbortError extends Error {}

describe('after the signal', () => {
  const transaction = errorWith('Transaction cancelled', { name: 'TransactionCanceledException' });
  const circular = new Error('circular');
  circular.cause = circular;

  for (const [what, errorOf, isReported] of [
    ['its reason', (reason) => reason, false],
    ['a wrapped reason', (cause) => new Error('the query failed', { cause }), false],
    ["fetch's error", () => new DOMException('This operation was aborted', 'AbortError'), false],
    ["axios' error", () => errorWith('canceled', { name: 'CanceledError', code: 'ERR_CANCELED' }), false],
    ["Node's code", () => errorWith('stopped', { code: 'ABORT_ERR' }), false],
    ['a listed class without a name', () => new APIUserAbortError('Request was aborted.'), false],
    ['a cancelled transaction', () => transaction, true],
    ["axios' timeout", () => errorWith('timeout of 5000ms exceeded', { code: 'ECONNABORTED' }), true],
    ['a message about an abort', () => new Error('current transaction is aborted'), true],
    ['the reason beside a failure', (reason) => new AggregateError([reason, transaction]), true],
    ['a circular error', () => circular, true],
  ] as [string, (reason: Error) => Error, boolean][]) {
    test(`${what} is ${isReported ? 'a' : 'no'} failure`, async ({ scene }) => {
      const a = scene.candidate();
      await a.election.run(async (leadership) => {
        void a.election.close();
        await untilAborted(leadership);
        throw errorOf(leadership.signal.reason);
      });
      expect(a.errorCodes()).toEqual(isReported ? ['WorkFailed'] : []);
    });
  }
});

describe('work that keeps ending', () => {
  const fail = () => Promise.reject(new Error('no broker'));
  const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

  /** The warnings of seven terms. */
  async function warningsOf(scene: Scene, work: Work, hasListener = false): Promise<string[]> {
    const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {});
    scene.afterwards(() => warn.mockRestore());
    const { name, table } = scene;
    await using election = new Election({ name, tableName: table.tableName, client: scene.client(), ...TIMINGS });
    if (hasListener) election.on('error', () => {});
    let terms = 0;
    election.on('released', () => (terms += 1));
    void election.run(work);
    await until('seven terms', () => terms === 7, { limitMs: 100 * TIMINGS.leaseMs });
    return warn.mock.calls.map(([message]) => String(message));
  }

  test('by returning at once causes one warning, even with a listener', async ({ scene }) => {
    expect(await warningsOf(scene, () => {}, true)).toEqual([expect.stringMatching(/returning.*leadership\.signal/)]);
  });

  test('by throwing at once causes one warning, which has the error', async ({ scene }) => {
    expect(await warningsOf(scene, fail)).toEqual([expect.stringMatching(/Error: no broker.*add a listener/)]);
  });

  test('at once leaves the candidate idle while it pauses', async ({ scene }) => {
    const { election } = scene.candidate();
    let terms = 0;
    void election.run(() => {
      terms += 1;
    });
    await until('two terms', () => terms === 2);
    await pause(TIMINGS.renewMs / 2);
    expect([terms, election.state]).toEqual([2, 'idle']);
  });

  for (const [how, work, hasListener] of [
    ['by throwing to a listener', fail, true],
    ['by resigning', (leadership) => leadership.resign()],
    ['after a heartbeat', () => pause(TIMINGS.renewMs + 1)],
    ['at once in two terms of three', ({ term }) => term % 3 === 0 && pause(TIMINGS.renewMs + 1)],
  ] as [string, Work, boolean?][]) {
    test(`${how} causes none`, async ({ scene }) => {
      expect(await warningsOf(scene, work, hasListener)).toEqual([]);
    });
  }
});
