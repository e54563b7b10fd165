/** The example clients against a real agent: failover, hand-over, and fencing after a pause. */

import { readFileSync, writeFileSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { LONG_TIMINGS, type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { file, folder, PYTHONPATH, run } from './client-processes.js';
import { agentHost } from './hosts.js';

ignoreStalls();

describe.concurrent('worker.py', () => {
  const worker = (scene: Scene, url: string, id: string, ledger: string, env = {}) =>
    run(scene, 'python3', [file('worker.py'), url, scene.name, id, ledger], env);

  test('a standby waits while the leader renews, and takes over when it resigns on SIGTERM', async ({ scene }) => {
    const { url } = await agentHost(scene);
    const ledger = join(folder(scene), 'ledger.sqlite');
    const a = worker(scene, url, 'a', ledger);
    await a.waitFor('charged in term 1');
    const b = worker(scene, url, 'b', ledger);
    await until('b to start', () => b.child.pid !== undefined);
    await until('heartbeats of a', async () => Number((await scene.item())?.beat?.N) > 1);
    expect((await scene.item())?.holder).toEqual({ S: 'a' });
    expect(b.output).toBe('');
    a.child.kill('SIGTERM');
    expect(await a.ended).toBe(0);
    expect(a.output).toContain('term 1 is over: resigned');
    await b.waitFor('charged in term 2');
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('a paused leader notices that its term is over, and the ledger rejects its late write', async ({ scene }) => {
    const { url } = await agentHost(scene);
    const ledger = join(folder(scene), 'ledger.sqlite');
    // The step is long enough for the pause to hit the work, not the write.
    const a = worker(scene, url, 'a', ledger, { STEP_S: '1' });
    await a.waitFor('charged in term 1');
    await until('its next step', () => /\) S /.test(readFileSync(`/proc/${a.child.pid}/stat`, 'utf8')));
    a.child.kill('SIGSTOP');
    const b = worker(scene, url, 'b', ledger);
    await b.waitFor('charged in term 2');
    expect((await scene.item())?.reason).toEqual({ S: 'expired' });
    const before = a.output;
    a.child.kill('SIGCONT');
    await a.waitFor('term 1 is over');
    const after = a.output.slice(before.length);
    // It was paused between its check and its write.
    expect(after).not.toContain('charged in term 1');
    expect(after).toContain('refused: the ledger has seen a later term than 1');
    expect(after).toContain('held: False');
    expect((await scene.item())?.holder).toEqual({ S: 'b' });
  });
});

describe.concurrent('a transfer by an operator', () => {
  test.for<[string, (url: string, scene: Scene) => [string, string[]]]>([
    [
      'worker.py',
      (url, scene) => ['python3', [file('worker.py'), url, scene.name, 'a', join(folder(scene), 'ledger.sqlite')]],
    ],
    ['lease.sh', (url, scene) => [file('lease.sh'), [url, scene.name, 'a', 'sleep', '1000']]],
  ])('%s reserves the lease for the successor', async ([, command], { scene }) => {
    const { url } = await agentHost(scene);
    const a = run(scene, ...command(url, scene));
    await until('a heartbeat of a', async () => Number((await scene.item())?.beat?.N) > 0);
    const operator = scene.candidate({ ...LONG_TIMINGS, id: 'operator' });
    await operator.election.challenge({ to: 'heir' });
    await until('the vacancy', async () => (await scene.item())?.successor?.S === 'heir');
    a.child.kill('SIGTERM');
    await a.ended;
  });

  const FINISHING_PY = `
import sys, time
from tenure import Lease
with Lease(*sys.argv[1:]).acquire() as term:
    print("working", flush=True)
    while term.held():
        time.sleep(0.1)
    print("finishing", flush=True)
    sys.stdin.readline()`;
  const FINISHING_SH = 'trap "echo finishing" TERM; echo working; while :; do sleep 0.1; done';

  test.for<[string, (args: string[]) => [string, string[]]]>([
    ['Python', (args) => ['python3', ['-c', FINISHING_PY, ...args]]],
    ['lease.sh', (args) => [file('lease.sh'), [...args, 'sh', '-c', FINISHING_SH]]],
  ])('%s keeps renewing while its work finishes', async ([, command], { scene }) => {
    const { url } = await agentHost(scene);
    const a = run(scene, ...command([url, scene.name, 'a']), { PYTHONPATH });
    const beat = async () => Number((await scene.item())?.beat?.N);
    await a.waitFor('working');
    await scene.candidate(LONG_TIMINGS).election.challenge();
    await a.waitFor('finishing');
    const from = await beat();
    await until('another heartbeat', async () => (await beat()) > from);
    expect((await scene.item())?.holder).toEqual({ S: 'a' });
  });
});

describe.concurrent('lease.sh', () => {
  /** A program that outlasts its script, and says when it gets SIGTERM. `timeout` sends that signal more than once. */
  const PROGRAM = `sh -c 'trap "trap \\"\\" TERM; sleep 0.5; echo program stopped; exit" TERM; echo program $$ works; while :; do sleep 0.1; done'`;
  const hasEnded = async (pid: string) => / Z /.test(await readFile(`/proc/${pid}/stat`, 'utf8').catch(() => ' Z '));

  describe.for([
    ['in its process group', `${PROGRAM}; :`],
    ['in another process group', `timeout 150 ${PROGRAM}; :`],
    ["under bash's trap for EXIT", `exec bash -c 'trap : EXIT; timeout 150 "$@"; :' bash ${PROGRAM}`],
  ] as const)("with a script's program %s", ([, script]) => {
    test('ends the program before it gives up the lease', async ({ scene }) => {
      const a = lease(scene, (await agentHost(scene)).url, 'a', script);
      await a.waitFor('works');
      a.child.kill('SIGTERM');
      await a.waitFor('is over');
      expect(a.output).toMatch(/program stopped.*is over/s);
    });

    test('takes the program with it when it is killed', async ({ scene }) => {
      const a = lease(scene, (await agentHost(scene)).url, 'a', script);
      const [, pid] = await a.waitFor(/program (\d+) works/);
      a.child.kill('SIGKILL');
      await until('its end', () => hasEnded(pid!));
    });
  });

  test('lets a command that handles the signal finish its batch', async ({ scene }) => {
    const batch = `sh -c 'echo batch works; read -r _ <&6; echo batch is done'`;
    const script = `exec 6<&0; trap 'echo stopping' TERM; ${batch} & wait; wait`;
    const a = lease(scene, (await agentHost(scene)).url, 'a', script);
    await a.waitFor('works');
    a.child.kill('SIGTERM');
    await a.waitFor('stopping');
    a.child.stdin!.end('\n');
    await a.waitFor('is over');
    expect(a.output).toMatch(/batch is done.*is over/s);
  });

  test('signals neither the processes of its caller nor a daemon of its command', async ({ scene }) => {
    const answering = (name: string) => `sh -c 'echo ${name} waits; read -r _ <&6; echo ${name} answers'`;
    const caller = `exec 6<&0; ${answering('neighbour')} & exec "$@"`;
    const command = `setsid ${answering('daemon')} & timeout 150 ${PROGRAM}; :`;
    const args = [file('lease.sh'), (await agentHost(scene)).url, scene.name, 'a', 'sh', '-c', command];
    const a = run(scene, 'sh', ['-c', caller, 'caller', ...args]);
    for (const line of ['neighbour waits', 'daemon waits', 'works']) await a.waitFor(line);
    a.child.kill('SIGTERM');
    await a.waitFor('is over');
    a.child.stdin!.end('\n\n');
    for (const line of ['neighbour answers', 'daemon answers']) await a.waitFor(line);
  });

  test('passes its input on, and keeps the lease for a process that its command leaves', async ({ scene }) => {
    const line = `printf 'a\\nb\\n' | "$0" "$@" sh -c '(sleep 1; echo uploaded) & echo "$(wc -l) lines"; exit 3'`;
    const a = run(scene, 'sh', ['-c', line, file('lease.sh'), (await agentHost(scene)).url, scene.name, 'a']);
    expect([await a.ended, a.output]).toEqual([3, expect.stringMatching(/2 lines.*uploaded.*is over/s)]);
  });

  const lease = (scene: Scene, url: string, id: string, script: string) =>
    run(scene, file('lease.sh'), [url, scene.name, id, 'sh', '-c', script]);
  const LOOP = 'trap "echo stopped; exit 0" TERM; echo "began $TENURE_TERM"; while :; do sleep 0.1; done';

  test('runs its command only while leading, and resigns when it exits', async ({ scene }) => {
    const { url } = await agentHost(scene);
    const log = join(folder(scene), 'log');
    const script = `echo "in $TENURE_TERM" >>${log}; sleep 0.5; echo "out $TENURE_TERM" >>${log}; exit 3`;
    const [a, b] = [lease(scene, url, 'a', script), lease(scene, url, 'b', script)];
    expect(await Promise.all([a.ended, b.ended])).toEqual([3, 3]);
    expect(readFileSync(log, 'utf8')).toBe('in 1\nout 1\nin 2\nout 2\n');
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('stops its command when it resumes after a pause', async ({ scene }) => {
    const { url } = await agentHost(scene);
    const a = lease(scene, url, 'a', LOOP);
    await a.waitFor('began 1');
    const b = lease(scene, url, 'b', LOOP);
    await until('heartbeats of a', async () => Number((await scene.item())?.beat?.N) > 1);
    a.child.kill('SIGSTOP');
    await b.waitFor('began 2');
    expect((await scene.item())?.reason).toEqual({ S: 'expired' });
    a.child.kill('SIGCONT');
    expect(await a.ended).toBe(75);
    expect(a.output).toMatch(/term 1 is over: (expired|superseded)/);
    expect((await scene.item())?.holder).toEqual({ S: 'b' });
  });

  test('stops its command and releases the lease on SIGTERM', async ({ scene }) => {
    const { url } = await agentHost(scene);
    const a = lease(scene, url, 'a', LOOP);
    await a.waitFor('began 1');
    a.child.kill('SIGTERM');
    expect(await a.ended).toBe(0);
    expect(a.output).toContain('stopped');
    expect((await scene.item())?.reason).toEqual({ S: 'resigned' });
  });

  test('reports invalid arguments', async ({ scene }) => {
    const usage = run(scene, file('lease.sh'), ['http://127.0.0.1:1']);
    expect(await usage.ended).toBe(64);
    expect(usage.output).toContain('usage: lease.sh URL ELECTION ID COMMAND');
    const id = run(scene, file('lease.sh'), ['http://127.0.0.1:1', 'x', 'a"b', 'true']);
    expect(await id.ended).toBe(64);
    const { url } = await agentHost(scene);
    const bad = run(scene, file('lease.sh'), [url, 'x', 'a', 'true'], { LEASE_MS: '50' });
    expect(await bad.ended).toBe(70);
    expect(bad.output).toContain('`leaseMs` must be a whole number of milliseconds from 100');
  });
});

test('the ledger of worker.py rejects lower terms atomically', async ({ scene }) => {
  const code = readFileSync(file('worker.py'), 'utf8').replace(/\nmain\(\)\n$/, '\n');
  expect(code).not.toMatch(/\nmain\(\)\n/);
  const path = join(folder(scene), 'check.py');
  const check = [
    'ledger = sqlite3.connect(":memory:")',
    'ledger.execute("CREATE TABLE ledger (charged INTEGER, term INTEGER)")',
    'ledger.execute("INSERT INTO ledger VALUES (0, 0)")',
    'print([charge(ledger, term) for term in (1, 3, 2, 3, 4)])',
  ];
  writeFileSync(path, `import sys\nsys.path.insert(0, ${JSON.stringify(PYTHONPATH)})\n${code}\n${check.join('\n')}\n`);
  const checking = run(scene, 'python3', [path]);
  expect(await checking.ended).toBe(0);
  expect(checking.output.trim()).toBe('[True, True, False, True, True]');
});
