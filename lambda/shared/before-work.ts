/** For the functions that import the user's work. It must be imported before that, because work can crash as it loads. */
import { logCrashes } from '../../lib/serverless/crashes.js';
import { type Logger, loggerOf } from '../../lib/serverless/telemetry.js';

logCrashes('work');

/** The entry takes its logger from here, because a bundler drops a module of this package that nothing uses. */
export const loggerBesideWork = (service: string): Logger => loggerOf(service);
