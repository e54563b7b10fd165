/**
 * A deployed cluster. Members are local processes with a role's credentials and a guardian. One is killed, and leaves
 * at once. Another is frozen, as a lost host would be, and leaves only when its lease has expired. Joins and leaves
 * reach the bus, the registrar counts members, and a Lambda worker runs the tasks.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import type { ClusterCounts } from '../../../../lib/serverless/registrar.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { Workforce } from '../../../../lib/tasks/workforce/index.js';
import { until } from '../../../support/until.js';
import { Hearing } from '../bus.js';
import type { Environment } from '../environment.js';
import { linesOf } from '../logs.js';
import { type Group, startGroup } from '../processes.js';
import { REGION } from '../signed.js';
import { type DeployedApp, deployApp } from './deployed-app.js';

const MEMBER = join(packageRoot(), 'examples', 'cluster', 'member.ts');
/** The members renew a lease of 10 s every 3 s, so it cannot expire this soon after a member has stopped. */
const BEFORE_EXPIRY_MS = 6_000;

export const deployCluster = (world: Environment): Promise<DeployedApp> =>
  deployApp(world, 'Tenure-cluster', 'cluster');

export async function cluster(world: Environment, { stack, outputs }: DeployedApp): Promise<void> {
  const { cloud, report } = world;
  const { Table = '', WorkTable = '', Bus = '', Registrar = '', Worker = '', MemberArn = '' } = outputs;
  const hearing = await Hearing.of(cloud, Bus, 'cluster-heard');
  const { accessKeyId, secretAccessKey, sessionToken } = await cloud.assume(MemberArn);
  const start = (name: string) => {
    const log = join(cloud.folder, `${name}.log`);
    const credentials = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
    const env = { ...cloud.env(), ...credentials, AWS_SESSION_TOKEN: sessionToken, AWS_REGION: REGION };
    const group = startGroup(process.execPath, ['--import', 'tsx', MEMBER], {
      env: { ...env, TENURE_TABLE: Table },
      log,
    });
    return { group, said: () => readFileSync(log, 'utf8') };
  };
  const [killed, frozen, survivor] = [start('member-1'), start('member-2'), start('member-3')];
  const heard = (type: string) => hearing.heard.filter((event) => event.type === type);
  /** A member's default id contains its process id. */
  const expiryOf = ({ pid }: Group) =>
    heard('Member Left').find(
      ({ detail }) => detail.why === 'expired' && (detail.member as { id: string }).id.includes(`-${pid}-`),
    );
  const shop = new Cluster({ name: 'shop', tableName: Table, client: cloud.dynamodb, leaseMs: 10_000 });
  const pool = new Workforce({ cluster: shop, name: 'sums', tableName: WorkTable, lanes: 4 });
  try {
    await until('all members to be announced', () => heard('Member Joined').length === 3);
    const counted = (await cloud.invoke<ClusterCounts>(Registrar, {})).result;
    report.equal('cluster: the function counts all members', [counted.members, counted.isBraked], [3, false]);

    killed.group.child.kill('SIGKILL');
    const killedAt = performance.now();
    const death = await until('the death to be announced', () => expiryOf(killed.group));
    report.time("a killed member's departure is published", death.at - killedAt, BEFORE_EXPIRY_MS);

    const keys = await pool.scatter(
      [
        [1, 2],
        [3, 4],
        [5, 6],
      ].map((payload) => ({ payload })),
    );
    await cloud.wake(Worker); // the minute tick would do it, too
    const values: unknown[] = [];
    for await (const { value } of pool.gather(keys)) values.push(value);
    report.equal('a function has done the tasks', values, [3, 7, 11]);

    frozen.group.child.kill('SIGSTOP');
    const frozenAt = performance.now();
    const expiry = await until('the expiry to be announced', () => expiryOf(frozen.group));
    report.time("a frozen member's departure is published", expiry.at - frozenAt);
    report.check('not before its lease had run out', expiry.at - frozenAt > BEFORE_EXPIRY_MS, expiry.at - frozenAt);
    await until('the last member to see both', () => survivor.said().match(/expired/g)?.length === 2);
    const logGroup = stack.functions.find(({ name }) => name === Registrar)?.logGroup ?? '';
    const isCounted = async () => (await linesOf(cloud.account, logGroup)).some(({ message }) => isMetric(message));
    report.check('the metric Members is in the log', await until('the metric', isCounted));
  } finally {
    await pool.close();
    await shop.close();
    frozen.group.child.kill('SIGCONT');
    for (const { group } of [killed, frozen, survivor]) await group.stop();
    await hearing.stop();
  }
}

/** Whether a line is an EMF metric of three members. */
function isMetric(message: string): boolean {
  return /"Dimensions":\[\["Cluster"\][,\]]/.test(message) && /"Members":3\b/.test(message);
}
