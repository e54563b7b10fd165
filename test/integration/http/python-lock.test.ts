/** The `Lock` of tenure.py against a real agent. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { answer, faultyFront, throttled } from './faulty-front.js';
import { agentHost } from './hosts.js';
import { agent, python } from './python-program.js';
import { CREDENTIALS_ENV, REGION, signatureProxy } from './signatures.js';

ignoreStalls();

const TAKE = 'with lock(): print("held")';

describe.concurrent('Lock', () => {
  test("the manual's program loses no update", async ({ scene }) => {
    const { url } = await agent(scene);
    const page = readFileSync(join(packageRoot(), 'docs/elections/python.md'), 'utf8');
    const program = /```python\n(.*?)```/s.exec(page)![1]!;
    // As `tenure dev --env` does, this leaves the profile unset. boto3 refuses an empty one.
    const { AWS_PROFILE: _, ...engine } = engineEnv(scene.table.endpoint);
    const env = { ...engine, LEASE_API: url, TENURE_TABLE: scene.table.tableName };
    const all = await Promise.all([1, 2, 3].map(() => python(scene, url, program, env)));
    expect(all.map(({ out, output }) => out || output).sort()).toEqual([30, 60, 90].map((n) => `The total is ${n}\n`));
  });

  test('is renewed by itself, names its holder after a timeout, and leaves other keys free', async ({ scene }) => {
    const program = `
with lock(id="first", lease_ms=8000) as lease, lock("../ü #" + name, timeout=0):
    for timeout in (0, 12):
        try:
            lock(timeout=timeout).acquire()
        except LockTimeout as error:
            print(error.holder, "held by first" in str(error), lease.held())
print(lease.held(), lease.lost.is_set())`;
    const { out, output } = await python(scene, (await agent(scene)).url, program);
    expect(out, output).toBe('first True True\nfirst True True\nFalse False\n');
  });

  test('is no longer renewed after its longest hold', async ({ scene }) => {
    const program = `
with lock(max_hold_ms=100, lease_ms=8000) as hung:
    with lock(max_hold_ms=600000) as lease: print(hung.lost.is_set(), hung.held(), lease.held())`;
    const { out, output } = await python(scene, (await agent(scene)).url, program);
    expect(out).toBe('True False True\n');
    expect(output).toMatch(/LockLost: .*max_hold_ms, which is 100\)/);
  });

  test('refuses a key of None', async ({ scene }) => {
    expect((await python(scene, 'http://127.0.0.1:1', 'lock(None)')).output).toContain(
      'key must be a string, but is None',
    );
  });

  test('pauses for rivals only if it has mostly held the lock', async ({ scene }) => {
    const program = `
import time
now = 0
time.monotonic = lambda: now
for key, hold, gap, timeout in (("busy", 1, 0, None), ("idle", 0.1, 0.5, None), ("hasty", 1, 0, 0)):
    pauses = []
    time.sleep = pauses.append
    for _ in range(6):
        with lock(name + key, timeout=timeout, lease_ms=600000):
            now += hold
        now += gap
    print(sum(pauses))`;
    const { out, output } = await python(scene, (await agent(scene)).url, program);
    expect(out, output).toBe('1.5\n0.0\n0.0\n');
  });

  test('can be shared by threads, and is released when the work raises', async ({ scene }) => {
    const program = `
shared, tokens = lock(lease_ms=600000), []
def work():
    with shared as lease:
        tokens.append(lease.token)
        raise SystemExit
threads = [threading.Thread(target=work) for _ in range(3)]
for thread in threads: thread.start()
for thread in threads: thread.join()
print(tokens[0] < tokens[1] < tokens[2])`;
    expect((await python(scene, (await agent(scene)).url, program)).out).toBe('True\n');
  });

  test('replaces a dead holder by waits that are each shorter than its lease', async ({ scene }) => {
    const { url, ask } = await agent(scene);
    const dead = { id: 'dead', key: scene.name, attempt: 'a'.repeat(16), leaseMs: 8_000 };
    expect((await ask('POST', '/locks/orders/acquire', dead)).status).toBe(200);
    // In Lambda, each request may reach a new server, so every one but the first must say what the client has seen.
    const program = `
def spy(method, url, headers, body):
    if url.endswith("acquire") and b'"seen"' not in body: print("unseen")
    return headers
while True:
    try:
        with lock(timeout=0.5, sign=spy): break
    except LockTimeout as error:
        print(error.holder)`;
    const waiter = await python(scene, url, program);
    expect([await waiter.ended, waiter.out]).toEqual([0, expect.stringMatching(/^unseen\n(dead\n)+$/)]);
  });

  test.for([
    ['pass', /LockLost: Lock 'orders' with key .* was lost .*\(expired\)\.\n$/],
    ['raise KeyError("mine")', /KeyError: 'mine'\n$/],
  ] as const)('tells of a loss while its heartbeats hang, before `%s`', async ([last, error], { scene }) => {
    const heartbeat = [undefined, ...Array(20).fill(() => {})];
    const url = await faultyFront(scene, (await agent(scene)).url, { faults: { heartbeat } });
    const program = `with lock() as lease:\n  print(lease.lost.wait(), lease.held(), flush=True)\n  ${last}`;
    const { out, output } = await python(scene, url, program);
    expect(out).toBe('True False\n');
    expect(output).toMatch(error);
  });

  test.for([
    [throttled, /LockUnavailable: .* No live holder was seen. The last request failed: Rate Exceeded/],
    [answer(500, '{"code":"TableMissing","detail":"No table"}'), /Problem: No table\n$/],
  ] as const)('says why the API has failed: %#', async ([fault, error], { scene }) => {
    const url = await faultyFront(scene, (await agent(scene)).url, { faults: { acquire: Array(9).fill(fault) } });
    expect((await python(scene, url, 'lock(timeout=1).acquire()')).output).toMatch(error);
  });

  const heldFor = (ageMs: number) => {
    const office = { holder: 'earlier', term: 1, version: '1.1.a', ageMs, leaseMs: 1_000, takeoverMs: 1_010 };
    return answer(409, JSON.stringify({ code: 'Held', office }));
  };

  test('does not take a failed takeover for a live holder', async ({ scene }) => {
    const acquire = [heldFor(86_400_000), ...Array(20).fill(throttled)];
    const url = await faultyFront(scene, (await agent(scene)).url, { faults: { acquire } });
    expect((await python(scene, url, 'lock(timeout=0).acquire()')).output).toContain('LockUnavailable: ');
  });

  test('does not name an old holder while the polls of an earlier waiter hang', async ({ scene }) => {
    const acquire = [heldFor(0), ...Array(20).fill(() => {})];
    const url = await faultyFront(scene, (await agent(scene)).url, { faults: { acquire } });
    const program = `
polls = threading.Event()
def sign(method, url, headers, body):
    if b'"seen"' in body: polls.set()
    return headers
threading.Thread(target=lock(sign=sign).acquire, daemon=True).start()
polls.wait()
lock(timeout=2.5, sign=sign).acquire()`;
    expect((await python(scene, url, program)).output).toContain('LockUnavailable: ');
  });

  test('asks the server at its timeout once this process has released the lock', async ({ scene }) => {
    const program = `
polls = threading.Event()
def hang(method, url, headers, body):
    if b'"seen"' in body:
        polls.set()
        threading.Event().wait()
    return headers
with lock():
    threading.Thread(target=lock(sign=hang).acquire, daemon=True).start()
    polls.wait()
with lock(timeout=0.1, sign=lambda method, url, headers, body: headers): print("held")`;
    const { out, output } = await python(scene, (await agent(scene)).url, program);
    expect(out, output).toBe('held\n');
  });

  test.for([
    ['Lease("http://127.0.0.1:1", "billing", "a").post("acquire", {}, 5)', /URLError/],
    ['Lock("127.0.0.1:1", "orders")', /ValueError: api must be/],
    ['lock(17)', /TypeError: key must be a string, but is 17/],
    ['lock(timeout=-1)', /ValueError: timeout must be/],
    ['lock(max_hold_ms=0)', /ValueError: max_hold_ms must be/],
    ['lock("").acquire()', /Problem: .*key/],
    ['Lock(api, "others").acquire()', /Problem: .*others/],
    ['one = lock()\nwith one, one: pass', /not reentrant/],
  ] as const)('refuses %s', async ([program, error], { scene }) => {
    expect((await python(scene, (await agent(scene)).url, program)).output).toMatch(error);
  });

  test('signs for a function URL without being told', async ({ scene }) => {
    const { url, refused } = await signatureProxy(scene, (await agent(scene)).url);
    const program = `
import socket
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda _, *rest: resolve("127.0.0.1", *rest)
${TAKE}`;
    const api = url.replace('127.0.0.1', `abc.lambda-url.${REGION}.on.aws`);
    const { out, output } = await python(scene, api, program, { ...CREDENTIALS_ENV, no_proxy: '*' });
    expect([out, refused], output).toEqual(['held\n', []]);
  });

  test('outlasts a throttled, a failed and a reset Invoke', async ({ scene }) => {
    const crashed = answer(200, '{"errorType":"Sandbox.Timedout"}', { 'x-amz-function-error': 'Unhandled' });
    const url = await faultyFront(scene, (await agent(scene)).url, {
      faults: { acquire: [throttled, crashed, (response) => response.destroy()] },
    });
    const env = { ...CREDENTIALS_ENV, AWS_ENDPOINT_URL: url, no_proxy: '*' };
    const { out, output } = await python(scene, `arn:aws:lambda:${REGION}:000000000000:function:api`, TAKE, env);
    expect(out, output).toBe('held\n');
    expect(output).toMatch(/status 429.*Sandbox.Timedout.*no answer/s);
  });
});

test('the term of a Candidate has a fence', async ({ scene }) => {
  const program = `
stop = threading.Event()
Candidate(name, port=int(api.split(":")[2])).run(lambda term: (print(*term.fence), stop.set()), stop)`;
  expect((await python(scene, (await agentHost(scene)).url, program)).out).toBe('ConditionCheck\n');
});

test('every exception can be pickled, with its attributes', async ({ scene }) => {
  const program = `
import pickle, tenure
given = {Problem: (409, {"code": "Held", "detail": "taken"}), Postpone: (5,), Unavailable: (OSError("refused"),)}
describe = lambda error: (type(error), str(error), vars(error))
for title, kind in sorted(vars(tenure).items()):
    if isinstance(kind, type) and issubclass(kind, Exception) and title[0] != "_":
        error = kind(*given.get(kind, ["text"]))
        error.holder = "other"
        assert describe(pickle.loads(pickle.dumps(error))) == describe(error), title
        print(title, end=" ")`;
  const { output } = await python(scene, 'unused', program);
  expect(output).toBe('LockLost LockTimeout LockUnavailable Postpone Problem Unavailable ');
});
