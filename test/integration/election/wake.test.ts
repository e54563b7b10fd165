/** Standbys that receive a wake-up datagram act at once. In these tests, the next regular poll is minutes away. */

import { createSocket } from 'node:dgram';
import { describe, expect, onTestFinished, test as plain } from 'vitest';
import { parseAddress } from '../../../lib/base/udp.js';
import { type Hint, hintText, parseHint } from '../../../lib/candidate/hint.js';
import type { WakeOptions } from '../../../lib/election/options.js';
import { UdpDatagrams } from '../../../lib/election/wake/datagrams.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test, untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';

ignoreStalls();

/** Heartbeats are so rare that polling alone cannot pass a test. */
const SLOW = { leaseMs: 600_000, renewMs: 180_000, stepDownMs: 1_000, requestTimeoutMs: 10_000 };

/** A leader and a standby that know of each other. */
async function pair(scene: Scene) {
  const [a, b] = [scene.candidate({ ...SLOW, wake: {} }), scene.candidate({ ...SLOW, wake: {} })];
  let line: readonly string[] = [];
  a.election.on('roster', (roster) => {
    line = roster.line;
  });
  const leadership = await a.lead();
  const next = b.lead();
  next.catch(() => {}); // a test may end while it is a standby
  await until('the leader knows of the standby', () => line.includes('b'));
  await until('the standby has seen the leader', () => b.seen('office').some(({ holder }) => holder === 'a'));
  return { a, b, leadership, next };
}

describe.concurrent('standbys that listen', () => {
  test('a resignation wakes the standby', async ({ scene }) => {
    const { b, leadership, next } = await pair(scene);
    const before = b.requests.length;
    await leadership.resign();
    expect((await next).term).toBe(2);
    // It acquires without reading first.
    const [first] = b.requests.slice(before).filter(({ operation }) => !/roster/i.test(operation));
    expect(first?.operation).toBe('acquire');
  });

  test('candidates that start together know of each other once one leads', async ({ scene }) => {
    const both = [scene.candidate({ ...SLOW, wake: {} }), scene.candidate({ ...SLOW, wake: {} })];
    const lines = both.map(({ election }) => {
      const known = { line: [] as readonly string[] };
      election.on('roster', ({ line }) => {
        known.line = line;
      });
      return known;
    });
    const terms = both.map((candidate) => candidate.lead());
    const [leadership, leader] = await Promise.race(terms.map(async (term, n) => [await term, n] as const));
    await until('the leader knows of the other', () => lines[leader]!.line.length === 2);
    await leadership.resign();
    expect((await terms[1 - leader]!).term).toBe(2);
  });

  test('a close does not wait until the next heartbeat is due', async ({ scene }) => {
    const [a, b] = [scene.candidate({ ...SLOW, wake: {} }), scene.candidate({ ...SLOW, wake: {} })];
    const known = new Promise((resolve) => a.election.on('roster', ({ line }) => line.includes('b') && resolve(line)));
    const running = a.election.run(untilAborted);
    await until('a leads', () => a.election.state === 'leading');
    const next = b.lead();
    await known;
    await a.election.close();
    await running;
    expect((await next).term).toBe(2);
  });

  test('a revoke with `dead` wakes the standby', async ({ scene }) => {
    const { a, next } = await pair(scene);
    const operator = scene.candidate({ id: 'operator' });
    await operator.election.revoke({ term: 1, holder: a.election.id, dead: true });
    expect((await next).term).toBe(2);
  });

  test('arbitrary datagrams cost a poll, but never the lease', async ({ scene }) => {
    const { a, b, leadership } = await pair(scene);
    const socket = createSocket('udp4');
    scene.afterwards(() => socket.close());
    const items = await scene.table.roster(scene.name);
    const { port, host } = parseAddress(items.find(({ sk }) => sk?.S === 'candidate#b')!.wakeAt!.S!)!;
    const reads = () => b.requests.filter(({ operation }) => operation === 'read').length;
    const before = reads();
    for (const text of ['', 'x'.repeat(9_000), hintText({ election: 'another', term: 9, beat: 0, standbyRank: 0 })])
      socket.send(text, port, host);
    socket.send(hintText({ election: scene.name, term: 9, beat: 0, standbyRank: 0 }), port, host);
    await until('b has looked', () => reads() > before);
    expect(b.election.state).toBe('standby');
    expect(a.election.state).toBe('leading');
    leadership.assertHeld();
  });

  test('a port that is in use only disables wake-ups', async ({ scene }) => {
    const socket = createSocket('udp4');
    scene.afterwards(() => socket.close());
    await new Promise<void>((resolve) => socket.bind(0, '127.0.0.1', resolve));
    const a = scene.candidate({ wake: { port: socket.address().port, host: '127.0.0.1' } });
    await a.lead();
    expect(a.errorCodes()).toEqual(['WakeFailed']);
  });
});

