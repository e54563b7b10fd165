/**
 * `tenure/nestjs`: runs methods of a NestJS application on one replica. Only this entry point needs `@nestjs/common`
 * and `@nestjs/core`.
 * @module
 */

export { type TenureDecorator, TenureJob, TenureWork } from './decorators.js';
export { TenureElections } from './elections.js';
export { TenureModule } from './module.js';
export type { FromProvider, MethodOptions, TenureOptions } from './options.js';
