/** The module, which ties the elections to the application's lifecycle. */
import {
  type ConfigurableModuleAsyncOptions,
  ConfigurableModuleBuilder,
  Dependencies,
  type DynamicModule,
  type OnApplicationBootstrap,
  type OnModuleDestroy,
  type OnModuleInit,
} from '@nestjs/common';
import { DiscoveryModule, DiscoveryService, ModuleRef } from '@nestjs/core';
import { TenureElections } from './elections.js';
import type { TenureOptions } from './options.js';

const { ConfigurableModuleClass, MODULE_OPTIONS_TOKEN } = new ConfigurableModuleBuilder<TenureOptions>().build();

/**
 * Runs the methods that have {@link TenureJob} or {@link TenureWork}. Import it in one module, and call
 * `app.enableShutdownHooks()`.
 *
 * The methods start in `onApplicationBootstrap()` and stop in `onModuleDestroy()`. So open whatever they use, such as a
 * database, in `onModuleInit()` or earlier, and close it in `onApplicationShutdown()`.
 */
// biome-ignore lint/complexity/noStaticOnlyClass: NestJS identifies a module by its class
export class TenureModule {
  static {
    // An application that imports only the bare class fails at start-up, instead of running no method.
    Dependencies(TenureElections)(TenureModule);
  }

  /**
   * Configures the module.
   * @param options the options of every election
   * @example const imports = [TenureModule.forRoot({ tableName: 'tenure' })];
   */
  static forRoot(options: TenureOptions = {}): DynamicModule {
    return moduleWith(ConfigurableModuleClass.register(options));
  }

  /**
   * Configures the module with options from another provider.
   *
   * For `ConfigService`, pass `imports: [ConfigModule]`, unless that module is global.
   *
   * @param options `imports`, `inject` and `useFactory`, as for other modules of NestJS
   */
  static forRootAsync(options: ConfigurableModuleAsyncOptions<TenureOptions>): DynamicModule {
    return moduleWith(ConfigurableModuleClass.registerAsync(options));
  }
}

/**
 * Only the inner module is global. The hooks stay out of it, because NestJS destroys global modules last, and the
 * methods should stop early in a shutdown.
 * @param configured provides the options
 */
function moduleWith(configured: DynamicModule): DynamicModule {
  const elections = {
    provide: TenureElections,
    inject: [MODULE_OPTIONS_TOKEN, DiscoveryService, ModuleRef],
    useFactory: (options: TenureOptions, discovery: DiscoveryService, moduleRef: ModuleRef) =>
      new TenureElections(options, discovery, moduleRef),
  };
  const inner: DynamicModule = {
    module: configured.module,
    global: true,
    imports: [...(configured.imports ?? []), DiscoveryModule],
    providers: [...(configured.providers ?? []), elections],
    exports: [TenureElections],
  };
  const hooks = { provide: 'tenure:hooks', inject: [TenureElections], useFactory: hooksOf };
  return { module: TenureModule, imports: [inner], providers: [hooks] };
}

function hooksOf(elections: TenureElections): OnModuleInit & OnApplicationBootstrap & OnModuleDestroy {
  return {
    onModuleInit: () => elections.check(),
    onApplicationBootstrap: () => elections.start(),
    onModuleDestroy: () => elections.close(),
  };
}
