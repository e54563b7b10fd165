/** Runs the code blocks of the tutorials, in order. A block that no step uses fails the test, unless the page marks it as not run. */
import { connect } from 'node:net';
import { text } from 'node:stream/consumers';
import { expect, test } from 'vitest';
import { ensureProgram, missingProgram } from '../../robustness/cells/registry/install.js';
import { hasEtcdctl } from '../../support/etcdctl.js';
import { until } from '../../support/until.js';
import { addressAt } from '../console/console-client.js';
import { type Terminal, TutorialReader } from './tutorial-reader.js';

/** The process id inside the first candidate's or member's id in this output. */
const pidIn = (output: string): number => Number(/-(\d+)-[0-9a-f]{8}\b/.exec(output)?.[1]);

async function startDynamoDb(reader: TutorialReader): Promise<Terminal> {
  const dev = await reader.startNext('tenure dev').prints('export ');
  await reader.setEnvironment();
  return dev;
}

test.concurrent('readme', () =>
  TutorialReader.follow('readme', async (reader) => {
    reader.next('sh', 'npm start'); // test/integration/demo/start.test.ts runs it
    await reader.install();
    await reader.start('npx --no-install tenure dev').prints('export ');

    reader.save('worker.mjs');
    const commands = reader.next('sh', 'node worker.mjs');
    const worker = await reader.start(commands).prints('leading term 1\nworking\n');
    await worker.stop();
    const setEnvironment = commands.replace('node worker.mjs', ':');
    const startInSameTerminal = (expected: string) => reader.start(`${setEnvironment}\n${reader.next('sh', expected)}`);

    expect(await startInSameTerminal('tenure table create').succeeds()).toContain('tenure');
    // test/integration/examples/serverless-election.test.ts deploys this stack.
    for (const code of ['function lead', 'new ServerlessElection']) reader.next('ts', code);
    reader.next('sh', 'cdk deploy --app');
    for (const command of ['cdk deploy', 'cdk destroy']) reader.next('sh', command); // test/e2e/aws runs them

    for (const name of ['lock', 'once', 'job']) {
      await reader.start(`cp node_modules/tenure/examples/${name}.ts ${name}.mjs`).succeeds();
    }
    const imports = await startInSameTerminal('node lock.mjs').succeeds();
    expect(imports.match(/^(importing|done)/gm)).toEqual(['importing', 'done', 'importing', 'done']);

    const charges = await startInSameTerminal('node once.mjs').succeeds();
    const receipts = charges.match(/^the receipt is .*/gm)!;
    expect([charges.match(/^charging/gm), receipts.length, new Set(receipts).size]).toEqual([['charging'], 2, 1]);

    await startInSameTerminal('node job.mjs').prints('sending the invoices of 2');
  }));

test.concurrent('election-tutorial', () =>
  TutorialReader.follow('election-tutorial', async (reader) => {
    await reader.install();
    const dev = await startDynamoDb(reader);
    reader.save('leader.mjs');
    const first = await reader.startNext('node leader.mjs').prints('leading term 1\n');
    const second = reader.start(first.commands);
    reader.matchesNext(first.output);
    const status = await reader.runNext('status');
    reader.matchesNext(status);

    await reader.killNext('kill -9', pidIn(status));
    reader.matchesNext((await second.prints('leading term 2\n')).output);

    const third = reader.startNext('node leader.mjs');
    const paused = pidIn(await reader.runNext('status'));
    await reader.killNext('kill -STOP', paused);
    await third.prints('leading term 3\n');
    await reader.killNext('kill -CONT', paused);
    reader.matchesNext((await second.prints('term 2 is over')).output);

    const leader = pidIn(await reader.start('npx --no-install tenure status billing').succeeds());
    await reader.killNext('kill', leader);
    const farewell = await third.succeeds();
    await second.prints('leading term 4\n');
    reader.matchesNext(farewell + second.output.slice(second.output.indexOf('leading term 4')));
    reader.matchesNext(await reader.runNext('history'));
    await second.stop();
    await dev.stop();

    const story = await reader.runNextInClone('story.ts');
    reader.matchesNext(story);
  }));

test.concurrent('tasks-tutorial', () =>
  TutorialReader.follow('tasks-tutorial', async (reader) => {
    await reader.install();
    await startDynamoDb(reader);
    // The file `hold` keeps the pages open until they are listed, however long the commands take to start.
    const work = reader.next('sh', 'tenure work').replace('sleep 2', 'while [ -e hold ]; do sleep 1; done; $&');
    const workers = [reader.start(work), reader.start(work)];
    await Promise.all(workers.map((worker) => worker.prints('\n')));
    const listMembers = reader.next('sh', 'members');
    const members = await until('two members', async () => {
      const output = await reader.start(listMembers).succeeds();
      return output.match(/ up /g)?.length === 2 ? output : undefined;
    });
    reader.matchesNext(members);

    reader.matchesNext(await reader.runNext('--key page-1'));
    await reader.start('touch hold').succeeds();
    reader.matchesNext(await reader.runNext('--key book'));
    expect(await reader.killNext('tenure tasks', pidIn(members))).toMatch(/^book-\d +(running|waiting)/m);
    await reader.start('rm hold').succeeds();
    const results = await reader.runNext('task wait');
    reader.matchesNext(results);
    const pages = [1, 2, 3, 4, 5, 6, 7, 8].map((page) => `book-${page}  done  "page ${page} is printed"`);
    for (const page of pages) expect(results).toContain(page);

    // Without any worker, results can only come from the table.
    await Promise.all(workers.map((worker) => worker.stop()));
    const again = await reader.runNext('--key book --wait');
    for (const page of pages) expect(again).toContain(page);
    const edited = reader.startNext('seq 0 8');
    expect((await edited.closed).code).toBe(6);
    reader.matchesNext(edited.output);
  }));

