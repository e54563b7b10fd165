/** Reports whether an election has a live leader. It ignores its event, so ticks and manual invocations behave alike. */
import { realClock } from '../lib/base/clock.js';
import { Election } from '../lib/election/election.js';
import { ENVIRONMENT } from '../lib/names/environment.js';
import { LEADER_CHECK_MESSAGES } from '../lib/names/leader-check.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { fieldsOf, LeaderChecker } from '../lib/serverless/leader-check.js';
import { loggerOf, sinkOf } from '../lib/serverless/telemetry.js';
import { required } from './shared/environment.js';

const logger = loggerOf('leader-check');
logCrashes('leader-check');
const election = Election.fromEnvironment({ id: 'leader-check' });
election.on('error', (error) => logger.error(error.message, { code: error.code, details: error.details }));
const checker = new LeaderChecker(() => election.leader(), realClock, Number(required(ENVIRONMENT.drift)));
const sink = sinkOf(election.name);

/** Returns the finding, for manual invocations. */
export const handler = async (): Promise<object> => {
  const finding = await checker.check();
  const { state } = finding;
  const fields = fieldsOf(finding);
  sink.add('LeaderSeen', state === 'none' ? 0 : 1);
  sink.flush();
  // Between two runs, the dashboard keeps naming the candidate of the last one.
  if (state !== 'ran') logger.info(LEADER_CHECK_MESSAGES[state], fields);
  return { state, ...fields };
};
