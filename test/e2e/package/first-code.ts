/**
 * What a stranger does with a page: makes an empty folder, pastes the commands, saves the code under the name that the page
 * gives it, and starts it. On each line of Node, as JavaScript and as TypeScript.
 */
import { spawn } from 'node:child_process';
import { cpSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { delimiter, dirname, join } from 'node:path';
import { transformSync } from 'esbuild';
import { endWithParent } from '../../../lib/local/end-with-parent.js';
import type { Engine } from '../../../lib/local/engine.js';
import { until } from '../../support/until.js';
import { type Checks, must, ownEnvironment, run } from './checks.js';
import { engineOfAUser } from './elections.js';
import type { NodeRelease } from './nodes.js';
import { ROOT } from './packed.js';

const PAGES = ['README.md', 'docs/tutorial.md'];
const JEST = '30.5.2';
/** Once empty. */
const FOLDER = 'first-code';
/** Programs of the examples that need nothing but a table. */
const EXAMPLES: readonly [string, RegExp, NodeJS.ProcessEnv?][] = [
  ['worker.ts', /leading term/],
  ['leader.ts', /leading term/],
  ['discovery/server.ts', /"address"/, { PORT: '0' }],
];

interface Pasted {
  /** The block that begins with `npm init -y`. */
  readonly install: string;
  readonly file: string;
  readonly code: string;
}

/** The first commands and the first program of a page. */
function pasted(page: string): Pasted {
  const text = readFileSync(join(ROOT, page), 'utf8');
  const [, install] = /```sh\n(npm init -y\n[\s\S]*?)```/.exec(text) ?? [];
  const [, file, code] = /`([\w-]+\.mjs)`[^\n]*:\n\n```js\n([\s\S]*?)```/.exec(text) ?? [];
  if (install === undefined || file === undefined || code === undefined) {
    throw new Error(`${page} has no commands that begin with \`npm init -y\`, or no program with a file name.`);
  }
  return { install, file, code };
}

/** Starts a command line, waits for what it should print, and ends it as a deploy would. */
async function startsAndEnds(command: string, cwd: string, env: NodeJS.ProcessEnv, expected: RegExp): Promise<string> {
  // A group of its own: `npx` starts others, and all of them have to end.
  const child = spawn('sh', ['-c', command], { cwd, env, detached: true });
  endWithParent(child);
  let output = '';
  for (const stream of [child.stdout, child.stderr]) {
    stream.setEncoding('utf8').on('data', (text: string) => {
      output += text;
    });
  }
  const ended = new Promise((resolve) => child.once('close', resolve));
  const hasEnded = () => child.exitCode !== null || child.signalCode !== null;
  try {
    await until(`${expected} from ${command}`, () => expected.test(output) || hasEnded(), { limitMs: 120_000 });
    if (!expected.test(output)) return `it ended before it printed ${expected}:\n${output}`;
    process.kill(-child.pid!, 'SIGTERM');
    await until('its end', hasEnded, { limitMs: 60_000 });
    return '';
  } catch (error) {
    return `${(error as Error).message}\n${output}`;
  } finally {
    if (!hasEnded()) process.kill(-child.pid!, 'SIGKILL');
    await ended;
  }
}

/** As in a terminal where this Node is the one that is installed. */
const environmentWith = ({ file }: NodeRelease, engine: Engine): NodeJS.ProcessEnv => ({
  ...ownEnvironment(),
  ...engineOfAUser(engine),
  PATH: `${dirname(file)}${delimiter}${process.env.PATH}`,
});

/** Node 20 does not know TypeScript. */
const typescript = (version: string, file: string): string =>
  version.startsWith('20.') ? `npx --yes tsx ${file}` : `node ${file}`;

export async function checkFirstCode(
  checks: Checks,
  releases: readonly NodeRelease[],
  folder: string,
  tarball: string,
  engine: Engine,
): Promise<void> {
  const empty = join(folder, FOLDER);
  let installed = '';
  for (const page of PAGES) {
    const { install, file, code } = pasted(page);
    // Pages that begin alike share what takes longest.
    if (install !== installed) {
      rmSync(empty, { recursive: true, force: true });
      mkdirSync(empty);
      const commands = install.replace('npm install tenure ', `npm install --no-audit --no-fund ${tarball} `);
      await must(`the commands of ${page}`, run('sh', ['-ec', commands], empty, environmentWith(releases[0]!, engine)));
      installed = install;
    }
    const typed = file.replace('.mjs', '.mts');
    for (const name of [file, typed]) writeFileSync(join(empty, name), code);
    for (const release of releases) {
      const env = environmentWith(release, engine);
      for (const command of [`node ${file}`, typescript(release.version, typed)]) {
        const problem = await startsAndEnds(command, empty, env, /leading term \d/);
        checks.that(`Node ${release.version}: ${page} as pasted, ${command}`, problem);
      }
    }
    const types = ['--strict', '--noEmit', '--skipLibCheck', '--module', 'nodenext', '--types', 'node'];
    const tsc = join(ROOT, 'node_modules', '.bin', 'tsc');
    const typeRoots = ['--typeRoots', join(ROOT, 'node_modules', '@types')];
    checks.ended(
      `${page}: its program is sound TypeScript`,
      await run(tsc, [...types, ...typeRoots, typed], empty),
      /^$/,
    );
  }
}

/** The examples, copied out of the package into a project that is no ES module. */
export async function checkExamples(
  checks: Checks,
  releases: readonly NodeRelease[],
  folder: string,
  engine: Engine,
): Promise<void> {
  const project = join(folder, FOLDER);
  cpSync(join(project, 'node_modules', 'tenure', 'examples'), join(project, 'examples'), { recursive: true });
  for (const release of releases) {
    for (const [file, expected, settings] of EXAMPLES) {
      const env = { ...environmentWith(release, engine), TENURE_TABLE: 'tenure', ...settings };
      const problem = await startsAndEnds(`npx --yes tsx examples/${file}`, project, env, expected);
      checks.that(`Node ${release.version}: examples/${file}, copied`, problem);
    }
  }
}

/** The test that docs/testing.md shows for vitest, as that page says that jest runs it. */
export async function checkJest(checks: Checks, folder: string, tarball: string): Promise<void> {
  const project = join(folder, 'with-jest');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), '{ "type": "module" }');
  const packages = [tarball, '@aws-sdk/client-dynamodb', '@aws-sdk/lib-dynamodb', `jest@${JEST}`];
  await must('installing jest', run('npm', ['install', '--no-audit', '--no-fund', ...packages], project));
  for (const [file, name] of [
    ['invoices.ts', 'invoices.js'],
    ['vitest.ts', 'invoices.test.js'],
  ] as const) {
    const code = readFileSync(join(ROOT, 'examples/testing', file), 'utf8').replace(/^import .* from 'vitest';\n/m, '');
    writeFileSync(join(project, name), transformSync(code, { loader: 'ts' }).code);
  }
  const command = 'NODE_OPTIONS=--experimental-vm-modules npx jest 2>&1';
  checks.ended('docs/testing.md: jest runs the test too', await run('sh', ['-c', command], project), /1 passed/);
}
