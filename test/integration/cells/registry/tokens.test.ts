/** The rotation of a token at a running gateway. */
import { renameSync, rmSync, writeFileSync } from 'node:fs';
import { expect } from 'vitest';
import { until } from '../../../support/until.js';
import { test } from '../../cli/cli.js';

const [OLD, NEW] = ['old-0123456789abcdef', 'new-0123456789abcdef'];

test('a changed file takes effect, also on a waiting query, and a bad one is reported and ignored', async ({ cli }) => {
  const save = (text: string) => {
    writeFileSync(cli.file('next'), text);
    renameSync(cli.file('next'), cli.file('tokens'));
  };
  save(OLD);
  const serving = cli.start(['serve', '--lease', '20s', '--json', '--consul', '0', '--token-file', cli.file('tokens')]);
  await serving.waitForOutput('}', 'out');
  const send = (token: string, path = 'a', method = 'GET') =>
    fetch(`http://${JSON.parse(serving.out).consul}/v1/kv/${path}`, { method, headers: { 'x-consul-token': token } });
  const statusOf = async (token: string) => (await send(token)).status;
  await send(OLD, 'a', 'PUT');
  const waiting = send(OLD, `a?index=${(await send(OLD)).headers.get('x-consul-index')}`);

  save(`${OLD} write\r\n${NEW} write:key:a\r\n`);
  await until('the new token', async () => (await statusOf(NEW)) === 200);
  save(`${NEW} write:kye:a`);
  await serving.waitForOutput('the earlier tokens stay in use. Word 2 on line 1');
  expect([await statusOf(OLD), await statusOf(NEW)]).toEqual([200, 200]);
  await serving.waitForOutput('Tokens: 2 (1 added, 0 removed, 0 changed).');
  rmSync(cli.file('tokens'));
  await serving.waitForOutput('does not exist');
  expect(await statusOf(OLD)).toBe(200);
  save(`${NEW} write:key:a\n`);
  await until('the end of the old token', async () => (await statusOf(OLD)) === 403);
  await send(NEW, 'a?flags=1', 'PUT');
  expect((await waiting).status).toBe(403);

  await serving.waitForOutput("Refused a request to Consul's API from 127.0.0.1: its token is unknown.");
  writeFileSync(cli.file('tokens'), `${OLD} read\n`);
  await serving.waitForOutput('may be half written');

  serving.kill('SIGTERM');
  const { code, err } = await serving.ended;
  expect([code, err.includes('0123456789')]).toEqual([0, false]);
});
