/** The parts of `tenure dev --work` that need an engine, a socket or esbuild, but no function. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { CloudFormationClient, ListStacksCommand } from '@aws-sdk/client-cloudformation';
import type { Message } from 'esbuild';
import { describe, expect, onTestFinished } from 'vitest';
import { BadWork, badWork } from '../../../lib/cli/commands/local/functions/bad-work.js';
import { startEndpoint } from '../../../lib/cli/commands/local/functions/endpoint.js';
import { settingsFromFlags } from '../../../lib/cli/commands/local/functions/flags.js';
import { OwnLease } from '../../../lib/cli/commands/local/functions/own-lease.js';
import { watchWork } from '../../../lib/cli/commands/local/functions/watch-work.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { ROOT } from '../../support/markdown.js';
import { LONG_TIMINGS, type Scene } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { test } from './cli.js';

ignoreStalls();

describe("the command's own lease", () => {
  const IDS = ['dev-a', 'dev-b'];
  const leaseOf = ({ table, name }: Scene) => new OwnLease(table.client, table.tableName, electionKeys(name));
  const lead = (scene: Scene, id: string, build?: string) => scene.candidate({ ...LONG_TIMINGS, id, build }).lead();

  test('is revoked as dead, without an event, and reserved only on request', async ({ scene }) => {
    const lease = leaseOf(scene);
    await lead(scene, 'dev-b', 'code');
    await lease.clear(IDS, 'dev-a');
    const cleared = await lease.read();
    expect(cleared).toMatchObject({ term: 1, previous: 'dev-b', reason: 'revoked', dead: true, successor: 'dev-a' });
    expect([cleared?.holder, cleared?.transition]).toEqual([undefined, undefined]);
    await lease.clear(IDS);
    expect((await lease.read())?.successor).toBeUndefined();
  });

  test('keeps the reason of a term that has ended', async ({ scene }) => {
    await (await lead(scene, 'dev-a', 'code')).resign();
    await leaseOf(scene).clear(IDS, 'dev-a');
    expect(await leaseOf(scene).read()).toMatchObject({ reason: 'resigned', successor: 'dev-a' });
  });

  test.for([
    ['another id', 'other', 'code', undefined],
    ['the next letter', 'dev-c', 'code', undefined],
    ['a longer id', 'dev-a2', 'code', undefined],
    ['a server with the same id', 'dev-a', undefined, undefined],
    ["another program's release", 'other', 'code', 'dev-b'],
    ['a reservation for another program', 'dev-a', 'code', 'other'],
  ] as const)('does not include %s', async ([, id, build, to], { scene }) => {
    const lease = leaseOf(scene);
    const leadership = await lead(scene, id, build);
    if (to !== undefined) await leadership.resign({ to });
    const { holder, successor, reason } = (await lease.read())!;
    await lease.clear(IDS, 'dev-a');
    const after = (await lease.read())!;
    expect([after.holder, after.successor, after.reason]).toEqual([holder, successor, reason]);
  });
});

describe('the refusal of another service', () => {
  async function urlOfEndpoint(): Promise<string> {
    const endpoint = await startEndpoint({ onTimer() {}, onEvent() {} });
    onTestFinished(() => endpoint.close());
    return endpoint.url;
  }

  test('is read by a client that expects XML', async () => {
    const credentials = { accessKeyId: 'local', secretAccessKey: 'local' };
    const client = new CloudFormationClient({ endpoint: await urlOfEndpoint(), region: 'us-east-1', credentials });
    onTestFinished(() => client.destroy());
    await expect(client.send(new ListStacksCommand({}))).rejects.toMatchObject({
      name: 'UnsupportedOperation',
      message: expect.stringMatching(/^tenure dev never contacts AWS/),
    });
  });

  test.for([
    ['s3', '<Error><Code>'],
    ['ec2', '<Response><Errors><Error><Code>'],
    ['route53', '<ErrorResponse><Error><Code>'],
    ['lambda', '{"__type":"'],
  ] as const)('has the form of %s', async ([service, opening]) => {
    const authorization = `AWS4-HMAC-SHA256 Credential=local/20260101/us-east-1/${service}/aws4_request, Signature=0`;
    const reply = await fetch(await urlOfEndpoint(), { headers: { authorization } });
    expect(reply.status).toBe(400);
    expect((await reply.text()).split('UnsupportedOperation')[0]).toBe(opening);
  });
});

test.for([
  [['node_modules/knex/lib/a.js', '../node_modules/knex/b.js'], '--external knex'],
  [['node_modules/@a/b/node_modules/c/index.js', 'node_modules/d/index.js'], '--external @a/b --external d'],
  [['node_modules/.pnpm/knex@3.1.0/node_modules/knex/knex.js'], '--external knex'],
  [['work.ts', 'node_modules/tenure/dist/lambda/heartbeater.js'], undefined],
] as const)('a bundling error in %j suggests %s', async ([files, flags]) => {
  const place = { namespace: 'file', line: 1, column: 0, length: 0, lineText: '', suggestion: '' };
  const error = { id: '', pluginName: '', text: 'Could not resolve "x"', notes: [], detail: undefined };
  const errors: Message[] = files.map((file) => ({ ...error, location: { ...place, file } }));
  expect(/--external.*/.exec((await badWork('work.ts', errors)).message)?.[0]).toBe(flags);
});

test('the watcher passes on no build of a file that is still being written', async ({ cli }) => {
  const save = (text: string) => writeFileSync(cli.file('part.ts'), text);
  save("export const version = 'VERSION=first';");
  const work = cli.file('work.ts');
  writeFileSync(work, "import { version } from './part.js'; export const lead = () => version;");
  const flags = { work, election: 'dev', candidates: 1, mode: 'always', lease: '10s', timeout: '15m' } as const;
  const folders = { handlers: join(ROOT, 'lambda'), output: cli.file('output') };
  const versions: unknown[] = [];
  const stop = watchWork(settingsFromFlags(flags)!, folders, (built) => {
    versions.push(built instanceof BadWork ? built.message : /VERSION=(\w+)/.exec(built[0]!.text)?.[1]);
  });
  onTestFinished(stop);
  await until('the first build', () => versions.length > 0);

  // An empty module can be bundled, and its exports are then undefined.
  for (let writes = 0; writes < 1_000; writes++) {
    save('');
    await sleep(1);
  }
  save("export const version = 'VERSION=last';");
  await until('the last build', () => versions.includes('last'));
  expect(versions).toEqual(['first', 'last']);
});
