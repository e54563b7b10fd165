/** Real processes of the built package behind nginx, under load, judged by a fenced counter on the engine. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { hostMs } from '../../../lib/local/process/host-clock.js';
import { openTcpProxy } from '../../../lib/local/process/tcp-proxy.js';
import { built } from '../../support/built.js';
import { certificate } from '../../support/certificate.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { type History, violationsOf } from './fleet/checker.js';
import type { Outcome } from './fleet/client.js';
import { Fleet, type FleetOptions, SERVER_PROGRAM } from './fleet/fleet.js';

const table = await freshTable();
const tls = certificate();
/** It outlasts a test, so only the guardian can end the term. */
const GUARDED = { guardian: true, leaseMs: 300_000 };

type Settings = Omit<FleetOptions, 'program' | 'table'> & Partial<FleetOptions>;

async function start(settings: Settings): Promise<Fleet> {
  const fleet = await Fleet.start({ program: built(SERVER_PROGRAM), table, ...settings });
  onTestFinished(() => fleet[Symbol.asyncDispose]());
  return fleet;
}

/** Sends one request through each server, and waits until the leader has them all. They stall there for its term. */
async function stallRequests(fleet: Fleet, method = 'POST'): Promise<Promise<Outcome>[]> {
  const sent = fleet.servers.map(() => fleet.client.send({ method, stallsInTerm: fleet.term }));
  await until('the leader to start them', () => fleet.starts().length === sent.length);
  return sent;
}

/** Ends the load once requests succeed again, and checks its history. */
async function checked(fleet: Fleet): Promise<History & { failures: Outcome[] }> {
  await fleet.untilServing();
  const history = await fleet.finish();
  expect(violationsOf(history)).toEqual([]);
  return { ...history, failures: history.outcomes.filter(({ status }) => status !== 200) };
}

/** Such as `502 unknown`. A bare status is nginx's or the framework's. */
const summaryOf = ({ status, executed }: Outcome): string => `${status} ${executed ?? ''}`.trim();
const summariesOf = async (sent: Promise<Outcome>[]): Promise<string[]> =>
  (await Promise.all(sent)).map(summaryOf).sort();

describe('a rolling deployment of all three servers fails no request', () => {
  test.for<[string, Settings]>([
    ['Express, the server closed first', { framework: 'Express', closesFirst: 'the server' }],
    ['Fastify, the election closed first', { framework: 'Fastify', closesFirst: 'the election' }],
    ['Hono over TLS, the server closed first', { framework: 'Hono', closesFirst: 'the server', tls }],
  ])('%s', async ([, settings]) => {
    const fleet = await start(settings);
    fleet.startLoadWithinCapacity();
    await fleet.untilServing();
    const old = new Set(fleet.servers);
    while (old.size > 0) {
      const next = old.has(fleet.leader) ? fleet.leader : [...old][0]!;
      old.delete(next);
      await fleet.replace(next);
    }
    const { failures } = await checked(fleet);
    // If the machine freezes a server between a promise and its request, that is a pause, which may fail the request.
    const metFreeze = ({ from, to }: Outcome) => fleet.freezes.some((freeze) => freeze.from < to && from < freeze.to);
    expect(failures.filter((failure) => !metFreeze(failure))).toEqual([]);
  });
});

describe('a leader that is killed fails only the requests that it had taken', () => {
  test.for<[string, Settings]>([
    // The others wait for the lease, and for any freeze of the machine.
    ['without a guardian', { framework: 'Hono', holdMs: 50_000 }],
    ['with a guardian, over TLS', { framework: 'Fastify', holdMs: 50_000, election: GUARDED, tls }],
  ])('%s', async ([, settings]) => {
    const fleet = await start(settings);
    const stalled = await stallRequests(fleet);
    fleet.client.startLoad();
    await fleet.untilServing();
    await fleet.leader.process.end('SIGKILL');
    const deadAt = hostMs();
    expect(await summariesOf(stalled)).toEqual(['502', '502 unknown', '502 unknown']);
    const { failures } = await checked(fleet);
    expect(failures.filter(({ from }) => from > deadAt)).toEqual([]);
  });
});

test('a paused leader causes 504s once its term is over, and its late writes are refused', async () => {
  const fleet = await start({ framework: 'Express', holdMs: 50_000 });
  const stalled = await stallRequests(fleet);
  fleet.client.startLoad();
  await fleet.untilServing();
  const { leader, term } = fleet;
  leader.process.pause();
  await fleet.untilTermAfter(term);
  const replacedAt = hostMs();
  await fleet.untilServing();
  const wasStalled = ({ id }: { id: string }) => Number(id) <= stalled.length;
  const answered = () => fleet.client.outcomes.filter(wasStalled);
  await until('the followers to give up', () => answered().length === 2);
  expect(answered().map(summaryOf)).toEqual(['504 unknown', '504 unknown']);
  leader.process.resume();
  const { failures, commits } = await checked(fleet);
  expect(commits.filter(wasStalled)).toEqual([]);
  // nginx has sent a third of these to the paused server, which must pass them on when it resumes.
  expect(failures.filter(({ from }) => from > replacedAt)).toEqual([]);
});

test('in an outage of the table, requests are refused as not executed, and the servers recover', async () => {
  const link = await openTcpProxy(table.endpoint);
  onTestFinished(() => link.close());
  const fleet = await start({ framework: 'Fastify', holdMs: 5_000, table: { ...table, endpoint: link.endpoint } });
  fleet.client.startLoad();
  await fleet.untilServing();
  link.cut();
  await until('refusals', () => fleet.client.outcomes.filter((one) => summaryOf(one) === '503 no').length >= 12);
  link.restore();
  await checked(fleet);
});

test('nginx repeats a PUT that it had sent to a leader that is killed, as the manual warns', async () => {
  const fleet = await start({ framework: 'Express', election: GUARDED });
  const stalled = await stallRequests(fleet, 'PUT');
  await fleet.leader.process.end('SIGKILL');
  expect(await summariesOf(stalled)).toEqual(['200', '502 unknown', '502 unknown']);
  expect(violationsOf(await fleet.finish())).toEqual([expect.stringMatching(/^request \d ran 2 times$/)]);
});
