/**
 * Measures service lookups, and many blocking queries. Those wait at one gateway, and the changes are made at another.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { until } from '../../test/support/until.js';
import type { Server } from '../cells.js';
import { cpuMsOf } from '../setup.js';
import { between, type Spread, spread } from '../statistics.js';
import { type Answer, Connection } from './connection.js';
import { forAll, type Instance, registerInConsul } from './instances.js';
import type { Lookups } from './report.js';

const CONNECTIONS = 50;

export const healthPath = ({ service }: Instance): string => `/v1/health/service/${service}?passing`;

/** Requests the paths in turn, for `ms`. */
export async function lookups({ urls, pid }: Server, paths: readonly string[], ms: number): Promise<Lookups> {
  const connections = await Promise.all(Array.from({ length: CONNECTIONS }, () => Connection.open(urls[0]!)));
  const cpuMs = cpuMsOf(pid);
  const beganAt = performance.now();
  let count = 0;
  await Promise.all(
    connections.map(async (connection) => {
      while (performance.now() - beganAt < ms) await connection.get(paths[count++ % paths.length]!);
      connection.close();
    }),
  );
  return {
    perSecond: (1_000 * count) / (performance.now() - beganAt),
    cpuUs: (1_000 * (cpuMsOf(pid) - cpuMs)) / count,
  };
}

/**
 * Keeps `count` blocking queries waiting at the first URL, spread over the services of `watched`, and changes those
 * instances at the last URL. Returns the times from sending a change until each of its queries is answered.
 */
export async function wakeUps(
  { urls }: Server,
  watched: readonly Instance[],
  count: number,
  changes: number,
): Promise<Spread> {
  const indexOf = ({ head }: Answer) => /^x-consul-index: (\d+)/im.exec(head)![1]!;
  const queries = await forAll(
    Array.from({ length: count }, (_, n) => watched[n % watched.length]!),
    async (instance) => {
      const connection = await Connection.open(urls[0]!);
      const wait = (last: Answer) => connection.get(`${healthPath(instance)}&index=${indexOf(last)}`);
      return { instance, connection, wait, next: wait(await connection.get(healthPath(instance))) };
    },
  );
  const times: number[] = [];
  try {
    for (let change = 0; change < changes; change++) {
      // Lets the server take in the queries that were sent again.
      await sleep(between(100, 300) + (change === 0 ? count : count / watched.length) / 4);
      const instance = watched[change % watched.length]!;
      const version = `version-${count / watched.length}-${change}`;
      const woken = queries.filter((query) => query.instance === instance);
      const sentAt = performance.now();
      const [answers] = await Promise.all([
        Promise.all(
          woken.map(async (query) => {
            let answer = await query.next;
            while (!answer.bytes.includes(version)) answer = await query.wait(answer);
            times.push(performance.now() - sentAt);
            return answer;
          }),
        ),
        registerInConsul(urls.at(-1)!, instance, version),
      ]);
      for (const [n, query] of woken.entries()) query.next = query.wait(answers[n]!);
    }
    return spread(times)!;
  } finally {
    for (const { connection } of queries) connection.close();
  }
}

/** Waits until a lookup lists `each` instances, so that both servers are measured on the same answers. */
export const untilListed = (url: string, instance: Instance, each: number): Promise<boolean> =>
  until(`${each} instances at ${url}`, async () => {
    const text = await (await fetch(url, { headers: { accept: 'application/json' } })).text();
    return new Set(text.match(new RegExp(`"host-\\d+:${instance.service}:8080"`, 'g'))).size === each;
  });
