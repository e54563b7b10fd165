/** A job whose ECS task is running, as the build's own function records it. */
import { join } from 'node:path';
import { runProgram } from '../builds.js';
import { writeSnapshot } from '../snapshots.js';
import type { Deployment } from './deployment.js';

/** Invokes the function while ECS reports the task in this state. Returns the operations that ECS received. */
export async function tickContainer({ build, tables }: Deployment, handlerFile: string, task: object) {
  const output = await runProgram('tick-container.ts', build, { handlerFile, tableName: tables.leases, task });
  return JSON.parse(output.split('\n').at(-1)!) as string[];
}

export async function readContainerJob({ election }: Deployment) {
  const { state, runs, container } = (await election('job-container').jobStatus())!;
  return { state, runs, container };
}

export async function recordContainerJob(deployment: Deployment, release: string): Promise<void> {
  const handlerFile = join(deployment.build.root, 'dist/lambda/container-job.js');
  const tick = () => tickContainer(deployment, handlerFile, { lastStatus: 'RUNNING' });
  await tick();
  await deployment.election('job-container').requestRun();
  await tick();
  const job = await readContainerJob(deployment);
  if (job.container?.task === undefined) throw new Error(`No task is running: ${JSON.stringify(job)}`);
  writeSnapshot(release, 'container-job', job);
}
