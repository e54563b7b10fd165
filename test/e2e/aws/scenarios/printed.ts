/** The output of `tenure table print`, deployed by CloudFormation alone, and used with its own policies. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import {
  CreateStackCommand,
  DeleteStackCommand,
  waitUntilStackCreateComplete,
  waitUntilStackDeleteComplete,
} from '@aws-sdk/client-cloudformation';
import { DeleteTableCommand, ListTablesCommand, UpdateTableCommand } from '@aws-sdk/client-dynamodb';
import { packageRoot } from '../../../../lib/base/package-root.js';
import type { Report } from '../../../../lib/cli/commands/doctor/report.js';
import { Election } from '../../../../lib/index.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { Cluster } from '../../../../lib/tasks/cluster/index.js';
import { Workforce } from '../../../../lib/tasks/workforce/index.js';
import { withoutAws } from '../../../support/python.js';
import type { Cloud } from '../cloud.js';
import type { Environment } from '../environment.js';

const PROGRAM = join(packageRoot(), 'bin', 'tenure.ts');
const LEASE_MS = 30_000;
const WAITING = { maxWaitTime: 120, minDelay: 1, maxDelay: 1 };
const [ELECTIONS, TASKS] = ['printed', 'printed-work'];

export async function printed(world: Environment): Promise<void> {
  const { cloud, report } = world;
  const outputs = {
    ...(await deploy(cloud, ELECTIONS, '--grant', 'candidate=billing', '--grant', 'observer=billing')),
    ...(await deploy(cloud, TASKS, '--tasks', '--elections-table', ELECTIONS)),
  };
  report.equal('the outputs name the tables', [outputs.ElectionsTableName, outputs.TasksTableName], [ELECTIONS, TASKS]);
  const clientOf = async (policy: string) => (await cloud.userWith(policy, outputs[`${policy}Arn`]!)).dynamodb;

  const settings = { name: 'billing', tableName: ELECTIONS, leaseMs: LEASE_MS };
  const client = await clientOf('CandidatePolicyForBilling');
  await using observer = new Election({ ...settings, client: await clientOf('ObserverPolicyForBilling') });
  for (const [at, id] of ['ada', 'ben'].entries()) {
    await using candidate = new Election({ ...settings, id, client });
    let seen: unknown;
    await candidate.tryRun(
      async () => {
        const { holder, term } = await observer.leader();
        const refusal = await observer.revoke({ term, holder: id }).catch((error) => error.code);
        seen = [holder, term, refusal];
      },
      { successor: 'ben' },
    );
    report.equal(`${id} leads; an observer sees it, but may not revoke it`, seen, [id, at + 1, 'AccessDenied']);
  }

  {
    const open = async (policy: string) =>
      new Cluster({ name: 'shop', tableName: ELECTIONS, client: await clientOf(policy) });
    await using workers = await open('WorkerPolicy');
    await using submitters = await open('SubmitterPolicy');
    await using working = new Workforce({ cluster: workers, name: 'sums', tableName: TASKS, lanes: 1 });
    await using submitting = new Workforce({ cluster: submitters, name: 'sums', tableName: TASKS, lanes: 1 });
    working.work(await workers.join(), ({ payload }) => Number(payload) + 1);
    // Not `scatter()`: the emulator does not know that `PartiQLInsert` authorises its batches.
    const { key } = await submitting.submit(41);
    const { value } = await submitting.result(key, { signal: AbortSignal.timeout(120_000) });
    report.equal("a worker runs a submitter's task", value, 42);
  }

  const doctor = async (user: Cloud, ...flags: string[]) => {
    const args = ['--import', 'tsx', PROGRAM, 'doctor', '--json', '--table', ELECTIONS, '--lease', '15m', ...flags];
    const child = new Subprocess(process.execPath, args, { cwd: packageRoot(), env: user.env() });
    await child.closed;
    const { checks } = JSON.parse(child.out) as Report;
    return checks.filter(({ status }) => status === 'failed').map(({ id }) => id);
  };
  const userWith = (policy: string) => cloud.userWith(`doctor-${policy}`, outputs[`${policy}Arn`]!);
  const failures = [
    await doctor(cloud, '--pool', 'shop/sums'),
    await doctor(await userWith('CandidatePolicyForBilling'), '--election', 'billing'),
    await doctor(await userWith('ObserverPolicyForBilling'), '--election', 'billing'),
  ];
  report.equal('`tenure doctor` fails only for the role that is no candidate', failures, [[], [], ['role.allowed']]);

  for (const name of [TASKS, ELECTIONS]) await remove(world, name);
}

/** Prints a table without credentials, and deploys it as a stack of the same name. Returns the stack's outputs. */
async function deploy(cloud: Cloud, StackName: string, ...flags: string[]): Promise<Record<string, string>> {
  const args = ['--import', 'tsx', PROGRAM, 'table', 'print', '--table', StackName, ...flags];
  const env = { ...withoutAws(), AWS_EC2_METADATA_DISABLED: 'true' };
  // A synchronous call would pause the relay's poll, which runs in this process meanwhile.
  const { stdout: TemplateBody } = await promisify(execFile)(process.execPath, args, { cwd: packageRoot(), env });
  await cloud.formation.send(new CreateStackCommand({ StackName, TemplateBody, Capabilities: ['CAPABILITY_IAM'] }));
  await waitUntilStackCreateComplete({ client: cloud.formation, ...WAITING }, { StackName });
  return cloud.outputsOf(StackName);
}

async function remove({ cloud, report }: Environment, name: string): Promise<void> {
  await cloud.formation.send(new DeleteStackCommand({ StackName: name }));
  await waitUntilStackDeleteComplete({ client: cloud.formation, ...WAITING }, { StackName: name });
  const { TableNames = [] } = await cloud.dynamodb.send(new ListTablesCommand({}));
  if (!report.check(`the table ${name} outlives its stack`, TableNames.includes(name), TableNames)) return;
  await cloud.dynamodb.send(new UpdateTableCommand({ TableName: name, DeletionProtectionEnabled: false }));
  await cloud.dynamodb.send(new DeleteTableCommand({ TableName: name }));
}
