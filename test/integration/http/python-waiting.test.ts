/** How tenure.py waits for a lock or a term. */
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { answer, faultyFront } from './faulty-front.js';
import { agentHost } from './hosts.js';
import { agent, python } from './python-program.js';
import { CREDENTIALS_ENV, REGION } from './signatures.js';

ignoreStalls();

function held(beat: number, ageMs: number) {
  const version = `7.${beat}.0123abcd`;
  const office = { term: 7, holder: 'other', version, ageMs, leaseMs: 60_000, takeoverMs: 61_000 };
  return answer(409, JSON.stringify({ code: 'Held', retryAfterMs: 10, office }));
}

describe.concurrent('a waiter', () => {
  test.for([
    ['an agent', 'lock(timeout=10)', true],
    ['a function URL', 'lock(timeout=10, sign=spy(lambda *_: None))', false],
    ['an ARN', `Lock("arn:aws:lambda:${REGION}:000000000000:function:api", "orders", name, timeout=20)`, false],
  ] as const)('at %s keeps its turn until its last try', async ([, lock, longPolls], { scene }) => {
    const { url, ask } = await agent(scene);
    const other = { id: 'other', key: scene.name, attempt: 'a'.repeat(16), leaseMs: 600_000 };
    const { term } = (await ask('POST', '/locks/orders/acquire', other)).body;
    const sent: { waited?: string; first?: string; waitMs: number }[] = [];
    const front = await faultyFront(scene, url, {
      waitMs: 500,
      onRequest: (headers, { waitMs }) =>
        sent.push({ waited: headers['tenure-waited-ms'], first: headers['tenure-first-term'], waitMs }),
    });
    const env = { ...CREDENTIALS_ENV, AWS_ENDPOINT_URL: front, no_proxy: '*' };
    expect((await python(scene, front, `${lock}.acquire()`, env)).output).toMatch(/LockTimeout: .*held by other/);
    expect(sent.map(({ first }) => first)).toEqual([undefined, ...Array(sent.length - 1).fill(`${term}`)]);
    expect(Number(sent[1]!.waited)).toBeGreaterThan(Number(sent[0]!.waited));
    expect(sent.at(-1)!.waited).toBeUndefined();
    expect(sent.some(({ waitMs }) => waitMs > 0)).toBe(longPolls);
  });

  test.for([
    ['gives up at once beside a live holder', [held(1, 100)], /LockTimeout/],
    ['outwaits a silent holder', Array(4).fill(held(1, 90_000)), /^held\n$/],
    ['gives up if that holder renews', [1, 2, 2].map((beat) => held(beat, 90_000)), /LockTimeout/],
  ] as const)('with a timeout of 0 %s', async ([, acquire, expected], { scene }) => {
    const url = await faultyFront(scene, (await agent(scene)).url, { faults: { acquire: [...acquire] } });
    expect((await python(scene, url, 'with lock(timeout=0): print("held")')).output).toMatch(expected);
  });

  test('shares four concurrent polls with those of other keys, which delay no holder', async ({ scene }) => {
    const program = `
asked, polls = set(), []
def hang(route, headers, body):
    if body["key"] not in asked:
        asked.add(body["key"])
        raise Problem(429, {})
    polls.append(body["key"])
    threading.Event().wait()
for key in range(20): threading.Thread(target=lock(str(key), sign=spy(hang)).acquire, daemon=True).start()
while len(polls) < 4: time.sleep(0.01)
routes = []
with lock(sign=spy(lambda route, *_: routes.append(route))):
    while routes.count("heartbeat") < 2: time.sleep(0.1)
print(len(polls))`;
    expect((await python(scene, (await agent(scene)).url, program)).out).toBe('4\n');
  });

  test('for a Lease long-polls unless it is told not to', async ({ scene }) => {
    const program = `
ask(f"{api}/elections/{name}/acquire", {"id": "dead", "attempt": "a" * 16, "leaseMs": 8000})
for options in ({"long_poll": False}, {}):
    waits = []
    sign = spy(lambda route, headers, body: route == "acquire" and waits.append(body["waitMs"]))
    with Lease(api, name, "next", sign=sign, **options).acquire(): print(set(waits), len(waits) < 15)`;
    const { out, output } = await python(scene, (await agentHost(scene)).url, program);
    expect(out, output).toBe('{0} True\n{20000} True\n');
  });
});
