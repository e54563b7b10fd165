/** Deploys one of the test apps, `test/e2e/aws/FOLDER/app.ts`, as a stack. */
import type { Context } from '../cloud.js';
import type { Environment } from '../environment.js';
import { Stack } from '../stack.js';

/** The deployed stack, and a function that destroys it. */
export interface DeployedApp {
  readonly stack: Stack;
  readonly outputs: Readonly<Record<string, string>>;
  destroy(): Promise<void>;
}

/** The command of the app in this folder of `test/e2e/aws`. The CDK runs it in the repository's root. */
export const appIn = (folder: string): string => `node --import tsx test/e2e/aws/${folder}/app.ts`;

export async function deployApp(
  { cloud, report }: Environment,
  stackName: string,
  folder: string,
  more: Context = {},
): Promise<DeployedApp> {
  const context = { stackName, ...more };
  report.log(`cdk deploy ${stackName} ...`);
  const startedAt = performance.now();
  await cloud.cdk('deploy', ['--require-approval', 'never', '--app', appIn(folder)], context);
  report.time(`cdk deploy ${stackName}`, performance.now() - startedAt);
  return {
    stack: await Stack.of(cloud, stackName),
    outputs: await cloud.outputsOf(stackName),
    destroy: () => cloud.destroy(stackName),
  };
}
