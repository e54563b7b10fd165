/** Completion in a real bash, and the scripts for the other shells. See also shells.test.ts. */
import { execFile } from 'node:child_process';
import { existsSync, writeFileSync } from 'node:fs';
import { promisify } from 'node:util';
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { untilAborted } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { type Cli, PROGRAM, test } from './cli.js';
import { tenure } from './in-process.js';

ignoreStalls();

const exec = promisify(execFile);

/** Sets up bash with `tenure` and its completion script. Returns a function that completes the last of its words. */
async function bash(cli: Cli): Promise<(...words: string[]) => Promise<string[]>> {
  const folder = cli.file('.');
  writeFileSync(`${folder}/tenure`, `#!/bin/sh\nexec '${process.execPath}' '${PROGRAM}' "$@"\n`, { mode: 0o755 });
  const { out } = await tenure('completion', 'bash');
  writeFileSync(`${folder}/completion`, out);
  // Sourced twice: a second shell startup must not complain.
  const script = `source "${folder}/completion"; source "${folder}/completion"
    COMP_WORDS=(tenure "$@"); COMP_CWORD=$#; _tenure
    printf '%s\\n' "\${COMPREPLY[@]}"`;
  const env = { ...cli.env, PATH: `${folder}:${process.env.PATH}` };
  return async (...words) => {
    const { stdout, stderr } = await exec('bash', ['--norc', '-c', script, 'bash', ...words], { env });
    expect(stderr).toBe('');
    return stdout.split('\n').filter(Boolean);
  };
}

describe.concurrent('completion', () => {
  test('bash: commands, options, choices, names of elections', async ({ cli, scene }) => {
    await scene.dead();
    const offers = await bash(cli);
    // Each case starts a shell and the CLI, so they run in parallel.
    const lines: [string[], (found: string[]) => void][] = [
      [['re'], (found) => expect(found).toEqual(['resume', 'resign', 'revoke', 'remove'])],
      [['run', '--on'], (found) => expect(found).toEqual(['--once', '--on-lost'])],
      [['run', '--on-lost', ''], (found) => expect(found).toEqual(['restart', 'exit'])],
      [['--table', 'no-such-table', 'status', ''], (found) => expect(found).toEqual([])],
      // The user's own command is not completed.
      [['run', 'billing', '--', 'st'], (found) => expect(found).toEqual([])],
      [['status', '--js'], (found) => expect(found).toEqual(['--json'])],
      [['lock', 'l'], (found) => expect(found).toEqual(['ls'])],
      [['table', ''], (found) => expect(found).toContain('create')],
    ];
    await Promise.all(lines.map(async ([words, check]) => check(await offers(...words))));
    // Names are omitted if a busy machine is too slow, so poll.
    await until('the name', async () => (await offers('status', 'office-')).includes(scene.name));
  });

  test('bash: standbys for transfer --to', async ({ cli, scene }) => {
    const listed = { leaseMs: 6_000, renewMs: 1_000, requestTimeoutMs: 1_000, succession: 'seniority' as const };
    const [ada, ben] = ['ada', 'ben'].map((id) => scene.candidate({ ...listed, id }));
    const stop = new AbortController();
    const campaigns = [ada!, ben!].map((one) => one.election.run(untilAborted, { signal: stop.signal }));
    await until(
      'both are listed',
      async () => (await ada!.election.roster()).filter((one) => one.present).length === 2,
    );
    await until('one leads', () => ada!.seen('elected').length + ben!.seen('elected').length === 1);
    const standby = ada!.seen('elected').length === 1 ? 'ben' : 'ada';
    const offers = await bash(cli);
    const found = () => offers('transfer', scene.name, '--to', '');
    expect(await until('the standby', async () => (await found())[0])).toBe(standby);
    expect(await offers('transfer', 'no-such-office', '--to', '')).toEqual([]);
    expect(await offers('run', scene.name, '--succession', 's')).toEqual(['seniority']);
    stop.abort();
    await Promise.all(campaigns);
  });

  test('typed text is never executed', async ({ cli }) => {
    const offers = await bash(cli);
    await offers('status', `$(touch ${cli.file('victim')})`, '');
    expect(existsSync(cli.file('victim'))).toBe(false);
  });

  test.for(['zsh', 'fish', 'powershell'])('%s: the script calls tenure complete', async (shell) => {
    const { code, out } = await tenure('completion', shell);
    expect(code).toBe(0);
    expect(out).toMatch(/\bcomplete \S*--/);
    expect(out).toContain('tenure');
  });

  test('an unknown shell is refused, with the supported ones', async () => {
    const { code, err } = await tenure('completion', 'tcsh');
    expect(code).toBe(2);
    expect(err).toContain('bash, zsh, fish, powershell');
  });
});
