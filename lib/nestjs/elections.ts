/** The elections of an application's decorated methods, from their creation until shutdown. */
import { types } from 'node:util';
import { Logger } from '@nestjs/common';
import type { DiscoveryService, ModuleRef } from '@nestjs/core';
import { show, TenureError } from '../base/errors.js';
import { badOption, checkFlag, checkHandler, definedOverrides } from '../base/option-checks.js';
import { Election } from '../election/election.js';
import type { ElectionOptions } from '../election/options.js';
import { type JobOptions, resolveJob } from '../jobs/job-options.js';
import { type DeclaredMethod, methodsOf } from './declarations.js';
import { checkedMethods, providersOf } from './discovery.js';
import { bindHealthCheck, checkOptions, type MethodOptions, type TenureOptions } from './options.js';

/** An `Election` needs a table's name, even in a disabled module that has none. */
const NO_TABLE = 'tenure-module-is-disabled';

const logger = new Logger('Tenure');

/** Gives providers the `Election` of a decorated method. Any module of the application can inject it. */
export class TenureElections {
  readonly #options: Partial<ElectionOptions>;
  readonly #isDisabled: boolean;
  readonly #discovery: DiscoveryService;
  readonly #moduleRef: ModuleRef;
  readonly #elections = new Map<string, Election>();
  /** Undefined until {@link check}, before which a provider may not be constructed. */
  #methods: readonly DeclaredMethod[] | undefined;
  readonly #schedules = new Map<string, JobOptions>();
  readonly #disabledMethods = new Set<string>();

  /** @internal */
  constructor(options: TenureOptions, discovery: DiscoveryService, moduleRef: ModuleRef) {
    checkOptions('TenureModule', options);
    const { disabled, ...shared } = options;
    this.#isDisabled = checkFlag('disabled', disabled);
    const hasTable = Boolean(shared.tableName ?? process.env.TENURE_TABLE);
    this.#options = this.#isDisabled && !hasTable ? { ...shared, tableName: NO_TABLE } : shared;
    this.#discovery = discovery;
    this.#moduleRef = moduleRef;
  }

  /**
   * Returns the election of a decorated method, such as for `forwardToLeader()` or for its events. It works in a
   * constructor, also in that of the method's own provider. The module starts and closes the election, so do neither.
   * For a disabled module or method, the election stays `idle`.
   *
   * @param name the name in `@TenureJob()` or `@TenureWork()`
   * @throws TenureError `BadOption` if no method has this name, or if the election's options are invalid
   * @example elections.get('payments').on('elected', ({ term }) => console.log(`leading term ${term}`));
   */
  get(name: string): Election {
    return this.#elections.get(name) ?? this.#create(this.#find(name));
  }

  /** @internal Checks every method before any of them starts. It sends no request. */
  check(): void {
    const providers = [...providersOf(this.#discovery).keys()];
    if (providers.filter((provider) => provider instanceof TenureElections).length > 1) {
      throw new TenureError('BadOption', 'TenureModule is imported more than once. Import it in the root module only.');
    }
    this.#methods = checkedMethods(this.#discovery, this.#moduleRef);
    for (const method of this.#methods) {
      const { name, job, provider, declared } = method;
      if (!this.#elections.has(name)) this.#create(method);
      onBehalfOf(method, () => {
        checkHandler('The method', 'a function that is given the leadership', declared);
        // The replicas on which a method does not run may lack the setting for its schedule.
        if (job === undefined || this.#disabledMethods.has(name)) return;
        if (this.#isDisabled && typeof job.schedule === 'function') return;
        const given = typeof job.schedule === 'function' ? job.schedule.call(provider) : job.schedule;
        const schedule = typeof given === 'string' ? { cron: given } : { ...given };
        resolveJob('schedule()', schedule);
        this.#schedules.set(name, schedule);
      });
    }
  }

  /** @internal */
  start(): void {
    if (this.#isDisabled) return;
    for (const { name, label, call } of this.#methods ?? []) {
      if (this.#disabledMethods.has(name)) continue;
      const election = this.get(name);
      const schedule = this.#schedules.get(name);
      // Not awaited: both calls last until shutdown, and a standby must finish starting too.
      const running = schedule ? election.schedule(call, schedule) : election.run(call);
      running.catch(logError);
      logger.log(`${label} takes part in the election "${name}"`);
    }
  }

  /** @internal Closes the elections in parallel. Each stops its method, waits for it, and releases its lease. */
  async close(): Promise<void> {
    await Promise.all([...this.#elections.values()].map((election) => election.close()));
  }

  #find(name: string): DeclaredMethod {
    const methods = [...providersOf(this.#discovery).keys()].flatMap(methodsOf);
    const method = methods.find((one) => one.name === name);
    if (method !== undefined) return method;
    const names = methods.map((one) => show(one.name)).join(', ') || 'none';
    throw new TenureError(
      'BadOption',
      `No method with @TenureJob() or @TenureWork() is named ${show(name)}. The names are: ${names}. Correct the ` +
        "name, or add the method's class to a module's `providers`. If a factory creates that provider, call get() " +
        'in onModuleInit() or later.',
    );
  }

  #create(method: DeclaredMethod): Election {
    const { name } = method;
    const { disabled, ...options } = onBehalfOf(method, () => this.#optionsOf(method));
    if (disabled) this.#disabledMethods.add(name);
    const healthCheck = bindHealthCheck(options.healthCheck, () => this.#providerOf(name));
    const own = definedOverrides({ ...options, healthCheck });
    const election = onBehalfOf(method, () => Election.fromEnvironment({ ...this.#options, ...own, name }));
    election.on('error', logError);
    this.#elections.set(name, election);
    return election;
  }

  #optionsOf({ options: given, provider }: DeclaredMethod): MethodOptions {
    if (typeof given === 'function' && this.#isDisabled) return {}; // a test may lack the settings that it reads
    if (typeof given === 'function' && this.#methods === undefined) {
      const message = 'its options are a function, which needs the constructed provider.';
      throw new TenureError('BadOption', `${message} Call get() in onApplicationBootstrap() or later.`);
    }
    const options = typeof given === 'function' ? given.call(provider) : given;
    checkOptions('the decorator', options);
    if (types.isPromise(options)) throw badOption('The options of the decorator', 'an object, and no promise', options);
    checkFlag('disabled', options.disabled);
    return options;
  }

  #providerOf(name: string): object {
    return this.#methods!.find((method) => method.name === name)!.provider;
  }
}

/** Adds the method's name to the error of an invalid option. */
function onBehalfOf<Result>({ label, name }: DeclaredMethod, step: () => Result): Result {
  try {
    return step();
  } catch (cause) {
    if (!(cause instanceof TenureError)) throw cause;
    const message = `${label} cannot run as ${show(name)}: ${cause.message}`;
    throw new TenureError(cause.code, message, { cause, details: cause.details });
  }
}

function logError(error: Error): void {
  const origin = error.cause instanceof Error ? error.cause : error;
  logger.error(error.message, origin.stack);
}
