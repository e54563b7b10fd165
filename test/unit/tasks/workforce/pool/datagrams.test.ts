/** The datagrams about tasks: who gets them, which are accepted, and how much a worker remembers and sends. */
import { describe, expect, test } from 'vitest';
import { hostToReach, type UdpSocket } from '../../../../../lib/base/udp.js';
import {
  encodeReply,
  encodeRequests,
  idOf,
  parseReply,
  parseRequest,
} from '../../../../../lib/tasks/workforce/pool/end-datagrams.js';
import { TaskEnds } from '../../../../../lib/tasks/workforce/pool/ends.js';
import { recipientOf } from '../../../../../lib/tasks/workforce/pool/wake.js';
import { Due } from '../../../../../lib/tasks/workforce/store/due.js';
import type { LanePlan } from '../../../../../lib/tasks/workforce/store/plan.js';
import { laneOf } from '../../../../../lib/tasks/workforce/store/task-record.js';
import { workersToAsk } from '../../../../../lib/tasks/workforce/submit/end-watch.js';

const names = (prefix: string, length: number): string[] => Array.from({ length }, (_, n) => `${prefix}${n}`);

/** Each worker owns one lane, and has its name as its address. */
function planOf(count: number): LanePlan {
  const workers = new Map(names('w', count).map((name) => [name, { isReady: true, wakeAt: name }]));
  const lanes = names('w', count).map((owner) => ({ owner, token: 1 }));
  return { rev: 1, term: 1, leaseMs: 1, table: 't', expiring: false, lanes, claimants: { rev: 1, token: 1, workers } };
}

describe('a hint', () => {
  function routeOf(key: string, workers: number): string[] {
    const route: string[] = [];
    for (;;) {
      const hint = { lane: 0, due: Due.of(2, 0, key), hops: route.length };
      const next = recipientOf(hint, planOf(workers), route.at(-1));
      if (next === undefined) return route;
      route.push(next);
    }
  }

  test("goes to the lane's owner, and then to three other workers, of which any can be the first", () => {
    const routes = names('key', 50).map((key) => routeOf(key, 5));
    for (const route of routes) expect([route[0], new Set(route).size, route.length]).toEqual(['w0', 4, 4]);
    expect(new Set(routes.map((route) => route[1])).size).toBe(4);
  });

  test('is not passed on by the only worker', () => {
    expect(routeOf('key', 1)).toEqual(['w0']);
  });
});

describe('a request for the ends of tasks', () => {
  const ids = names('order-', 100).map(idOf);

  test('fits into packets, names no key, and is at least as long as its replies', () => {
    const requests = encodeRequests('ada', ids);
    expect(requests.flatMap((bytes) => parseRequest(bytes, 'ada'))).toEqual(ids);
    for (const bytes of requests) {
      expect(bytes.length).toBeLessThanOrEqual(1_200);
      expect(`${bytes}`).not.toMatch(/order-|"ada"/);
      expect(Buffer.concat(parseRequest(bytes, 'ada').map(encodeReply)).length).toBeLessThanOrEqual(bytes.length);
    }
  });

  test.each([
    ["without the worker's name", `${encodeRequests('eve', ids)[0]}`],
    ['without its padding', `${encodeRequests('ada', ids)[0]}`.trimEnd()],
    ['with an id that would lengthen the reply', JSON.stringify(['tenure-await', idOf('ada'), '\0'.repeat(11)])],
    ['that is a reply', `${encodeRequests('ada', ids)[0]}`.replace('await', 'ended')],
    ['that is garbage', '["tenure-await",'],
  ])('is ignored %s', (_, text) => {
    expect(parseRequest(Buffer.from(text), 'ada')).toEqual([]);
  });

  test('goes to all workers of a small pool, and in a large one to the owners and those that run a task', () => {
    expect(workersToAsk(planOf(8), ['x'], new Set())).toHaveLength(8);
    const asked = workersToAsk(planOf(50), ['x'], new Set(['w49'])).map(([name]) => name);
    expect(asked).toEqual([`w${laneOf('x', 50)}`, 'w49']);
  });

  test.each([
    ['127.0.0.1:7655', '127.0.0.1'],
    ['localhost:7655', '127.0.0.1'],
    ['[::1]:7655', '::1'],
    ['10.0.1.7:7655', '0.0.0.0'],
    ['127.workers.example:7655', '0.0.0.0'],
    ['[fd00::7]:7655', '::'],
  ])('to %s is sent from %s', (address, host) => {
    expect(hostToReach(address)).toBe(host);
  });
});

describe('a worker', () => {
  function worker() {
    const sent: string[] = [];
    const socket: UdpSocket = {
      address: 'worker',
      send: (bytes, to) => void sent.push(`${parseReply(Buffer.from(bytes))} ${to}`),
      close() {},
    };
    const ends = new TaskEnds();
    return { ends, sent, ask: (keys: string[], from: string) => ends.remember(keys.map(idOf), from, socket) };
  }

  test('replies once to each of the last four waiters of a task', () => {
    const { ends, sent, ask } = worker();
    for (const from of ['a', 'b', 'c', 'd', 'e', 'e']) ask(['x'], from);
    for (const key of ['y', 'x', 'x']) ends.announce(key);
    expect(sent).toEqual(['b', 'c', 'd', 'e'].map((to) => `${idOf('x')} ${to}`));
  });

  test('remembers the 10,000 tasks that it was last asked for', () => {
    const { ends, sent, ask } = worker();
    ask(['repeated', 'old', ...names('k', 9_998), 'repeated', 'new'], 'a');
    for (const key of ['old', 'repeated', 'new']) ends.announce(key);
    expect(sent).toEqual([`${idOf('repeated')} a`, `${idOf('new')} a`]);
  });
});
