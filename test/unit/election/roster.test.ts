/** The roster: the order of succession over several terms, and candidates that join and leave. */

import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { anySet, Latch } from '../../../lib/base/latch.js';
import { rosterKey } from '../../../lib/election/roster/roster-store.js';
import type { ElectionEvents } from '../../../lib/index.js';
import { type Candidate, type CandidateOptions, LONG_TIMINGS, type Scene, untilAborted } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const PATIENT = { leaseMs: 15_000, renewMs: 1_000, stepDownMs: 200, requestTimeoutMs: 1_000 };
const LINE = { ...PATIENT, succession: 'seniority', rosterMs: 2_000, staggerMs: 4_000 } as const;

type Reported = ElectionEvents['roster'];

class RunningCandidate {
  readonly reported: Reported[] = [];
  /** When its last successful roster read started. */
  lookedAt = 0;
  readonly #stop = new AbortController();
  readonly #running: Promise<void>;

  constructor(
    readonly candidate: Candidate,
    work: Parameters<Candidate['election']['run']>[0] = untilAborted,
  ) {
    candidate.election.on('roster', (event) => this.reported.push(event));
    candidate.election.on('request', ({ operation, outcome, latencyMs }) => {
      if (operation === 'readRoster' && outcome === 'applied') this.lookedAt = performance.now() - latencyMs;
    });
    this.#running = candidate.election.run(work, { signal: this.#stop.signal });
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#running;
  }

  get line(): readonly string[] {
    return this.reported.at(-1)?.line ?? [];
  }
}

/** Starts the candidates one at a time, so that their seniority is in this order. */
async function startInOrder(scene: Scene, count: number, options: CandidateOptions = {}): Promise<RunningCandidate[]> {
  const candidates: RunningCandidate[] = [];
  for (let n = 0; n < count; n += 1) {
    const one = new RunningCandidate(scene.candidate({ ...LINE, ...options }));
    candidates.push(one);
    await until(`${n} is listed`, () => one.line.length === n + 1);
    if (n === 0) await until('the first leads', () => one.candidate.seen('elected').length === 1);
  }
  for (const one of candidates) await until('all see all', () => one.line.length === count);
  return candidates;
}

const leader = async (scene: Scene) => (await scene.item())?.holder?.S;

describe('seniority', () => {
  test('leadership passes on in order, and the former leader moves to the back', async ({ scene }) => {
    const candidates = await startInOrder(scene, 3);
    const outside = scene.candidate({ ...LONG_TIMINGS, id: 'outside' });
    expect((await outside.election.roster()).map(({ id }) => id)).toEqual(['a', 'b', 'c']);
    const leaders: (string | undefined)[] = [await leader(scene)];
    for (let n = 0; n < 2; n += 1) {
      const from = leaders.at(-1);
      const { challenged } = await outside.election.challenge({ why: 'next, please' });
      expect(challenged).toBe(true);
      await until('another leads', async () => ![from, undefined].includes(await leader(scene)));
      leaders.push(await leader(scene));
      // The last leader has a new seniority number, and every candidate has seen it.
      await until(
        'the last leader is last in the line',
        async () => (await outside.election.roster()).at(-1)?.id === from,
      );
      const since = performance.now();
      await until('all know', () => candidates.every(({ lookedAt }) => lookedAt > since));
    }
    expect(leaders).toEqual(['a', 'b', 'c']);
    await Promise.all(candidates.map((one) => one.stop()));
  });

  // Otherwise each failover would wait for every candidate that ever died.
  test('a dead candidate is eventually skipped, and the leader removes its entry', async ({ scene }) => {
    const [a, b] = await startInOrder(scene, 2, { rosterMs: 1_000 });
    const outside = scene.candidate({ ...LONG_TIMINGS, id: 'outside' });
    const aliveAt = Date.now() - 60_000;
    const gone = { seq: { N: '1' }, beat: { N: '9' }, priority: { N: '0' }, order: { S: 'seniority' } };
    const times = { everyMs: { N: '100' }, joinedAt: { N: `${aliveAt}` }, aliveAt: { N: `${aliveAt}` } };
    const key = { pk: { S: rosterKey(scene.name) }, sk: { S: 'candidate#gone' } };
    const { client, tableName } = scene.table;
    await client.send(new PutItemCommand({ TableName: tableName, Item: { ...key, ...gone, ...times } }));
    const listed = async () => (await outside.election.roster()).map(({ id, present }) => [id, present]);
    await until('it is listed as gone', async () =>
      (await listed()).some(([id, present]) => id === 'gone' && !present),
    );
    await until('its entry is removed', async () => (await listed()).every(([id]) => id !== 'gone'));
    for (const { reported } of [a!, b!]) expect(reported.flatMap(({ line }) => line)).not.toContain('gone');
    await Promise.all([a!, b!].map((one) => one.stop()));
  });
});

