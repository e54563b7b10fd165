/**
 * The demo with `preferEcs`: a function leads only while the ECS task is down. The emulator runs no tasks, so the
 * deployed command runs as a process, with the task's role. The delay after a crash is tested in virtual time.
 */
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { type Environment, SETTINGS } from '../environment.js';
import { type Group, startGroup } from '../processes.js';
import { json } from '../signed.js';
import { Watch } from '../watch.js';
import { type DeployedApp, deployApp } from './deployed-app.js';

const PROGRAM = join(packageRoot(), 'bin', 'tenure.ts');
const [FUNCTION, TASK] = ['feed-a', 'feed-ecs'];
const CONTEXT = {
  removal: SETTINGS.removal,
  election: 'feed',
  candidates: '1',
  monitoring: 'false',
  ecs: 'true',
  preferEcs: 'true',
};

export async function preferredService(world: Environment): Promise<void> {
  const { cloud, report } = world;
  const deployed = await deployApp(world, 'Tenure-preferred-service', 'preferred-service', CONTEXT);
  const { stack } = deployed;
  const watch = new Watch(cloud.dynamodb, stack.table, stack.election);
  let term = 0;
  /** Waits for a later term of this candidate, and returns why the term before it ended. */
  const nextTermOf = async (id: string): Promise<string | undefined> => {
    const { record } = await watch.until(
      `${id} to lead`,
      (now) => now.holder === id && now.term > term && now.beat > 0,
    );
    term = record.term;
    return record.reason;
  };
  let task: Group | undefined;
  try {
    await cloud.wake(stack.candidates.get(FUNCTION)!.name);
    await nextTermOf(FUNCTION);
    task = await startTask(world, deployed);
    report.equal('the function hands over when the task starts', await nextTermOf(TASK), 'yielded');
    task.child.kill('SIGTERM');
    report.equal('the function leads when the task stops', await nextTermOf(FUNCTION), 'resigned');
    await task.stop();
    task = await startTask(world, deployed);
    report.equal('it hands over again when the task is back', await nextTermOf(TASK), 'yielded');
    task.child.kill('SIGKILL');
    report.equal('the function leads when the task crashes', await nextTermOf(FUNCTION), 'crashed');
  } finally {
    await task?.stop();
    await watch.stop();
    await deployed.destroy();
  }
}

async function startTask({ cloud }: Environment, { outputs }: DeployedApp): Promise<Group> {
  const { taskDefinition } = await json<{ taskDefinition: { containerDefinitions: [{ command: string[] }] } }>(
    cloud.account,
    'ecs',
    'AmazonEC2ContainerServiceV20141113.DescribeTaskDefinition',
    { taskDefinition: outputs.TaskDefinitionArn },
  );
  const { accessKeyId, secretAccessKey, sessionToken } = await cloud.assume(outputs.TaskRoleArn!);
  const credentials = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const env = { ...cloud.env(), ...credentials, AWS_SESSION_TOKEN: sessionToken };
  const args = ['--import', 'tsx', PROGRAM, ...taskDefinition.containerDefinitions[0].command];
  return startGroup(process.execPath, args, { cwd: packageRoot(), env, log: join(cloud.folder, 'preferred-task.log') });
}
