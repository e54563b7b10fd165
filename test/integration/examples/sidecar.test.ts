/** The Python client and its agent as real processes, with the commands of the container definitions and a candidate's policy. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, type TestContext, test } from 'vitest';
import { parse } from 'yaml';
import { packageRoot } from '../../../lib/base/package-root.js';
import { Election } from '../../../lib/index.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { freePort } from '../../../lib/local/engine/server.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { withGrants } from '../../support/printed-policy.js';
import { LONG_TIMINGS } from '../../support/scene.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

const FOLDER = join(packageRoot(), 'examples/sidecar');
const read = (file: string) => readFileSync(join(FOLDER, file), 'utf8');

const POD = parse(read('kubernetes.yaml')).spec.template.spec;
const AGENT: string[] = POD.initContainers[0].args;
const REPORTER: string[] = POD.containers[0].command;

/** A table, and a function that makes a pod: a port and a home folder that its two processes share. */
async function deployment({ onTestFinished }: TestContext, ...otherGrants: string[]) {
  const table = await freshTable();
  const role = await withGrants(table, 'candidate=reports', ...otherGrants);
  const operator = new Election({ name: 'reports', tableName: table.tableName, client: table.client, ...LONG_TIMINGS });
  const homes = mkdtempSync(join(tmpdir(), 'tenure-sidecar-'));
  const processes: Subprocess[] = [];
  onTestFinished(async () => {
    await Promise.all(processes.map((one) => one.end()));
    await Promise.all([role.stop(), operator.close()]);
    rmSync(homes, { recursive: true });
    expect(role.denied).toEqual([]);
  });
  const pod = async () => {
    const port = `${await freePort('127.0.0.1')}`;
    const env = {
      ...process.env,
      ...engineEnv(role.endpoint),
      HOME: mkdtempSync(join(homes, 'pod-')),
      TENURE_TABLE: table.tableName,
      AGENT_PORT: port,
      PYTHONDONTWRITEBYTECODE: '1',
    };
    const start = ([file, ...args]: string[]) => {
      processes.push(new Subprocess(file!, args, { cwd: FOLDER, env }));
      return processes.at(-1)!;
    };
    return {
      agent: (args = AGENT) => start([process.execPath, built('bin/tenure.ts'), ...args, '--port', port]),
      reporter: () => start(REPORTER),
      url: `http://127.0.0.1:${port}`,
      start,
    };
  };
  return { operator, pod };
}

test('ECS runs the same commands as Kubernetes', () => {
  const { containerDefinitions } = JSON.parse(read('ecs-task-definition.json'));
  expect(containerDefinitions).toMatchObject([{ command: AGENT }, { command: REPORTER }]);
});

test.concurrent('it starts before the agent and its token, and releases the lease on SIGTERM', async (context) => {
  const { operator, pod } = await deployment(context);
  const { agent, reporter } = await pod();
  const program = reporter();
  await program.waitFor('waiting for the agent');
  agent(AGENT.filter((arg) => arg !== '--no-token'));
  await program.waitFor('working in term 1');
  expect(await program.end('SIGTERM'), program.output).toMatchObject({ code: 0 });
  expect(await operator.leader()).toMatchObject({ holder: undefined, reason: 'resigned' });
});

test.concurrent.for(['SIGKILL', 'SIGTERM'] as const)(
  'it leads again after the agent got %s',
  async (signal, context) => {
    const { agent, reporter } = await (await deployment(context)).pod();
    const [first, program] = [agent(), reporter()];
    await program.waitFor('working in term 1');
    await first.end(signal);
    await program.waitFor('term 1 is over');
    agent();
    await program.waitFor('working in term 2');
    expect(program.out).toMatch(/^(working in term 1\n)+term 1 is over\nworking in term 2/);
  },
);

test.concurrent('a paused leader loses its term, stops when it resumes, and is a standby again', async (context) => {
  const { pod } = await deployment(context);
  const [a, b] = [await pod(), await pod()];
  for (const { agent } of [a, b]) agent();
  const paused = a.reporter();
  await paused.waitFor('working in term 1');
  paused.pause();
  const successor = b.reporter();
  await successor.waitFor('working in term 2');
  const before = paused.out.length;
  paused.resume();
  await paused.waitFor('term 1 is over');
  await successor.end('SIGTERM');
  await paused.waitFor('working in term 3');
  // The pause may have come between a check and its step, which is what the fencing token is for.
  expect(paused.out.slice(before)).toMatch(/^(working in term 1\n?)?\n?term 1 is over\nworking in term 3/);
});

test.concurrent('it ends a revoked term, and a restarted program waits for the session of its predecessor', async (context) => {
  const { operator, pod } = await deployment(context);
  const { agent, reporter } = await pod();
  agent();
  const program = reporter();
  await program.waitFor('working in term 1');
  const { holder } = await until('the leader', () => operator.leader());
  await operator.revoke({ term: 1, holder: holder!, dead: false });
  await program.waitFor('term 1 is over');
  await program.waitFor('working in term 2');
  await program.end();
  await reporter().waitFor('working in term 3');
});

test.concurrent('an election that the agent does not serve ends the program with the reason', async (context) => {
  const { agent, reporter } = await (await deployment(context, 'candidate=billing')).pod();
  agent(['agent', 'billing', '--no-token']);
  const program = reporter();
  await program.waitFor(/ValueError: \w+: .*reports/);
  expect(await program.closed).toMatchObject({ code: 1 });
});

test.concurrent('held() explains a step that is too long, and the term goes on', async (context) => {
  const { agent, start } = await (await deployment(context)).pod();
  agent();
  const program = `
import os, sys, threading
sys.path.append("../../clients/python/src")
from tenure import Candidate
stop = threading.Event()
def work(term):
    print(term.held(10), term.held(), flush=True)
    stop.wait(2)
    print(term.held(7.5), flush=True)
    stop.set()
Candidate("reports", port=int(os.environ["AGENT_PORT"])).run(work, stop)`;
  const python = start(['python3', '-c', program]);
  await python.closed;
  expect(python.out).toBe('False True\nTrue\n');
  expect(python.output).toMatch(/held\(10\) is False, .* leaseMs .* of at least 20000/);
});

test.concurrent.for(['Python', 'lease.sh'])('%s starts before the agent and its token', async (client, context) => {
  const { agent, start, url } = await (await deployment(context)).pod();
  const program = `
import sys
sys.path.append("../../clients/python/src")
from tenure import Lease
lease = Lease("${url}", "reports", "a")
print("waiting", flush=True)
with lease.acquire() as term:
    print("a leads")`;
  const shell = ['sh', '-c', `echo waiting; exec ../http/lease.sh ${url} reports a true`];
  const started = start(client === 'lease.sh' ? shell : ['python3', '-c', program]);
  await started.waitFor('waiting');
  agent(AGENT.filter((arg) => arg !== '--no-token'));
  expect(await started.closed, started.output).toMatchObject({ code: 0 });
  expect(started.output).toContain('a leads');
});
