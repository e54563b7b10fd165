/** The jobs of `project/suite.tf`. Only their deployed schedules invoke them. */
import { until } from '../../support/until.js';
import { json } from '../aws/signed.js';
import { logOf, valuesFor } from './metrics.js';
import { PATIENTLY, type Project, type State, TEXT } from './project.js';

/** Waits until the function `echo` has run for this job, and returns the payload that it got. */
export async function payloadOf(project: Project, job: string): Promise<unknown> {
  const find = async () => (await logOf(project, '/aws/lambda/echo')).find((line) => line.includes(`"job": "${job}"`));
  return JSON.parse(await until(`a run of ${job}`, find, PATIENTLY)).payload;
}

export async function functionJobs(project: Project, state: State): Promise<void> {
  const { report } = project;
  report.equal('a function job runs, and its payload stays text', await payloadOf(project, 'twin'), { note: TEXT });
  report.equal('another sends its own event', await payloadOf(project, 'as-given'), 7);
  const failures = async (module: string): Promise<number[]> => {
    const read = () => valuesFor(project, state, [module, 'job_failed']);
    await until(`JobFailed of the ${module} job`, async () => (await read()).length > 0, PATIENTLY);
    return [...new Set(await read())];
  };
  report.equal('`0 9 30 2 *` gives JobFailed, in the series of its alarm', await failures('broken'), [1]);
  const log = (await logOf(project, state.outputs.broken.log_group_name)).join('\n');
  report.check('the log names the input', /The input `schedule`.* is invalid.*30 2/.test(log), log);
  report.equal('another instance with the same name reports no failure', await failures('healthy'), [0]);
}

export async function containerJob(project: Project, { outputs }: State): Promise<void> {
  const { cloud, report } = project;
  await using job = project.election('export', outputs.container.table_name);
  const task = await until('a task', async () => (await job.jobStatus())?.container?.task, PATIENTLY);
  const describe = async () => {
    const input = { cluster: outputs.cluster_arn, tasks: [task] };
    type Tasks = { tasks: { taskDefinitionArn: string; lastStatus: string }[] };
    return (await json<Tasks>(cloud.account, 'ecs', 'AmazonEC2ContainerServiceV20141113.DescribeTasks', input))
      .tasks[0]!;
  };
  const { taskDefinitionArn } = await describe();
  report.equal('a container job starts a task of its family', taskDefinitionArn.split('/')[1], 'export:1');
  const ended = async () => (await job.jobStatus())?.runs.findLast(({ outcome }) => !/running|missed/.test(outcome));
  const { outcome } = await until('the end of its run', ended, PATIENTLY);
  report.equal('it stops the task at its timeout', [outcome, (await describe()).lastStatus], ['timeout', 'STOPPED']);
  report.unchecked(
    "a container succeeds, with only the module's permissions",
    'the emulator runs no container, and misreads policies for ECS',
  );
}
