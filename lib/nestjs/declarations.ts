/** The metadata that the decorators leave on a class. `@nestjs/common` loads the `Reflect` functions for it. */
import { MetadataScanner } from '@nestjs/core';
import { TenureError } from '../base/errors.js';
import type { JobOptions } from '../jobs/job-options.js';
import type { FromProvider, MethodOptions } from './options.js';

/** The arguments of one decorator. */
export interface Declaration {
  readonly name: string;
  /** Undefined for permanent work. */
  readonly job?: { readonly schedule: FromProvider<string | JobOptions> };
  readonly options: FromProvider<MethodOptions>;
}

export interface DeclaredMethod extends Declaration {
  /** Such as `Billing.sendInvoices()`, for messages. */
  readonly label: string;
  readonly provider: object;
  /** The method itself, to check its kind. */
  readonly declared: unknown;
  readonly call: (...args: unknown[]) => unknown;
}

const DECLARATIONS = 'tenure:declarations';

const methodNamesOf = (prototype: object): string[] => new MetadataScanner().getAllMethodNames(prototype);

/**
 * The metadata belongs to the method's name, so it survives an override, and a decorator that wraps the method.
 * @throws TenureError `BadOption` for a member that {@link methodsOf} would not find
 */
export function addDeclaration(prototype: object, method: unknown, declaration: Declaration): void {
  if (typeof method !== 'string' || typeof prototype === 'function' || !methodNamesOf(prototype).includes(method)) {
    throw new TenureError(
      'BadOption',
      `The decorator of "${declaration.name}" must be on an instance method, and compiled with ` +
        '`experimentalDecorators`. Move it if it is on a static method, a property or an accessor.',
    );
  }
  const earlier: Declaration[] = Reflect.getOwnMetadata(DECLARATIONS, prototype, method) ?? [];
  Reflect.defineMetadata(DECLARATIONS, [...earlier, declaration], prototype, method);
}

/** The decorated methods of a provider, including inherited ones. A provider can be any value. */
export function methodsOf(provider: unknown): DeclaredMethod[] {
  if (typeof provider !== 'object' || provider === null) return [];
  const prototype = Object.getPrototypeOf(provider);
  return methodNamesOf(prototype).flatMap((method) => {
    const declarations: Declaration[] = Reflect.getMetadata(DECLARATIONS, prototype, method) ?? [];
    return declarations.map((declaration) => ({
      ...declaration,
      label: `${prototype.constructor.name}.${method}()`,
      provider,
      declared: Reflect.get(provider, method),
      call: (...args: unknown[]) => (provider as Record<string, DeclaredMethod['call']>)[method]!(...args),
    }));
  });
}
