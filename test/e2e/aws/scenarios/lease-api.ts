/**
 * The lease API behind its function URL. IAM authorises signed requests, a leader's whole term runs over
 * HTTP, and the example Python client takes over from a dead leader.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { type Answer, Caller, Candidate } from '../lease-api/caller.js';
import { startGroup } from '../processes.js';
import { REGION } from '../signed.js';
import type { Stack } from '../stack.js';
import { deployApp } from './deployed-app.js';

const STACK = 'Tenure-lease-api';
export const ELECTION = 'by-http';
/** The candidates' lease. Waiting for the dead leader's is the longest step. */
export const WISHES = { leaseMs: 10_000, renewMs: 3_000 };
const EXAMPLES = join(packageRoot(), 'examples', 'http');

/** The deployed API, and a function that destroys it. */
export interface DeployedApi {
  readonly stack: Stack;
  readonly url: string;
  readonly worker: Caller;
  readonly other: Caller;
  readonly workerArn: string;
  /** The standby counter's function for the same election. */
  readonly rollCall: string;
  destroy(): Promise<void>;
}

/** The API's address, and its callers. */
export type Called = Pick<DeployedApi, 'url' | 'worker' | 'other' | 'workerArn'>;

export async function deployLeaseApi(world: Environment): Promise<DeployedApi> {
  const { cloud } = world;
  const { stack, outputs, destroy } = await deployApp(world, STACK, 'lease-api', { election: ELECTION });
  const { Url = '', WorkerArn = '', OtherArn = '', RollCallName = '' } = outputs;
  return {
    stack,
    url: Url,
    worker: new Caller(cloud, Url, await cloud.assume(WorkerArn)),
    other: new Caller(cloud, Url, await cloud.assume(OtherArn)),
    workerArn: WorkerArn,
    rollCall: RollCallName,
    destroy,
  };
}

export async function leaseApi(world: Environment, api: DeployedApi): Promise<void> {
  await onlyWhoMay(world, api);
  const dead = await wholeLife(world, api);
  await pythonTakesOver(world, api, dead);
}

export async function onlyWhoMay({ report, cloud }: Environment, api: Called): Promise<void> {
  const { url, worker, other, workerArn } = api;
  report.check(
    'its URL has the shape of a function URL',
    new RegExp(`^https://[a-z0-9]+\\.lambda-url\\.${cloud.account.region}\\.on\\.aws/$`).test(url),
    url,
  );
  const path = `/elections/${ELECTION}/leader`;
  const refused = (what: string, { status, body }: Answer) =>
    report.check(`${what} is refused`, status === 403 && body.election === undefined, { status, body });
  refused('an unsigned request', await new Caller(cloud, url).get(path));
  const credentials = await cloud.assume(workerArn);
  const forged = { ...credentials, secretAccessKey: `${credentials.secretAccessKey.slice(1)}x` };
  refused('a request that is signed with another key', await new Caller(cloud, url, forged).get(path));
  refused('a role that was not granted it', await other.get(path));
  const first = await worker.get(path);
  report.equal('a role that was granted it is answered', [first.status, first.body.term], [200, 0]);
  const unknown = await worker.get('/elections/another/leader');
  report.equal('an election that is not served is not found', [unknown.status, unknown.body.code], [404, 'NotFound']);
}

