/** A user's project: a folder with the programs, in which one build is installed as `tenure`. */
import { randomUUID } from 'node:crypto';
import { cpSync, mkdirSync, mkdtempSync, readdirSync, symlinkSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { inject, type TestContext } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { ROOT } from '../../compat/builds.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { built, stallFreeEnv } from '../../support/built.js';
import type { Outcome, Report } from './programs/report.js';

export type Version = 'the last release' | 'the working tree';

const PROGRAMS = 'test/robustness/outcomes/programs';
/** The programs and their harness, which is the working tree's for both builds. Only `tenure` differs. */
const COPIED = [PROGRAMS, 'test/support', 'lib'];

/** Starts a file of `programs` in a new project. The process ends with the test. */
export async function startProgram<Message, Command = never>(
  { onTestFinished }: TestContext,
  file: string,
  version: Version,
  onMessage: (message: Message) => void,
  extraEnv: Record<string, string> = {},
): Promise<Subprocess<Message, Command>> {
  const { root, cli } =
    version === 'the working tree'
      ? { root: inject('builtPackage'), cli: built('bin/tenure.ts') }
      : await buildLastRelease();
  const project = mkdtempSync(join(tmpdir(), 'project-'));
  writeFileSync(join(project, 'package.json'), JSON.stringify({ type: 'module' }));
  for (const path of COPIED)
    cpSync(join(inject('builtPackage'), 'unbundled', path), join(project, path), { recursive: true });
  mkdirSync(join(project, 'node_modules'));
  symlinkSync(root, join(project, 'node_modules/tenure'));
  for (const name of readdirSync(join(root, 'node_modules')))
    symlinkSync(join(root, 'node_modules', name), join(project, 'node_modules', name));

  const { endpoint } = inject('engines').main;
  const env = {
    ...process.env,
    ...engineEnv(endpoint),
    TENURE_TABLE: `tenure-${randomUUID()}`,
    TENURE_COMMAND: cli,
    TENURE_CHECKOUT: version === 'the working tree' ? ROOT : root,
    STALL_FREE_NODE_OPTIONS: stallFreeEnv(endpoint).NODE_OPTIONS,
    ...extraEnv,
  };
  const args = [join(PROGRAMS, `${file}.js`)];
  const program = new Subprocess<Message, Command>(process.execPath, args, { cwd: project, env, onMessage });
  onTestFinished(async () => void (await program.end()));
  return program;
}

/** The outcome of each program of the file, by its title. A program that fails has none, and fails the test. */
export async function outcomesOf<T = Outcome>(
  context: TestContext,
  file: string,
  version: Version,
  env?: Record<string, string>,
): Promise<Map<string, T>> {
  const { expect } = context;
  const outcomes = new Map<string, T>();
  const onReport = (report: Report<T>) => {
    if ('outcome' in report) outcomes.set(report.title, report.outcome);
    else expect.soft(report.error, `${report.title}, on ${version}`).toBeUndefined();
  };
  const program = await startProgram(context, file, version, onReport, env);
  expect.soft((await program.closed).code, `${file} on ${version}. ${program.lastOutput}`).toBe(0);
  return outcomes;
}
