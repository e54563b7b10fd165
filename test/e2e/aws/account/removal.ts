/** Removes a part's stack, in whatever state it is, and reports what is left. */
import { DeleteStackCommand, DescribeStacksCommand, type Stack } from '@aws-sdk/client-cloudformation';
import { until } from '../../../support/until.js';
import type { Cloud } from '../cloud.js';
import type { Environment } from '../environment.js';
import type { Part } from './part.js';

/** A deletion fails while a task or its network interface is still going away. */
const ATTEMPTS = 3;
const DELETION = { limitMs: 30 * 60_000, everyMs: 3_000 };
/** Outlasts throttling, or a short loss of the network. */
const REQUEST = { limitMs: 120_000, everyMs: 3_000 };

const REMOVED = 'nothing is left of its stack';

/** @returns undefined only if CloudFormation says that there is no such stack */
export async function findStack({ formation }: Cloud, StackName: string): Promise<Stack | undefined> {
  try {
    return (await formation.send(new DescribeStacksCommand({ StackName }))).Stacks?.[0];
  } catch (error) {
    if (/does not exist/.test((error as Error).message)) return undefined;
    throw error;
  }
}

/** @returns whether everything is known to be gone. It never rejects. */
export async function remove(world: Environment, part: Part, stackName: string): Promise<boolean> {
  const { cloud, report } = world;
  try {
    const { stack } = await until(
      'CloudFormation',
      async () => ({ stack: await findStack(cloud, stackName) }),
      REQUEST,
    );
    const left = stack === undefined ? [] : await deleteStack(world, part, stackName, stack.StackId!);
    await part.afterRemoval?.(cloud, stackName);
    return report.equal(REMOVED, left, []);
  } catch (error) {
    return report.check(REMOVED, false, (error as Error).message);
  }
}

/** @returns the resources that are left */
async function deleteStack({ cloud, report }: Environment, part: Part, name: string, id: string): Promise<string[]> {
  let status: string | undefined;
  for (let attempt = 1; attempt <= ATTEMPTS && status !== 'DELETE_COMPLETE'; attempt += 1) {
    report.log(`deleting ${name} ...`);
    await part.beforeRemoval?.(cloud, name).catch((error: Error) => report.log(`  ${error.message}`));
    const start = () => cloud.formation.send(new DeleteStackCommand({ StackName: id }));
    await until(`the deletion of ${name} to start`, start, REQUEST);
    const ended = async () => {
      const now = (await findStack(cloud, id))?.StackStatus ?? 'DELETE_COMPLETE';
      return now === 'DELETE_COMPLETE' || now === 'DELETE_FAILED' ? now : undefined;
    };
    status = await until(`the deletion of ${name}`, ended, DELETION);
  }
  // A retained resource is DELETE_SKIPPED, although its stack is DELETE_COMPLETE.
  const resources = await until(`the resources of ${name}`, () => cloud.resourcesOf(id), REQUEST);
  const left = resources
    .filter(({ ResourceStatus, PhysicalResourceId }) => PhysicalResourceId && ResourceStatus !== 'DELETE_COMPLETE')
    .map((one) => `${one.ResourceType} ${one.PhysicalResourceId}: ${one.ResourceStatusReason ?? one.ResourceStatus}`);
  return status === 'DELETE_COMPLETE' ? left : [`the stack is ${status}`, ...left];
}