describe('a hint', () => {
  plain('round-trips', () => {
    const hint = { election: 'billing', term: 41, beat: 7, standbyRank: 2 };
    expect(parseHint(hintText(hint))).toEqual(hint);
    const proved = { ...hint, proof: { secret: 'q-Zr_81mT0aLx3Kd', beat: 6 } };
    expect(parseHint(hintText(proved))).toEqual(proved);
  });

  plain.each([
    '',
    'tenure-wake',
    'tenure-wake billing 1 2',
    'tenure-wake billing -1 2 0',
    'tenure-wake billing 1 2 0 secret',
    'tenure-wake a/b 1 2 0',
    'tenure-wake billing 1 2 0\n3',
  ])('rejects %j', (text) => expect(parseHint(text)).toBeUndefined());

  plain.each([
    ['10.0.1.7:7655', { host: '10.0.1.7', port: 7655 }],
    ['[fd00::7]:7655', { host: 'fd00::7', port: 7655 }],
    ['worker-1.internal:80', { host: 'worker-1.internal', port: 80 }],
    ['10.0.1.7', undefined],
    ['10.0.1.7:99999', undefined],
  ])('goes to %s', (address, expected) => expect(parseAddress(address)).toEqual(expected));
});

describe('the datagrams of a process', () => {
  /** A listener, and the hints that it receives. */
  async function listener(election: string, options: WakeOptions = {}) {
    const datagrams = new UdpDatagrams(election, options);
    onTestFinished(() => datagrams.close());
    const heard: Hint[] = [];
    await new Promise<void>((listening, failed) => datagrams.listen((hint) => heard.push(hint), listening, failed));
    return { datagrams, heard, address: datagrams.address! };
  }
  const hint = (election: string) => ({ election, term: 1, beat: 2 });

  plain('share one port, and reach only the election that they name', async () => {
    const [a, b] = [await listener('a'), await listener('b')];
    expect(b.address).toBe(a.address);
    a.datagrams.send(hint('b'), ['no address', a.address]);
    await until('b hears it', () => b.heard.length > 0);
    expect(b.heard).toEqual([{ ...hint('b'), standbyRank: 1 }]);
    expect(a.heard).toEqual([]);
  });

  plain('still reach one election when another has closed', async () => {
    const [a, b] = [await listener('a'), await listener('b')];
    a.datagrams.close();
    expect(a.datagrams.address).toBeUndefined();
    b.datagrams.send(hint('b'), [b.address]);
    await until('b hears it', () => b.heard.length > 0);
  });

  plain.each<[string, WakeOptions, RegExp]>([
    ['on all addresses', { host: '0.0.0.0' }, /^(?!0\.0\.0\.0)\d+\.\d+\.\d+\.\d+:\d+$/],
    ['by IPv6', { host: '::1' }, /^\[::1\]:\d+$/],
    ['by another name', { advertise: 'localhost' }, /^localhost:\d+$/],
  ])('are sent to the advertised address: %s', async (_, options, address) => {
    const a = await listener('a', options);
    expect(a.address).toMatch(address);
    new UdpDatagrams('a', {}).send(hint('a'), [a.address]);
    await until('a hears it', () => a.heard.length > 0);
  });

  plain('can be advertised with a different port behind NAT', async () => {
    expect((await listener('a', { advertise: '203.0.113.7:7655' })).address).toBe('203.0.113.7:7655');
  });
});
