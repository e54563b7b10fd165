/**
 * Tab completion in real shells on a real terminal: untrusted text from the table is inserted as one argument, and
 * never executed.
 */

import { type ChildProcess, execFileSync, spawn } from 'node:child_process';
import { existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, type TestOptions } from 'vitest';
import { DynamoRosterStore } from '../../../lib/election/roster/roster-store.js';
import { endWithParent } from '../../../lib/local/process/end-with-parent.js';
import { onlyIf } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { type Cli, PROGRAM, test } from './cli.js';
import { tenure } from './in-process.js';

/** How to start each shell without user settings, and how to load a completion script. */
const SHELLS: Readonly<Record<string, { readonly start: string; readonly load: (script: string) => string }>> = {
  bash: { start: 'bash --norc --noprofile -i', load: (script) => `source ${script}` },
  zsh: { start: 'zsh -f -i', load: (script) => `autoload -Uz compinit; compinit -u -D; source ${script}` },
  fish: { start: 'fish --no-config -i', load: (script) => `source ${script}` },
  powershell: {
    start: 'pwsh -NoProfile -NoLogo',
    load: (script) => `Get-Content -Raw ${script} | Invoke-Expression`,
  },
};

const isHere = (program: string): boolean => {
  try {
    execFileSync('sh', ['-c', `command -v ${program}`]);
    return true;
  } catch {
    return false;
  }
};
/** `script` gives each shell a terminal of its own. PowerShell is optional, because Debian has no package of it. */
const optionsFor = (shell: string): TestOptions =>
  shell === 'powershell' && !isHere('pwsh')
    ? onlyIf(false, 'pwsh on the PATH')
    : { skip: !isHere('script') || !isHere(SHELLS[shell]!.start.split(' ')[0]!) };

/** Every shell metacharacter, with commands that would leave a trace. */
const HOSTILE = 'a$(touch x)`touch x` \'b\' "c" \\d;touch x&|<>(e){f,g}*?[h]~#!i\u2019\u201c=%: $HOME {y} ^j end';
/** Never offered: control characters, and text that looks like an option. */
const UNSEEN = ['one\r\ntouch x\r', '\u001b]0;x\u0007', 'ab\u202ecd', '--dead'];

const WHERE_IS_THE_CURSOR = '\u001b[6n';

/** Opens a shell whose `tenure` delegates completion to the real CLI, and records all other calls. */
async function open(cli: Cli, shell: string) {
  const folder = cli.file(shell);
  const [script, calls] = [join(folder, 'completion'), join(folder, 'calls')];
  mkdirSync(folder);
  writeFileSync(script, (await tenure('completion', shell)).out);
  writeFileSync(
    join(folder, 'tenure'),
    `#!/bin/sh
if [ "$1" = complete ]; then
  # A busy machine can miss the time limit for names, so retry until there are some.
  until offered=$('${process.execPath}' '${PROGRAM}' "$@") && [ -n "$offered" ]; do :; done
  printf '%s\\n' "$offered"; exit
fi
printf '%s\\0' "$@" >> '${calls}'; printf '\\1' >> '${calls}'\n`,
    { mode: 0o755 },
  );
  const env = { ...cli.env, PATH: `${folder}:${process.env.PATH}`, HOME: folder, TERM: 'xterm', LC_ALL: 'C.UTF-8' };
  const start = `stty rows 24 cols 200; exec ${SHELLS[shell]!.start}`;
  const child: ChildProcess = spawn('script', ['-qfc', start, '/dev/null'], { env, cwd: folder });
  endWithParent(child);
  let out = '';
  const type = (text: string) => void child.stdin!.write(text);
  child.stdout!.setEncoding('utf8').on('data', (text: string) => {
    out += text;
    if (text.includes(WHERE_IS_THE_CURSOR)) type('\u001b[1;1R'); // PowerShell waits for the reply
  });
  // PowerShell asks for the cursor after each prompt, and loses what is typed before the reply.
  const prompts = (count: number) =>
    until('its prompt', () => shell !== 'powershell' || out.split(/PS \S+> \S*\[6n/).length > count, {
      limitMs: 60_000,
    });
  await prompts(1);
  // In two parts, so that the echo of the line is not taken for its output.
  type(`${SHELLS[shell]!.load(script)}; echo rea''dy\r`);
  await until(`${shell} is ready`, () => out.includes('ready'), { limitMs: 60_000 });
  await prompts(2);
  const read = () => (existsSync(calls) ? readFileSync(calls, 'utf8') : '');
  return {
    type,
    end: () => void child.kill('SIGHUP'),
    said: () => out,
    calls: () =>
      read()
        .split('\u0001')
        .slice(0, -1)
        .map((call) => call.split('\0').slice(0, -1)),
  };
}

describe.concurrent.for(Object.keys(SHELLS))('Tab, then Enter, in %s', (shell) => {
  test('inserts a candidate id as one argument, and executes none of it', optionsFor(shell), async ({ cli, scene }) => {
    const roster = new DynamoRosterStore(scene.table.client, scene.table.tableName, scene.name);
    const alive = {
      beat: 1,
      priority: 0,
      order: 'seniority',
      everyMs: 600_000,
      joinedAt: Date.now(),
      aliveAt: Date.now(),
    } as const;
    for (const [seq, id] of [HOSTILE, ...UNSEEN].entries()) await roster.keep({ id, seq, ...alive });
    const terminal = await open(cli, shell);
    scene.afterwards(terminal.end);
    terminal.type(`tenure transfer ${scene.name} --to \t`);
    await until('the id is inserted', () => /end['"]? ?/.test(terminal.said().split('--to').at(-1)!), {
      limitMs: 60_000,
    });
    terminal.type('\r');
    const call = await until('the call', () => terminal.calls()[0], { limitMs: 60_000 });
    expect(call).toEqual(['transfer', scene.name, '--to', HOSTILE]);
    expect(existsSync(join(cli.file(shell), 'x'))).toBe(false);
  });
});
