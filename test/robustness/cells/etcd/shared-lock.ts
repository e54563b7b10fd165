/**
 * Go's `concurrency.Mutex`, jetcd's lock service, `etcdctl lock` and an election of the npm package `etcd3` queue under
 * one prefix while gateways are killed. Each holder appends a line to one file when it enters and when it leaves.
 */
import { appendFileSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as delay } from 'node:timers/promises';
import type { Etcd3 } from 'etcd3';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { etcd3Client } from '../../../support/etcd3.js';
import { Etcdctl } from '../../../support/etcdctl.js';
import { sleep, until } from '../../../support/until.js';
import { onEtcdGateways } from './gateways.js';
import { ensureGoProgram } from './install.js';
import { ensureJetcd } from './jetcd/suite.js';

const TURNS = 1_000;
const MIN_TURNS_EACH = 100;
const MIN_KILLS = 10;
const CLIENTS = ['go', 'jetcd', 'etcdctl', 'etcd3'];
const TTL = 10;
const PATIENCE_MS = 30_000;
/** `etcd3` keeps the election `shared` under this prefix. Its own `lock` is a single key, which excludes no other client. */
const LOCK = 'election/shared';
const SHELL_TURN = 'echo enter etcdctl >> "$0"; sleep 0.01; echo leave etcdctl >> "$0"';

export async function sharedLock(): Promise<boolean> {
  const startJetcd = await ensureJetcd();
  const [contender, etcdctl] = [await ensureGoProgram('contender'), await ensureGoProgram('etcdctl')];
  return onEtcdGateways(async (gateways, { folder }) => {
    const { urls } = gateways;
    const file = join(folder, 'turns');
    writeFileSync(file, '');
    const lines = () => readFileSync(file, 'utf8').split('\n').slice(0, -1);
    const turnsOf = (client = '') => lines().filter((line) => line.startsWith(`leave ${client}`)).length;
    const programs = [
      new Subprocess(contender, [urls.join(), LOCK, file]),
      startJetcd('contend', urls.join(), LOCK, file),
    ];
    const client = etcd3Client(urls);
    const stop = new AbortController();
    let etcdctlTurn: Etcdctl | undefined;
    let kills = 0;
    try {
      await until('Go and jetcd to take turns', () => turnsOf('go') > 0 && turnsOf('jetcd') > 0);
      const before = turnsOf();
      void repeat(() => etcd3Turn(client, file), stop.signal);
      void repeat(() => {
        etcdctlTurn = new Etcdctl(urls, ['lock', `--ttl=${TTL}`, LOCK, '--', 'sh', '-c', SHELL_TURN, file], etcdctl);
        return etcdctlTurn.result();
      }, stop.signal);
      const isEnough = () => turnsOf() - before >= TURNS && CLIENTS.every((name) => turnsOf(name) >= MIN_TURNS_EACH);
      while (kills < MIN_KILLS || !isEnough()) {
        const ended = programs.find((program) => !program.isAlive);
        if (ended) throw new Error(`${ended.child.spawnfile} ended. ${ended.lastOutput}`);
        // Every client must get the lock again after each kill.
        const counts = CLIENTS.map(turnsOf);
        await until(
          '15 more turns of each client',
          () => CLIENTS.every((name, i) => turnsOf(name) >= counts[i]! + 15),
          {
            everyMs: 250,
          },
        );
        await gateways.restart(kills++ % urls.length);
      }
      const overlaps = countOverlaps(lines());
      console.log(`a shared lock: ${turnsOf()} turns, ${kills} kills, ${overlaps} overlaps`);
      return overlaps === 0;
    } catch (error) {
      console.log(await describeQueue(client).catch(String));
      throw error;
    } finally {
      console.log(`turns: ${CLIENTS.map((name) => `${name} ${turnsOf(name)}`).join(', ')}`);
      stop.abort();
      await Promise.all([...programs, etcdctlTurn].map((program) => program?.end()));
      client.close();
    }
  });
}

/** The number of times that a client entered while another was inside. */
function countOverlaps(lines: readonly string[]): number {
  let [inside, overlaps] = [0, 0];
  for (const line of lines) {
    if (line.startsWith('leave')) inside--;
    else if (inside++ > 0) overlaps++;
  }
  return overlaps;
}

/** A turn fails if its gateway is killed during a write. Its key then blocks the others until its lease ends. */
async function repeat(turn: () => Promise<unknown>, signal: AbortSignal): Promise<void> {
  while (!signal.aborted) {
    await turn().catch((error: Error) => {
      if (!signal.aborted) console.log(`a turn failed: ${error.message.trim().split('\n').at(-1)}`);
      return sleep(100);
    });
  }
}

/** Only the keys of `etcd3` have a value. */
async function describeQueue(client: Etcd3): Promise<string> {
  const { kvs } = await client.getAll().prefix(`${LOCK}/`).sort('Create', 'Ascend').exec();
  return `The queue: ${kvs.map(({ key, value }) => `${key}=${value}`).join(', ')}`;
}

async function etcd3Turn(client: Etcd3, file: string): Promise<void> {
  const campaign = client.election('shared', TTL).campaign('etcd3');
  try {
    // This client waits for its own key if it has repeated its first write. The manual describes that.
    const isElected = await Promise.race([campaign.wait(), delay(PATIENCE_MS, false, { ref: false })]);
    if (!isElected) throw new Error(`etcd3 gave up waiting. ${await describeQueue(client)}`);
    appendFileSync(file, 'enter etcd3\n');
    await sleep(10);
    appendFileSync(file, 'leave etcd3\n');
  } finally {
    await campaign.resign();
  }
}
