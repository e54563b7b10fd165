/** Revokes the leader when its ECS task is reported as stopped. */
import { Election } from '../lib/election/election.js';
import { logCrashes } from '../lib/serverless/crashes.js';
import { parseTaskState, revokeStoppedLeader } from '../lib/serverless/task-stopped.js';
import { loggerOf } from '../lib/serverless/telemetry.js';
import { deadLettersOf } from './shared/dead-letters.js';

// Logs and dead letters keep this function's original name, which queries may filter on.
const logger = loggerOf('undertaker');
logCrashes('undertaker');
const deadLetter = deadLettersOf('undertaker', logger);
const election = Election.fromEnvironment({ id: 'undertaker', noticeQueueUrl: undefined });
election.on('error', (error) => logger.error(error.message, { code: error.code }));

/** Returns the outcome, for manual invocations. */
export const handler = async (event: unknown): Promise<{ revoked: boolean; why: string }> => {
  const task = parseTaskState(event);
  if ('malformed' in task) {
    await deadLetter(event, task.malformed);
    return { revoked: false, why: task.malformed };
  }
  const outcome = await revokeStoppedLeader(election, task);
  logger.info(outcome.why, { election: election.name, taskId: task.taskId, revoked: outcome.revoked });
  return outcome;
};
