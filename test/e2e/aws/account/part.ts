/** A part of the run for an account: one stack, and the checks that use it. */
import type { Cloud, Context } from '../cloud.js';
import type { Environment } from '../environment.js';
import type { DeployedApp } from '../scenarios/deployed-app.js';

export interface Part {
  /** Its name in `--parts`, in the report and at the end of its stack's name. */
  readonly name: string;
  /** The command of its CDK app, usually `appIn(folder)`. The app gets `stackName` as context, and retains nothing. */
  readonly app: string;
  /**
   * More context. It must create nothing, because it is also called without `--yes`.
   * @param run such as `e2e-1f3a9c`, for names that must be unique in the account
   */
  context?(run: string, cloud: Cloud): Context;
  /** Upper estimates in dollars, without the free tier: for one run, and for a month if the stack were left behind. */
  readonly cost: { readonly run: number; readonly month: number };
  /** The names of its checks, or the titles of its scenarios. One that `run()` does not reach is reported as unchecked. */
  readonly checks: readonly string[];
  /** May run beside the other parts, with a report of its own. It is abandoned at Ctrl-C, and after 25 minutes. */
  run(world: Environment, app: Omit<DeployedApp, 'destroy'>): Promise<void>;
  /**
   * Ends whatever would block the stack's deletion, such as running tasks. It is called before each attempt to delete the
   * stack, also if the deployment failed or `run()` was never called.
   */
  beforeRemoval?(cloud: Cloud, stackName: string): Promise<void>;
  /** Removes what the stack's deletion leaves behind, such as a log group that a service has created. */
  afterRemoval?(cloud: Cloud, stackName: string): Promise<void>;
}
