/** The decorators that give a method an election. */

import type { Work } from '../candidate/term/work.js';
import type { JobHandler, JobOptions } from '../jobs/job-options.js';
import { addDeclaration, type Declaration } from './declarations.js';
import { checkOptions, type FromProvider, type MethodOptions } from './options.js';

/** A method decorator that compiles only on a method of `Provider` that can take the arguments of `Handler`. */
export type TenureDecorator<Handler, Provider = object> = <Method extends Handler>(
  prototype: Provider,
  method: string | symbol,
  descriptor: TypedPropertyDescriptor<Method>,
) => void;

/**
 * Runs the method on one replica for each firing, in place of `@Cron()`. Unlike `@Cron()`, it passes arguments: those
 * of a {@link JobHandler}. A method with other parameters does not compile.
 *
 * Write a `healthCheck` or a function of options with `function` or as a method, so that it has a `this`, whose type is
 * the type argument. Inside `applyDecorators()`, cast the decorator `as MethodDecorator`.
 *
 * @param name the name of the job's election. Another name is another job, so keep it when you refactor
 * @param schedule a cron expression in UTC, or the options of `Election.schedule()`, such as `timeZone`; or a
 * function that returns either when the application starts, with the provider as `this`
 * @param options the options of this job's election, or such a function
 * @throws TenureError `BadOption`
 */
export function TenureJob<Provider extends object = object>(
  name: string,
  schedule: FromProvider<string | JobOptions, Provider>,
  options: FromProvider<MethodOptions<Provider>, Provider> = {},
): TenureDecorator<JobHandler, Provider> {
  if (typeof options !== 'function') checkOptions('@TenureJob()', options);
  return (prototype, method) => addDeclaration(prototype, method, { name, job: { schedule }, options } as Declaration);
}

/**
 * Runs the method on one replica at a time. The method gets a `Leadership`, and must keep working until its `signal`
 * aborts. A method with other parameters does not compile.
 *
 * @param name the name of the work's election
 * @param options the options of this work's election, such as `healthCheck` and `value`; or a function that returns
 * them when the application starts, with the provider as `this`
 * @throws TenureError `BadOption`
 */
export function TenureWork<Provider extends object = object>(
  name: string,
  options: FromProvider<MethodOptions<Provider>, Provider> = {},
): TenureDecorator<Work, Provider> {
  if (typeof options !== 'function') checkOptions('@TenureWork()', options);
  return (prototype, method) => addDeclaration(prototype, method, { name, options } as Declaration);
}
