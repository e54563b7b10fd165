/** Credentials that have never worked fail at once. If they have worked, a refusal is reported and retried. */
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { describe, expect, vi } from 'vitest';
import { Election } from '../../../lib/index.js';
import { Mutex } from '../../../lib/recipes/index.js';
import { recordWarnings, refusable } from '../../support/refusable.js';
import { type CandidateOptions, type Scene, TIMINGS } from '../../support/scene.js';
import { sleep, until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const HOURLY = { periodMs: 3_600_000 };
const OUTAGE_MS = 3 * TIMINGS.leaseMs;

async function refusedCandidate(scene: Scene, name?: string) {
  const table = await refusable(scene, name);
  return { ...table, ...scene.candidate({ client: table.client() }) };
}

describe.each(['InvalidSignatureException', 'UnrecognizedClientException', 'ExpiredTokenException'])('%s', (name) => {
  test('rejects every call if the credentials have never worked', async ({ scene }) => {
    const { election, client, refuseFor } = await refusedCandidate(scene, name);
    const lock = new Mutex({ name: 'lock', tableName: scene.table.tableName, client: client() });
    refuseFor(Number.POSITIVE_INFINITY);
    const permanent = { code: 'AccessDenied', permanent: true };
    await expect(election.campaign()).rejects.toMatchObject(permanent);
    await expect(election.tryRun(() => {})).rejects.toMatchObject(permanent);
    await expect(election.runOnce(() => {}, HOURLY)).rejects.toMatchObject(permanent);
    await expect(lock.acquire()).rejects.toMatchObject(permanent);
  });

  test('is reported by a waiting campaign, which wins afterwards', async ({ scene }) => {
    const leader = await scene.candidate().lead();
    const standby = await refusedCandidate(scene, name);
    const campaign = standby.lead();
    await sleep(TIMINGS.leaseMs);
    standby.refuseFor(OUTAGE_MS);
    await sleep(OUTAGE_MS);
    await leader.resign();
    expect((await campaign).term).toBe(2);
    expect(standby.seen('error')[0]).toMatchObject({
      code: 'AccessDenied',
      permanent: false,
      message: expect.stringMatching(/AWS refused the credentials.*renew them.*have worked before/),
    });
  });
});

test('a missing permission is permanent although the credentials have worked', async ({ scene }) => {
  const { election, refuseFor } = await refusedCandidate(scene, 'AccessDeniedException');
  await election.leader();
  refuseFor(OUTAGE_MS);
  await expect(election.campaign()).rejects.toMatchObject({ code: 'AccessDenied', permanent: true });
});

describe('after a success, a refusal only delays', () => {
  test('run()', async ({ scene }) => {
    const a = await refusedCandidate(scene);
    const run = a.run();
    await until('the first term', () => run.terms.length === 1);
    a.refuseFor(OUTAGE_MS);
    await until('the second term', () => run.terms.length === 2);
    await run.stop();
  });

  test('a job', async ({ scene }) => {
    const { election, refuseFor } = await refusedCandidate(scene);
    await election.leader();
    refuseFor(OUTAGE_MS);
    expect(await election.runOnce(() => {}, HOURLY)).toMatchObject({ ran: true });
  });

  test('an observer that has not read yet', async ({ scene }) => {
    const { election, refuseFor } = await refusedCandidate(scene);
    await election.leader();
    await scene.candidate({ id: 'leader' }).lead();
    refuseFor(OUTAGE_MS);
    let holder: string | undefined;
    for await ({ holder } of election.observe()) if (holder === 'leader') break;
    expect(holder).toBe('leader');
  });

  test('a waiting acquire(), which warns once unless it has `onError`', async ({ scene }) => {
    const { client, refuseFor } = await refusable(scene);
    const warnings = recordWarnings();
    const onError = vi.fn();
    const options = { name: 'lock', tableName: scene.table.tableName };
    const held = await new Mutex({ ...options, client: scene.client() }).acquire();
    const waiters = [undefined, onError].map(async (onError) => {
      await (await new Mutex({ ...options, client: client(), onError }).acquire()).release();
    });
    await sleep(TIMINGS.leaseMs);
    refuseFor(OUTAGE_MS);
    await sleep(OUTAGE_MS);
    await held.release();
    await Promise.all(waiters);
    expect(onError).toHaveBeenCalledWith(expect.objectContaining({ code: 'AccessDenied' }));
    expect(warnings).toEqual([expect.stringContaining('AWS refused the credentials')]);
  });
});

test('tryRun() retries a refusal a few times, and then names it', async ({ scene }) => {
  const { election, refuseFor } = await refusedCandidate(scene);
  await election.leader();
  refuseFor(30);
  expect(await election.tryRun(() => {})).toMatchObject({ led: true });
  refuseFor(Number.POSITIVE_INFINITY);
  await expect(election.tryRun(() => {})).rejects.toMatchObject({ code: 'AccessDenied', permanent: false });
});

test('a campaign without a listener warns once of a refusal', async ({ scene }) => {
  const { client, refuseFor } = await refusable(scene);
  const warnings = recordWarnings();
  await using election = new Election({ name: scene.name, tableName: scene.table.tableName, client: client() });
  await election.leader();
  refuseFor(OUTAGE_MS);
  await (await election.campaign()).resign();
  expect(warnings).toEqual([expect.stringContaining('AWS refused the credentials')]);
});

test('a refused standby sends no more requests than after other failures', async ({ scene }) => {
  await scene.candidate().lead();
  const requestsIn = async (failure: string) => {
    const { client, refuseFor, requests } = await refusable(scene, failure);
    const { election } = scene.candidate({ client: client() });
    void election.campaign().catch(() => {});
    await sleep(TIMINGS.leaseMs);
    const before = requests();
    refuseFor(10 * OUTAGE_MS);
    await sleep(10 * OUTAGE_MS);
    return requests() - before;
  };
  const [refused, failed] = await Promise.all(['ExpiredTokenException', 'InternalServerError'].map(requestsIn));
  expect(refused).toBeLessThan(1.25 * failed!);
});

test('a leader keeps its term while its token is renewed', async ({ scene }) => {
  const a = await refusedCandidate(scene);
  const { signal } = await a.lead();
  a.refuseFor(TIMINGS.leaseMs / 2);
  await sleep(2 * TIMINGS.leaseMs);
  expect(a.errorCodes()).toContain('AccessDenied');
  expect(signal.aborted).toBe(false);
});

test.for([TIMINGS.leaseMs / 4, OUTAGE_MS])('a job that ends in a refusal of %d ms is done', async (ms, { scene }) => {
  const a = await refusedCandidate(scene);
  const options = { ...HOURLY, at: new Date() };
  let runs = 0;
  const work = () => {
    runs += 1;
    a.refuseFor(ms);
  };
  await a.election.runOnce(work, options);
  await sleep(2 * TIMINGS.leaseMs);
  expect(await scene.candidate().election.runOnce(work, options)).toMatchObject({ ran: false, why: 'done' });
  expect(runs).toBe(1);
});

describe('a success counts', () => {
  const KEYS = { accessKeyId: 'id', secretAccessKey: 'secret' };
  const read = (scene: Scene, options: CandidateOptions) => scene.candidate(options).election.leader();

  test('for every user of the client, also after the first has closed', async ({ scene }) => {
    const table = await refusable(scene);
    let issued = 0;
    const client = table.client(async () => ({ ...KEYS, sessionToken: `${issued++}`, expiration: new Date() }));
    const first = scene.candidate({ client }).election;
    await first.leader();
    await first.close();
    table.refuseFor(OUTAGE_MS);
    for (const options of [
      { client },
      { client, sharedConnections: true },
      { client: DynamoDBDocumentClient.from(client) },
    ]) {
      await expect(read(scene, options)).rejects.toMatchObject({ code: 'AccessDenied', permanent: false });
    }
  });

  test('for another client with the same keys, but not with other keys or another endpoint', async ({ scene }) => {
    const [table, elsewhere] = [await refusable(scene), await refusable(scene)];
    await read(scene, { client: table.client({ ...KEYS }) });
    await sleep(1);
    for (const { refuseFor } of [table, elsewhere]) refuseFor(OUTAGE_MS);
    await expect(read(scene, { client: table.client({ ...KEYS }) })).rejects.toMatchObject({ permanent: false });
    for (const client of [table.client({ ...KEYS, secretAccessKey: 'typo' }), elsewhere.client({ ...KEYS })]) {
      await expect(read(scene, { client })).rejects.toMatchObject({ permanent: true });
    }
  });

  test.for([
    ['NoCredentials', 'CredentialsProviderError', 'Could not load credentials from any providers'],
    ['NoCredentials', 'TokenProviderError', 'Token is expired. To refresh this SSO session run aws sso login.'],
    ['AccessDenied', 'AccessDenied', 'Not authorized to perform sts:AssumeRoleWithWebIdentity'],
    ['AccessDenied', 'ExpiredTokenException', 'Token expired'],
  ] as const)('for a provider that fails: %s from %s', async ([code, name, message], { scene }) => {
    let failsUntil = Number.POSITIVE_INFINITY;
    const client = (await refusable(scene)).client(async () => {
      if (performance.now() < failsUntil) throw Object.assign(new Error(message), { name });
      return { ...KEYS, expiration: new Date() };
    });
    const a = scene.candidate({ client });
    await expect(a.lead()).rejects.toMatchObject({ code, permanent: true });
    failsUntil = 0;
    await a.election.leader();
    failsUntil = performance.now() + OUTAGE_MS;
    await a.lead();
    expect(a.seen('error').at(-1)).toMatchObject({ code, permanent: false });
  });
});
