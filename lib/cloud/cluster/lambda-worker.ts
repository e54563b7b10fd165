/** A worker of a pool that is a Lambda function: woken by the minute tick, it does tasks within its invocations. */

import type { IGrantable, IPrincipal } from 'aws-cdk-lib/aws-iam';
import type { Function as Handler } from 'aws-cdk-lib/aws-lambda';
import { Duration } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { checkWhole } from '../shared/errors.js';
import { lambdaEntry, makeFunction, ONCE, workEntry } from '../shared/function.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';

/** What can be chosen for a worker that is a function. All of it is optional. */
export interface LambdaWorkerOptions extends FunctionSettings {
  /** What it does for a task. Default: a demonstration that returns the payload. */
  readonly work?: TaskWork;
  /** How many tasks an invocation does at a time: 1 to 1 000. Default 10. */
  readonly concurrency?: number;
  /**
   * How long an invocation may last: 60 to 900 s. Default 5 minutes. A task should take less than a third of it: what is still running
   * at the end is handed back, and begun anew.
   */
  readonly timeout?: Duration;
  /** In MB. Default 256. */
  readonly memorySize?: number;
}

/** What a worker does: your own module. */
export interface TaskWork {
  /** The file that exports `work(task)`, relative to where the app runs. It is bundled into the function. */
  readonly entry: string;
  /** More environment variables for it. Default: none. */
  readonly environment?: Record<string, string>;
}

/** Made by `WorkPool.addLambdaWorker`. Grant it what its tasks need. */
export class LambdaWorker extends Construct implements IGrantable {
  /** The function itself. */
  readonly function: Handler;
  /** The function's role. */
  readonly grantPrincipal: IPrincipal;

  /** @internal */
  constructor(
    scope: Construct,
    id: string,
    props: LambdaWorkerOptions & { readonly cluster: string; readonly pool: string },
  ) {
    super(scope, id);
    const { cluster, pool, work, concurrency, timeout = Duration.minutes(5), memorySize = 256 } = props;
    checkWhole(this, 'timeout', timeout.isUnresolved() ? timeout : timeout.toSeconds({ integral: false }), 60, 900);
    if (concurrency !== undefined) checkWhole(this, 'concurrency', concurrency, 1, 1000);
    this.function = makeFunction(this, 'Worker', {
      ...settingsOf(props),
      file: 'worker',
      part: `${cluster}-${pool}-${id.toLowerCase()}`,
      description: `Tenure, cluster ${cluster}: does tasks of pool ${pool}`,
      environment: {
        ...work?.environment,
        [ENVIRONMENT.pool]: pool,
        ...(concurrency !== undefined && { [ENVIRONMENT.concurrency]: `${concurrency}` }),
      },
      timeout,
      memorySize,
      work: work ? workEntry(this, work.entry, 'work(task)') : lambdaEntry(this, 'work'),
      async: ONCE,
      losesEvents: 'The next tick, a minute later, wakes it again. Tasks are in the table, and none is lost.',
    });
    this.grantPrincipal = this.function.grantPrincipal;
  }
}
