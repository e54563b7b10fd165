/** Clients that openapi-generator makes with its defaults, from the document that the agent serves. */
import { execFile } from 'node:child_process';
import { randomUUID } from 'node:crypto';
import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { delimiter, join } from 'node:path';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { Mutex } from '../../../../lib/recipes/index.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import { ensureJars, JAVA_OPTIONS } from '../../../support/maven.js';
import { test } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { agentHost } from '../../http/hosts.js';
import { buildGo, generate, here, java } from './generate.js';

ignoreStalls();

/** Runs the compiled program, and returns its output. */
type Program = (...args: string[]) => Promise<string>;

const run = promisify(execFile);

async function compileGo(folder: string): Promise<Program> {
  const program = await buildGo('main.go', folder);
  return async (...args) => (await run(program, args)).stdout;
}

/** Compiles the whole client, including the classes that the program does not use. */
async function compileJava(folder: string): Promise<Program> {
  const jars = join(await ensureJars('generated-java-client', join(folder, 'pom.xml'), 'compile'), '*');
  const cwd = join(folder, 'src', 'main', 'java');
  const sources = (await readdir(cwd, { recursive: true })).filter((file) => file.endsWith('.java'));
  const classes = join(folder, 'classes');
  const options = [...JAVA_OPTIONS.map((option) => `-J${option}`), '-encoding', 'UTF-8'];
  await run('javac', [...options, '-cp', jars, '-d', classes, here('Main.java'), ...sources], { cwd });
  return (...args) => java([jars, classes].join(delimiter), 'Main', ...args);
}

test.for([
  { language: 'go', compile: compileGo },
  { language: 'java', compile: compileJava },
])('the client in $language takes, renews and releases a lock', async ({ language, compile }, { scene }) => {
  const { name } = scene;
  const { tableName, client } = scene.table;
  const folder = await mkdtemp(join(tmpdir(), 'tenure-generated-'));
  scene.afterwards(() => rm(folder, { recursive: true }));
  const token = randomUUID();
  const tokenFile = join(folder, 'token');
  await writeFile(tokenFile, token, { mode: 0o600 });
  const host = await agentHost(scene, { locks: [name], clusters: [name], tokenFile });
  const headers = { authorization: `Bearer ${token}` };
  const get = async (path: string) => (await host.ask('GET', path, undefined, headers)).body;

  await generate(language, await get('/openapi.json'), folder);
  const program = await compile(folder);

  await host.ask('POST', `/clusters/${name}/join`, { program: randomUUID(), leaseMs: 120_000 }, headers);
  const member = await until('the member', async () => (await get(`/clusters/${name}/members`)).members[0]);
  const mutex = new Mutex({ name, key: 'order-17', tableName, client });
  const before = await mutex.acquire();
  await before.release();
  const term = before.token + 1;
  expect(term).toBeGreaterThan(2 ** 32);

  expect((await program(host.url, name, token)).trim().split(/\r?\n/)).toEqual([
    `acquired ${term} ${tableName}`,
    `renewed ${term} 1`,
    `refused 409 Held holder ${term}`,
    `released ${term} true`,
    `joined ${Math.trunc(member.joinedAt)}`,
    'unknown field kept',
  ]);
  expect(await mutex.holders()).toEqual([]);
});
