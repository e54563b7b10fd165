/** The standby counter counts live standbys, and emits nothing if it cannot read the roster. */
import { describe, expect } from 'vitest';
import type { MetricName, MetricSink } from '../../../lib/serverless/index.js';
import { countStandbys, type StandbyCount } from '../../../lib/serverless/standby-counter.js';
import { type Candidate, type CandidateOptions, LONG_TIMINGS, type Scene, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** A candidate counts as gone after three times `rosterMs` without a renewal. */
const LINE = { leaseMs: 15_000, renewMs: 1_500, succession: 'seniority', rosterMs: 2_000 } as const;
const PATIENCE = { everyMs: 100 };

/** Campaigns until the test ends or its signal aborts. */
function stand(scene: Scene, options: CandidateOptions = {}): { candidate: Candidate; stop(): Promise<void> } {
  const candidate = scene.candidate({ ...LINE, ...options });
  const stop = new AbortController();
  const running = candidate.election.run(untilAborted, { signal: stop.signal });
  return {
    candidate,
    stop: async () => {
      stop.abort();
      await running;
    },
  };
}

function caller(scene: Scene, options: CandidateOptions = {}) {
  const { election } = scene.candidate({ ...LONG_TIMINGS, id: 'roll-call', ...options });
  const emitted: [MetricName, number][] = [];
  let flushes = 0;
  const sink: MetricSink = {
    add: (name, value) => void emitted.push([name, value]),
    flush: () => {
      flushes += 1;
    },
  };
  return { call: () => countStandbys(election, sink), emitted, flushes: () => flushes };
}

const shows = (what: string, call: () => Promise<StandbyCount>, standbys: number) =>
  until(what, async () => ((await call()).standbys.length === standbys ? true : undefined), PATIENCE);

describe('the standby counter', () => {
  test('counts the live candidates on the roster that do not lead, and emits the count once', async ({ scene }) => {
    const { call, emitted, flushes } = caller(scene);
    expect(await call()).toEqual({ standbys: [] });
    expect(emitted).toEqual([['Standbys', 0]]);
    const a = stand(scene, { id: 'a' });
    await until('a leads', () => a.candidate.election.state === 'leading', PATIENCE);
    await until('a is listed', async () => (await call()).holder === 'a', PATIENCE);
    expect(await call()).toEqual({ holder: 'a', standbys: [] });
    const [b, c] = [stand(scene, { id: 'b' }), stand(scene, { id: 'c' })];
    await shows('both stand by', call, 2);
    const before = [emitted.length, flushes()];
    expect((await call()).standbys.toSorted()).toEqual(['b', 'c']);
    expect([emitted.length, flushes()]).toEqual(before.map((count) => count! + 1));
    expect(emitted.at(-1)).toEqual(['Standbys', 2]);
    await b.stop();
    await shows('a candidate that leaves is no longer counted', call, 1);
    await c.stop();
    await shows('nobody is left', call, 0);
    expect(emitted.at(-1)).toEqual(['Standbys', 0]);
    await a.stop();
  });

  test('a crashed standby is not counted, although it is still listed', async ({ scene }) => {
    const { call } = caller(scene);
    const a = stand(scene, { id: 'a' });
    await until('a leads', () => a.candidate.election.state === 'leading', PATIENCE);
    const via = await scene.proxy();
    const b = stand(scene, { id: 'b', via, rosterMs: 1_000 });
    await shows('b stands by', call, 1);
    await via.stop();
    await shows('b is gone', call, 0);
    expect((await a.candidate.election.roster()).find(({ id }) => id === 'b')).toMatchObject({ present: false });
    await Promise.all([a.stop(), b.stop()]);
  });

  test('if the roster cannot be read, nothing is emitted and the invocation fails', async ({ scene }) => {
    const via = await scene.proxy();
    const { call, emitted, flushes } = caller(scene, { via });
    await via.stop();
    await expect(call()).rejects.toMatchObject({ code: 'RequestFailed' });
    expect([emitted, flushes()]).toEqual([[], 0]);
  });
});
