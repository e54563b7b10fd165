/** The part that uses Tenure under its own grants: the lease API, a keyed lock, and a candidate's requests. */
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { Caller } from '../lease-api/caller.js';
import { appIn } from '../scenarios/deployed-app.js';
import { onlyWhoMay, ELECTION as SERVED, wholeLife } from '../scenarios/lease-api.js';
import { addLines } from '../scenarios/order-locks.js';
import { doctor } from './access/doctor.js';
import { leadingKeys, lockGrant } from './access/grants.js';
import { directRefusal } from './access/refusal.js';
import { assume, ELECTION, LOCK, PROPAGATION } from './access/roles.js';
import type { Part } from './part.js';

type App = Parameters<Part['run']>[1];

async function leaseApi(world: Environment, { outputs }: App): Promise<void> {
  const { cloud } = world;
  const { Url: url = '', WorkerArn: workerArn = '', CandidateArn = '' } = outputs;
  const worker = new Caller(cloud, url, await assume(cloud, workerArn));
  const other = new Caller(cloud, url, await assume(cloud, CandidateArn));
  const isAnswered = async () => {
    const { status, body } = await worker.get(`/elections/${SERVED}/leader`);
    if (status !== 200) throw new Error(`${status} ${JSON.stringify(body)}`);
    return true;
  };
  await until('the lease API to answer a signed call', isAnswered, PROPAGATION);
  await onlyWhoMay(world, { url, worker, other, workerArn });
  await wholeLife(world, { url, worker, other, workerArn });
}

async function orderLocks(world: Environment, app: App): Promise<void> {
  const waits = await addLines(world, app, 'locked');
  const what = 'invocations waited for each other';
  if (waits.some((count) => count > 0)) world.report.check(what, true);
  else world.report.unchecked(what, 'Lambda never ran two batches at once');
}

const SCENARIOS: Readonly<Record<string, (world: Environment, app: App) => Promise<void>>> = {
  'signed calls of the lease API': leaseApi,
  "the doctor, under a candidate's grant": doctor,
  'the item that comes back with a refusal': directRefusal,
  LeadingKeys: leadingKeys,
  "a lock's grant": lockGrant,
  'a keyed lock in Lambda': orderLocks,
};

export const ACCESS: Part = {
  name: 'access',
  app: appIn('account/access'),
  context: () => ({ served: SERVED, election: ELECTION, lock: LOCK }),
  // Some thousand requests and a minute of Lambda. Idle, only Lambda's polling of the queue costs anything.
  cost: { run: 0.01, month: 0.5 },
  checks: Object.keys(SCENARIOS),
  async run(world, app) {
    for (const [title, scenario] of Object.entries(SCENARIOS)) {
      await world.report.scenario(title, () => scenario(world, app));
    }
  },
};
