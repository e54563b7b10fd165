/**
 * A load run of the servers: `npx tsx test/robustness/measurements/http-load.ts [STREAMS] [SECONDS]`. It follows one election with many streams, and
 * floods the same server with requests, while a leader renews its lease through it.
 */
import '../../support/no-aws.js';
import { readFileSync } from 'node:fs';
import { Agent, get } from 'node:http';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import { packageRoot } from '../../../lib/base/package-root.js';
import { createTable, Election } from '../../../lib/index.js';
import { OBSERVER_TIMINGS } from '../../../lib/lease/timing.js';
import { engineClient, engineEnv, startEngine } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { startProxy } from '../../support/fault-proxy.js';
import { until } from '../../support/until.js';

const [streams = 1_000, seconds = 5] = process.argv.slice(2).map(Number);
const FLOODERS = 100;
const ELECTION = 'billing';

const engine = await startEngine({ engine: 'dynoxide' });
const proxy = await startProxy({ target: engine.endpoint });
const direct = engineClient(engine.endpoint);
await createTable({ client: direct, tableName: 'tenure' });
const children: Subprocess[] = [];

interface Figures {
  readonly server: string;
  /** Until the last stream delivered the leader change. */
  readonly changeMs: number;
  readonly readsPerSecond: number;
  readonly answersPerSecond: number;
  readonly refused: number;
  readonly megabytes: number;
}

/** Starts a server command as a process, with a counting proxy in front of its table. */
async function serve(command: string, ...flags: string[]): Promise<{ child: Subprocess; url: URL }> {
  const args = ['--import', 'tsx', join(packageRoot(), 'bin/tenure.ts'), command, ELECTION, '--port', '0', '--json'];
  const env = { ...process.env, ...engineEnv(proxy.endpoint), TENURE_TABLE: 'tenure' };
  const child = new Subprocess(process.execPath, [...args, ...flags], { env, output: 'show errors' });
  children.push(child);
  await child.waitFor('\n');
  return { child, url: new URL(JSON.parse(child.out).url) };
}

/** An event stream and its events. */
function follow(url: URL): { text: string; ended: boolean } {
  const seen = { text: '', ended: false };
  get(url, { agent: false, headers: { accept: 'text/event-stream' } }, (answer) => {
    answer.setEncoding('utf8').on('data', (part: string) => {
      seen.text = (seen.text + part).slice(-4_000);
    });
    answer.on('end', () => {
      seen.ended = true;
    });
  }).on('error', () => {
    seen.ended = true;
  });
  return seen;
}

/** Sends requests in a loop on many connections. */
async function flood(url: URL): Promise<{ answers: number; refused: number }> {
  const agent = new Agent({ keepAlive: true, maxSockets: FLOODERS });
  const endsAt = performance.now() + seconds * 1_000;
  const count = { answers: 0, refused: 0 };
  const ask = () =>
    new Promise<void>((resolve) => {
      get(url, { agent }, (answer) => {
        count[answer.statusCode === 200 ? 'answers' : 'refused'] += 1;
        answer.resume().on('end', resolve);
      }).on('error', () => resolve());
    });
  const flooder = async () => {
    while (performance.now() < endsAt) await ask();
  };
  await Promise.all(Array.from({ length: FLOODERS }, flooder));
  agent.destroy();
  return count;
}

const megabytesOf = ({ pid }: Subprocess): number =>
  Math.round(Number(/VmHWM:\s+(\d+)/.exec(readFileSync(`/proc/${pid}/status`, 'utf8'))?.[1]) / 1_024);

const reads = () => Object.values(proxy.requests).reduce((sum, one) => sum + one, 0);

async function measure(server: string, flags: string[], streamPath: string, askPath: string): Promise<Figures> {
  const { child, url } = await serve(server, ...flags);
  const all = Array.from({ length: streams }, () => follow(new URL(streamPath, url)));
  await until('all streams', () => all.every(({ text }) => text !== ''), { limitMs: 60_000 });
  const [readsBefore, began] = [reads(), performance.now()];
  await new Promise((resolve) => setTimeout(resolve, seconds * 1_000));
  const readsPerSecond = (reads() - readsBefore) / ((performance.now() - began) / 1_000);
  const id = `${server}-leader`;
  const election = new Election({ name: ELECTION, tableName: 'tenure', client: direct, id, ...OBSERVER_TIMINGS });
  const leadership = await election.campaign();
  const elected = performance.now();
  await until('the change on all streams', () => all.every(({ text }) => text.includes(id)), {
    limitMs: 60_000,
    everyMs: 5,
  });
  const changeMs = performance.now() - elected;
  const { answers, refused } = await flood(new URL(askPath, url));
  if (all.some(({ ended }) => ended)) throw new Error('A stream has ended under the flood.');
  leadership.assertHeld();
  await leadership.resign();
  await election.close();
  const figures = { server, changeMs, readsPerSecond, answersPerSecond: answers / seconds, refused };
  const megabytes = megabytesOf(child);
  child.kill('SIGTERM');
  await child.exited;
  return { ...figures, megabytes };
}

try {
  const rows = [
    await measure('agent', ['--no-token'], `/elections/${ELECTION}/observe`, `/elections/${ELECTION}/leader`),
    await measure('console', [], '/events', '/main.js'),
  ];
  console.log(`${streams} streams; ${FLOODERS} connections that send requests for ${seconds} s`);
  console.log('| server | leader change on every stream | table reads/s | responses/s | rejected | peak memory |');
  console.log('| --- | --- | --- | --- | --- | --- |');
  for (const { server, changeMs, readsPerSecond, answersPerSecond, refused, megabytes } of rows) {
    const cells = [
      server,
      `${Math.round(changeMs)} ms`,
      readsPerSecond.toFixed(1),
      Math.round(answersPerSecond),
      refused,
      `${megabytes} MB`,
    ];
    console.log(`| ${cells.join(' | ')} |`);
  }
} finally {
  for (const child of children) child.kill('SIGKILL');
  direct.destroy();
  await proxy.stop();
  await engine.stop();
}