describe('joining and leaving', () => {
  test('a candidate that closes leaves the roster at once, and the others see it', async ({ scene }) => {
    const [a, b, c] = await startInOrder(scene, 3);
    const outside = scene.candidate({ ...LONG_TIMINGS, id: 'outside' });
    await b!.candidate.election.close();
    expect((await outside.election.roster()).map(({ id }) => id)).toEqual(['a', 'c']);
    await until('a sees it', () => a!.reported.some(({ left }) => left.includes('b')));
    expect(new Set(a!.reported.flatMap(({ joined }) => joined))).toEqual(new Set(['a', 'b', 'c']));
    await until('the new line', () => a!.line.join() === 'c,a'); // the leader comes last
    await Promise.all([a!, c!].map((one) => one.stop()));
    expect(await outside.election.roster()).toEqual([]);
  });

  test('a campaign is on the roster until its leadership is over', async ({ scene }) => {
    const a = scene.candidate({ ...LINE, value: { address: '10.0.0.7' }, priority: 3 });
    const outside = scene.candidate({ ...LONG_TIMINGS, id: 'outside' });
    const leadership = await a.lead();
    const member = await until('it is listed', async () => (await outside.election.roster())[0]);
    expect(member).toMatchObject({ id: 'a', leads: true, present: true, priority: 3, value: { address: '10.0.0.7' } });
    await leadership.resign();
    await until('it is off the roster', async () => (await outside.election.roster()).length === 0);
  });

  test('without `succession`, nobody is listed and no roster requests are sent', async ({ scene }) => {
    const a = scene.candidate(LONG_TIMINGS);
    await (await a.lead()).resign();
    expect(await a.election.roster()).toEqual([]);
    expect(a.requests.filter(({ operation }) => operation === 'roster')).toEqual([]);
  });
});

describe('a former leader', () => {
  const OPTIONS = { ...LINE, drainMs: 500 };
  const standbys = async ({ election }: Candidate) =>
    (await election.roster()).filter(({ present, leads }) => present && !leads).map(({ id }) => id);

  /** Starts `a` with this work and then two standbys, and ends the term of `a`. */
  async function afterFirstTerm(scene: Scene, work: typeof untilAborted) {
    const a = new RunningCandidate(scene.candidate(OPTIONS), work);
    await until('a leads', () => a.candidate.seen('elected').length === 1);
    const all = [a];
    for (const count of [2, 3]) {
      const one = new RunningCandidate(scene.candidate(OPTIONS));
      await until('it is listed', () => one.line.length === count);
      all.push(one);
    }
    const outside = scene.candidate({ ...LONG_TIMINGS, id: 'outside' });
    await outside.election.challenge();
    await until('b leads', async () => (await leader(scene)) === 'b');
    return { outside, stop: () => Promise.all(all.map((one) => one.stop())) };
  }

  test('whose work hangs moves to the back, lapses, and is listed again when its work ends', async ({ scene }) => {
    const freed = new Latch();
    const { outside, stop } = await afterFirstTerm(scene, () => anySet(freed).then(() => {}));
    await sleep(1_500);
    expect(await standbys(outside)).toEqual(['c', 'a']);
    await sleep(60_000); // the leader has also deleted its entry by then
    expect(await standbys(outside)).toEqual(['c']);
    freed.set();
    await sleep(200);
    expect(await standbys(outside)).toEqual(['c', 'a']);
    await sleep(30_000);
    expect(await standbys(outside)).toEqual(['c', 'a']);
    await stop();
  });

  test('whose work has stopped stays listed', async ({ scene }) => {
    const { outside, stop } = await afterFirstTerm(scene, untilAborted);
    for (let second = 0; second < 40; second += 1) {
      await sleep(1_000);
      expect(await standbys(outside)).toContain('a');
    }
    await stop();
  });
});

describe('a roster failure', () => {
  // A candidate that may not write the roster must still campaign.
  test('is reported repeatedly, and does not prevent an election', async ({ scene }) => {
    const refuse = () => Promise.reject(new Error('not allowed'));
    const roster = { draw: refuse, keep: refuse, list: refuse, remove: refuse };
    const a = scene.candidate({ ...LINE, rosterMs: 100, effects: { roster } });
    const candidates = new RunningCandidate(a);
    await until('it leads', () => a.seen('elected').length === 1);
    await until('errors', () => a.seen('error').filter(({ message }) => message.includes('roster')).length >= 3);
    expect(a.seen('lost')).toEqual([]);
    await candidates.stop();
  });

  test('a malformed entry is reported, and the other entries are still used', async ({ scene }) => {
    const key = { pk: { S: rosterKey(scene.name) }, sk: { S: 'candidate#spoiled' } };
    await scene.table.client.send(new PutItemCommand({ TableName: scene.table.tableName, Item: key }));
    const [a, b] = await startInOrder(scene, 2);
    expect(a!.candidate.seen('error').some(({ code }) => code === 'MalformedRecord')).toBe(true);
    await a!.stop();
    await until('b leads', () => b!.candidate.seen('elected').length === 1);
    await b!.stop();
  });
});
