/** The manual's recipes for local Lambda work, pasted into an empty project. The suite `postgres` runs the one with Knex. */
import { once } from 'node:events';
import { cpSync, mkdirSync, mkdtempSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, onTestFinished, test } from 'vitest';
import { freePort } from '../../../lib/local/engine/server.js';
import { built } from '../../support/built.js';
import { ROOT, read } from '../../support/markdown.js';
import { codeAt } from '../../support/markers.mjs';
import { Terminal } from './tutorial-reader.js';

const FIRST_WORK = codeAt('local-work');
const OWN_TABLE = codeAt('local-own-table');
const INVOKE = codeAt('local-invoke-script');
const DAILY = codeAt('local-dev');
const WITH_ENV_FILE = codeAt('local-env-file');
const CALL = codeAt('local-invoke');

/** A project with the packages linked instead of installed. */
async function newProject() {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-local-loop-'));
  const terminals: Terminal[] = [];
  onTestFinished(async () => {
    await Promise.all(terminals.map((terminal) => terminal.stop()));
    rmSync(folder, { recursive: true, force: true });
  });
  const save = (name: string, text: string) => writeFileSync(join(folder, name), text);
  const link = (target: string, name: string) => symlinkSync(target, join(folder, 'node_modules', name));
  mkdirSync(join(folder, 'node_modules/.bin'), { recursive: true });
  // The tests' build has no CommonJS copy, which the command's own entry insists on.
  cpSync(join(ROOT, 'entries'), join(folder, 'node_modules/tenure/entries'), { recursive: true });
  save('node_modules/tenure/entries/assert-built.cjs', '');
  save('node_modules/tenure/package.json', read('package.json'));
  link(join(built('bin/tenure.ts'), '../..'), 'tenure/dist');
  link('../tenure/entries/tenure.js', '.bin/tenure');
  for (const name of ['@aws-sdk', '.bin/tsx']) link(join(ROOT, 'node_modules', name), name);
  save('package.json', '{ "type": "module" }');

  const port = await freePort('127.0.0.1');
  const inherited = Object.entries(process.env).filter(([name]) => !/^(npm_|TENURE_|AWS_ENDPOINT_URL_)/i.test(name));
  const env = { ...Object.fromEntries(inherited), npm_config_offline: 'true', npm_config_yes: 'false' };
  function start(commands: string): Terminal {
    const asRun = commands.replace(/^npm install .*\n/, '').replace(/tenure(\.js)? dev\b/, `$& --port ${port}`);
    terminals.push(new Terminal(asRun, folder, env));
    return terminals.at(-1)!;
  }
  return { save, start };
}

test('the daily command, and with it a table of your own', async () => {
  const { save, start } = await newProject();
  save('work.ts', FIRST_WORK);
  save('dev.ts', OWN_TABLE);
  await (await start(DAILY).prints('working in term 1')).stop();

  const dev = await start(DAILY.replace('work.ts', 'dev.ts')).prints('working in term 2');
  save(
    'work.ts',
    `import { DynamoDB } from '@aws-sdk/client-dynamodb';
    export const lead = async () => console.log('orders:', (await new DynamoDB().scan({ TableName: 'orders' })).Count);`,
  );
  await dev.prints('orders: 0');
  expect(dev.output).not.toContain('ERROR');
});

test('an env file, which names the emulator of another service', async () => {
  const emulator = createServer((_, response) => response.end('{ "QueueUrls": ["emulated"] }')).listen(0, '127.0.0.1');
  onTestFinished(() => emulator.close().closeAllConnections());
  await once(emulator, 'listening');
  const { save, start } = await newProject();
  save('.env', `SQS_ENDPOINT=http://127.0.0.1:${(emulator.address() as AddressInfo).port}\n`);
  const client = codeAt('local-sqs-client');
  save(
    'work.ts',
    `import { ListQueuesCommand, SQSClient } from '@aws-sdk/client-sqs';
    export const lead = async () => console.log('queue:', ...(await ${client}.send(new ListQueuesCommand())).QueueUrls);`,
  );
  expect((await start(WITH_ENV_FILE).waitFor(/queue: \w+\n|ERROR .*/))[0]).toBe('queue: emulated\n');
});

test('a script calls a leaderOnly() handler, repeatedly, and a job', async () => {
  const { save, start } = await newProject();
  await start('npx --no-install tenure dev').prints('export ');
  save('invoke.ts', INVOKE);
  save('handler.ts', read('examples/lambda.ts'));
  expect(await start(CALL).succeeds()).toContain('{ reminded: 0 }');
  expect(await start(CALL).succeeds()).toContain('{ reminded: 0 }');

  save(
    'handler.ts',
    `import { Election } from 'tenure';
    import { scheduledJob } from 'tenure/lambda';
    export const handler = scheduledJob(Election.fromEnvironment(), () => console.log('the job'), { cron: '0 3 * * *' });`,
  );
  expect(await start(CALL).succeeds()).toMatch(/^the job$.*ran: true/ms);
});
