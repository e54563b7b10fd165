/** The state that scenarios share: the account, the deployed stacks with their observers, and the report. */
import { Hearing } from './bus.js';
import type { Cloud, Context } from './cloud.js';
import type { Report } from './report.js';
import { Stack } from './stack.js';
import { Watch } from './watch.js';

/** One observed deployment of the app. */
export interface Deployed {
  readonly context: Context;
  /** When the deploy had ended, by the monotonic clock. */
  readonly at: number;
  readonly stack: Stack;
  readonly watch: Watch;
  readonly hearing: Hearing;
  /** The first term whose events are all received. An election can start before this run subscribes. */
  readonly heardFrom: number;
}

/** The app's settings in this run: nothing is retained, and a relay happens every minute. */
export const SETTINGS = { removal: 'destroy', timeoutSeconds: '150' };

export class Environment {
  readonly #deployed = new Map<string, Deployed>();

  constructor(
    readonly cloud: Cloud,
    readonly report: Report,
  ) {}

  get all(): readonly Deployed[] {
    return [...this.#deployed.values()];
  }

  /**
   * Deploys the app as this stack, and starts observing its election.
   * @param app the command of another app to deploy
   */
  async deploy(election: string, more: Context = {}, app?: string): Promise<Deployed> {
    const stackName = `Tenure-${election}`;
    const context = { ...SETTINGS, stackName, election, ...more };
    this.report.log(`cdk deploy ${stackName} ...`);
    const startedAt = performance.now();
    const args = ['--require-approval', 'never', ...(app === undefined ? [] : ['--app', app])];
    await this.cloud.cdk('deploy', args, context);
    const at = performance.now();
    this.report.time(`cdk deploy ${stackName}`, at - startedAt);
    const stack = await Stack.of(this.cloud, stackName);
    const watch = new Watch(this.cloud.dynamodb, stack.table, stack.election);
    const hearing = await Hearing.of(this.cloud, stack.bus, `e2e-${election}`);
    const heardFrom = ((await watch.fresh())?.record.term ?? 0) + 1;
    const deployed = { context, at, stack, watch, hearing, heardFrom };
    this.#deployed.set(election, deployed);
    return deployed;
  }

  /** Redeploys a stack with these settings, and reads its resources again. */
  async redeploy({ context, ...watched }: Deployed, more: Context = {}): Promise<{ said: string; again: Deployed }> {
    const next = { ...context, ...more };
    const said = await this.cloud.cdk('deploy', ['--require-approval', 'never'], next);
    const stack = await Stack.of(this.cloud, next.stackName ?? '');
    const again = { ...watched, context: next, at: performance.now(), stack };
    this.#deployed.set(next.election ?? '', again);
    return { said, again };
  }

  /** Stops observing, and removes the test's own rules and queues. */
  async quiet(): Promise<void> {
    for (const { watch, hearing } of this.all) {
      await watch.stop();
      await hearing.stop();
    }
  }
}
