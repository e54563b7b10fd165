/** The options of the module and of a decorated method. */
import { badOption } from '../base/option-checks.js';
import type { ElectionOptions, HealthCheck } from '../election/options.js';

/**
 * The options of every election of the application. Those that are left out come from `TENURE_TABLE` and the other
 * variables. A `healthCheck` here also stops the runs of every job, so give a check of one method to its decorator.
 */
export interface TenureOptions extends Partial<Omit<ElectionOptions, 'name'>> {
  /** Starts nothing and needs no table, for tests and for scripts that load the application. Default `false`. */
  readonly disabled?: boolean | undefined;
}

/** The options of one method's election. Each replaces the same option of `TenureModule.forRoot()`. */
export interface MethodOptions<Provider = object> extends Partial<Omit<ElectionOptions, 'name' | 'healthCheck'>> {
  /** Keeps the method from running in this process. Unlike `suspended`, it stops no other replica. Default `false`. */
  readonly disabled?: boolean | undefined;
  /**
   * A {@link HealthCheck} of this election only. It is called with the method's provider as `this`. Default: that of
   * the module.
   */
  readonly healthCheck?:
    | ((this: Provider, signal: AbortSignal) => unknown)
    | (Omit<HealthCheck, 'check'> & {
        /** The check of a {@link HealthCheck} that has its own timing. */
        readonly check: (this: Provider, signal: AbortSignal) => unknown;
      })
    | undefined;
}

/** An argument of a decorator, or a function that returns it. That is called once, with the provider as `this`. */
export type FromProvider<Value, Provider = object> = Value | ((this: Provider) => Value);

/**
 * Checks the shape of the options. The `Election` checks each option.
 * @param call such as `TenureModule.forRoot()`, for messages
 * @throws TenureError `BadOption`
 */
export function checkOptions(call: string, options: unknown): void {
  if (typeof options !== 'object' || options === null) throw badOption(`The options of ${call}`, 'an object', options);
  const { name } = options as Partial<ElectionOptions>;
  if (name !== undefined) {
    throw badOption(`\`name\` in the options of ${call}`, 'left out (each decorator names its election)', name);
  }
}

/**
 * Makes the provider the `this` of a health check. An invalid check is returned as it is, for the `Election` to refuse.
 * @param provider is called at each check, because an election can be created before its provider
 */
export function bindHealthCheck(
  given: MethodOptions['healthCheck'],
  provider: () => object,
): ElectionOptions['healthCheck'] {
  if (typeof given === 'function') return (signal) => given.call(provider(), signal);
  if (typeof given?.check !== 'function') return given;
  return { ...given, check: (signal) => given.check.call(provider(), signal) };
}
