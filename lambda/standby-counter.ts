/** Counts the standbys on an election's roster. It ignores its event, so ticks and manual invocations behave alike. */
import { Election } from '../lib/election/election.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { countStandbys, type StandbyCount } from '../lib/serverless/standby-counter.js';
import { loggerOf, sinkOf } from '../lib/serverless/telemetry.js';
import { required } from './shared/environment.js';

// Logs and dead letters keep this function's original name, which queries may filter on.
const logger = loggerOf('roll-call');
logCrashes('roll-call');
const election = Election.fromEnvironment({ id: 'roll-call' });
election.on('error', (error) => logger.error(error.message, { code: error.code, details: error.details }));
const sink = sinkOf(required(ENVIRONMENT.election));

/** Returns the holder and the standbys, for manual invocations. */
export const handler = async (): Promise<StandbyCount> => {
  const count = await countStandbys(election, sink);
  if (count.standbys.length === 0) logger.warn('There is no standby', { ...count });
  return count;
};
