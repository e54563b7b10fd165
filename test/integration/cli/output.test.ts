/** With a closed pipe or a full disk, every command exits quietly or with a message, never with a stack trace. */

import { execFile } from 'node:child_process';
import { existsSync } from 'node:fs';
import { describe, expect } from 'vitest';
import { onlyIf } from '../../support/skips.js';
import { type Cli, type Ended, PROGRAM, test } from './cli.js';

/** Runs a line of bash in which `tenure` is the program. */
function bash(cli: Cli, line: string): Promise<Ended> {
  const script = `tenure() { '${process.execPath}' '${PROGRAM}' "$@"; }; ${line}`;
  return new Promise((resolve) => {
    execFile('bash', ['--norc', '-c', script], { env: cli.env }, (error, out, err) => {
      resolve({ code: error === null ? 0 : Number(error.code), signal: null, out, err });
    });
  });
}

const COMMANDS = ['ls', 'status "$NAME"', 'history "$NAME" --json', '--help', 'completion zsh', 'simulate --seed 3'];

describe.concurrent('output that cannot be written', () => {
  test.for(COMMANDS)(
    '%s > /dev/full fails with a message',
    onlyIf(existsSync('/dev/full'), '/dev/full'),
    async (command, { cli, scene }) => {
      await scene.dead();
      const { code, err } = await bash(cli, `NAME=${scene.name}; tenure ${command} > /dev/full`);
      expect(err).toBe('tenure: The result could not be written to standard output: no space is left on the device.\n');
      expect(code).toBe(1);
    },
  );

  test.for(COMMANDS)('%s | true exits quietly', async (command, { cli, scene }) => {
    await scene.dead();
    const { code, err } = await bash(cli, `NAME=${scene.name}; set -o pipefail; tenure ${command} | true`);
    expect({ code, err }).toEqual({ code: 0, err: '' });
  });

  test('run keeps leading when standard error cannot be written', async ({ cli, scene }) => {
    const { code, out } = await bash(cli, `tenure run ${scene.name} --lease 30s --once -- echo done 2> /dev/full`);
    expect({ code, out }).toEqual({ code: 0, out: 'done\n' });
  });
});