/** @returns the final leader, which then stops sending heartbeats */
export async function wholeLife({ report }: Environment, { worker }: Called): Promise<Candidate> {
  const [a, b] = ['a', 'b'].map((id) => new Candidate(worker, ELECTION, id)) as [Candidate, Candidate];
  const leader = async () => (await worker.get(`/elections/${ELECTION}/leader`)).body;
  const acquired = await a.acquire(WISHES);
  report.equal('acquire: a leads', [acquired.status, acquired.body.term], [200, 1]);
  const held = await b.acquire(WISHES);
  const office = held.body.office as Answer['body'] | undefined;
  report.equal('b learns which candidate holds it', [held.status, held.body.code, office?.holder], [409, 'Held', 'a']);
  const elected = await leader();
  const beat = await a.heartbeat();
  report.equal(
    'heartbeat: a leads, and learns for how long',
    [beat.status, beat.body.holdMs, beat.body.yields],
    [200, WISHES.leaseMs * 0.99, false],
  );
  const renewed = await leader();
  report.check('the heartbeat is stored', Number(renewed.beat) > Number(elected.beat), renewed);
  report.equal('leader: a, in term 1', [renewed.holder, renewed.term], ['a', 1]);
  report.equal('fence check: a write of term 1 may go', (await a.check()).body.passes, true);
  const resigned = await a.resign();
  report.equal(
    'resign: the lease is released',
    [resigned.status, resigned.body.released, (await leader()).reason],
    [200, true, 'resigned'],
  );

  const next = await b.acquire(WISHES);
  report.equal('b leads at once', [next.status, next.body.term], [200, 2]);
  const stale = await a.check();
  report.equal(
    'fence check: a write of term 1 may not go any more',
    [stale.status, stale.body.code],
    [409, 'LeadershipLost'],
  );
  const { version } = await leader();
  const late = await a.heartbeat();
  report.equal(
    'a late heartbeat of a extends nothing',
    [late.status, late.body.code, (await leader()).version],
    [409, 'LeadershipLost', version],
  );
  report.equal('b sends a heartbeat, and then no more', (await b.heartbeat()).status, 200);
  return b;
}

/** The server watches the unresponsive leader during a long poll, so the standby never reads the table. */
async function pythonTakesOver(
  { report, cloud }: Environment,
  { url, worker, workerArn }: DeployedApi,
  dead: Candidate,
): Promise<void> {
  const silentAt = performance.now();
  const { accessKeyId, secretAccessKey, sessionToken = '' } = await cloud.assume(workerArn);
  const [id] = new URL(url).hostname.split('.');
  const { endpoint, ca, python } = cloud.emulator;
  const log = join(cloud.folder, 'worker.py.log');
  const said = () => readFileSync(log, 'utf8');
  // The emulator's host names do not resolve here, so this uses its path-based address.
  const args = ['-u', join(EXAMPLES, 'worker.py'), `${endpoint}/_aws/lambda-url/${id}`, ELECTION, 'python'];
  const process = startGroup(python, [...args, join(cloud.folder, 'ledger.sqlite')], {
    env: {
      ...cloud.env(),
      AWS_REGION: REGION,
      AWS_ACCESS_KEY_ID: accessKeyId,
      AWS_SECRET_ACCESS_KEY: secretAccessKey,
      AWS_SESSION_TOKEN: sessionToken,
      SSL_CERT_FILE: ca,
      SIGN: 'aws',
      PYTHONDONTWRITEBYTECODE: '1',
      LEASE_MS: String(WISHES.leaseMs),
    },
    log,
  });
  try {
    await until('worker.py to lead', () => said().includes(`leading term ${dead.term + 1}`), { limitMs: 60_000 });
    const tookMs = performance.now() - silentAt;
    report.time('worker.py leads, from the last heartbeat of the dead leader', tookMs);
    report.check('not before that lease had run out', tookMs >= WISHES.leaseMs * 0.99, tookMs);
    const path = `/elections/${ELECTION}/leader`;
    const { version } = (await worker.get(path)).body;
    const office = await until('a heartbeat of worker.py', async () => {
      const { body } = await worker.get(path);
      return body.version !== version ? body : undefined;
    });
    report.equal(
      'its heartbeats are signed by botocore, and land',
      [office.term, office.previous, office.reason],
      [dead.term + 1, dead.id, 'expired'],
    );
    const late = await dead.heartbeat();
    report.equal('the dead one, come back, leads no more', [late.status, late.body.code], [409, 'LeadershipLost']);
    globalThis.process.kill(process.pid, 'SIGTERM');
    await until('worker.py to end', () => process.child.exitCode !== null);
    report.equal(
      'at SIGTERM it resigns and ends',
      [process.child.exitCode, /term \d+ is over: (\w+)/.exec(said())?.[1]],
      [0, 'resigned'],
    );
  } finally {
    await process.stop();
  }
}