test.concurrent('zookeeper-tutorial', () =>
  TutorialReader.follow('zookeeper-tutorial', async (reader) => {
    const startCandidates = async () => {
      const ada = await reader.startNext(' ada').prints('ada leads');
      return { ada, ben: await reader.startNext(' ben').prints('ben created') };
    };
    await reader.install();
    const inMemory = await reader.startNext('tenure serve').prints('127.0.0.1:');
    const before = await startCandidates();
    expect(before.ben.output).not.toContain('leads');
    await before.ada.stop();
    await before.ben.prints('ben leads');
    await Promise.all([before.ben.stop(), inMemory.stop()]);

    await startDynamoDb(reader);
    const firstGateway = await reader.startNext('--cell shop').prints('127.0.0.1:');
    const { ben } = await startCandidates();
    const sessionsAt = async (port: number) => {
      const connections = await text(connect(reader.port(port), '127.0.0.1').end('cons'));
      return (connections.match(/sid=0x[0-9a-f]+/g) ?? []).sort();
    };
    const sessions = await sessionsAt(2181);
    expect(sessions).toHaveLength(2);
    await reader.startNext('--cell shop').prints('127.0.0.1:');
    await firstGateway.stop('SIGKILL');
    await until('both sessions to move', async () => (await sessionsAt(2182)).join() === sessions.join());

    const page = await reader.startNext('tenure console').prints('\n');
    const cell = await text((await fetch(addressAt(page.output.trim(), 'cell'))).body!);
    expect(new Set(cell.match(/candidate-\d{10}/g)).size).toBe(2);
    expect(ben.output).not.toContain('leads');
  }));

// The page uses etcdctl, which the suite installs.
test.skipIf(!hasEtcdctl).concurrent('etcd-tutorial', () =>
  TutorialReader.follow('etcd-tutorial', async (reader) => {
    await reader.install();
    const inMemory = await reader.startNext('tenure serve').prints('127.0.0.1:');
    reader.matchesNext(await reader.runNext('put greeting'));
    expect(JSON.parse(await reader.runNext('curl')).kvs).toMatchObject([{ value: btoa('hello') }]);
    await inMemory.stop();

    await startDynamoDb(reader);
    const firstGateway = await reader.startNext('--cell config').prints('127.0.0.1:');
    const ada = await reader.startNext('elect scheduler ada').prints('\nada\n');
    const ben = reader.startNext('elect scheduler ben');
    const list = 'etcdctl --endpoints 127.0.0.1:2379 get --prefix scheduler/ --print-value-only';
    await until('ben to campaign', async () => (await reader.start(list).succeeds()).includes('ben'));
    await reader.startNext('--cell config').prints('127.0.0.1:');
    await firstGateway.stop('SIGKILL');
    reader.matchesNext(await reader.runNext('get --prefix'));
    expect(ben.out).toBe('');

    const page = await reader.startNext('tenure console').prints('\n');
    const url = addressAt(page.output.trim(), 'cell');
    await until('the console to show the keys', async () => (await (await fetch(url)).text()).includes('scheduler/'));
    await ada.stop();
    await ben.prints('\nben\n');
  }),
);

// The page uses `consul`, which comes from conda-forge.
test.skipIf(missingProgram('consul') !== undefined).concurrent('consul-tutorial', () =>
  TutorialReader.follow('consul-tutorial', async (reader) => {
    reader.addProgram(await ensureProgram('consul'));
    await reader.install();
    await startDynamoDb(reader);
    const first = await reader.startNext('--consul 8500').prints('127.0.0.1:');
    await reader.startNext('--consul 8600').prints('127.0.0.1:');
    await reader.runNext('service/register');
    await first.stop('SIGKILL');
    reader.matchesNext(await reader.runNext('catalog services'));
    const lock = reader.next('sh', 'consul lock');
    const leader = await reader.start(lock).prints('leading\n');
    const standby = reader.start(lock);
    const sessions = () => reader.start('curl -s http://127.0.0.1:8600/v1/session/list').succeeds();
    await until('the standby to have a session', async () => JSON.parse(await sessions()).length === 2);

    const page = await reader.startNext('tenure console').prints('\n');
    const url = addressAt(page.output.trim(), 'cell');
    await until('the console to show the lock', async () => (await (await fetch(url)).text()).includes('scheduler/'));
    expect(standby.out).toBe('');
    await leader.stop();
    await standby.prints('leading\n');
  }),
);

test.concurrent('eureka-tutorial', () =>
  TutorialReader.follow('eureka-tutorial', async (reader) => {
    await reader.install();
    await startDynamoDb(reader);
    const first = await reader.startNext('--eureka 8761').prints('127.0.0.1:');
    await reader.startNext('--eureka 8762').prints('127.0.0.1:');
    await reader.runNext('"instanceId": "shop-1"');
    await first.stop('SIGKILL');
    const read = reader.next('sh', 'apps/SHOP/shop-1');
    const status = async () => JSON.parse(await reader.start(read).succeeds()).instance.status;
    expect(await status()).toBe('UP');
    expect(JSON.parse(await reader.runNext('health/service'))).toMatchObject([{ Service: { Port: 8080 } }]);
    await reader.runNext('OUT_OF_SERVICE');
    expect(await status()).toBe('OUT_OF_SERVICE');

    const page = await reader.startNext('tenure console').prints('\n');
    const url = addressAt(page.output.trim(), 'cell');
    await until('the console to show the service', async () => /shop/i.test(await (await fetch(url)).text()));
  }));
