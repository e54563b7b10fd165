/** Deploys one of the test apps, `test/e2e/aws/FOLDER/app.ts`, as a stack. */
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import type { Context } from '../cloud.js';
import type { Environment } from '../environment.js';
import { Stack } from '../stack.js';

/** The deployed stack, and a function that destroys it. */
export interface DeployedApp {
  readonly stack: Stack;
  readonly outputs: Readonly<Record<string, string>>;
  destroy(): Promise<void>;
}

export async function deployApp(
  { cloud, report }: Environment,
  stackName: string,
  folder: string,
  more: Context = {},
): Promise<DeployedApp> {
  const app = `${process.execPath} --import tsx ${join(packageRoot(), 'test', 'e2e', 'aws', folder, 'app.ts')}`;
  const context = { stackName, ...more };
  report.log(`cdk deploy ${stackName} ...`);
  const startedAt = performance.now();
  await cloud.cdk('deploy', ['--require-approval', 'never', '--app', app], context);
  report.time(`cdk deploy ${stackName}`, performance.now() - startedAt);
  return {
    stack: await Stack.of(cloud, stackName),
    outputs: await cloud.outputsOf(stackName),
    destroy: () => cloud.destroy(stackName),
  };
}
