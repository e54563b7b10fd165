/** The log of `tenure run`. It goes to standard error, because standard output belongs to the command. */
import type { TenureError } from '../../../../base/errors.js';
import type { Election } from '../../../../election/election.js';
import type { CommandCall } from '../../../command.js';
import { explainError } from '../../../output/explain-error.js';
import { repeatFilter } from '../../../output/terminal.js';

export type ReportEvent = (event: string, sentence: string, facts?: object) => void;

export function reporter({ options, note }: CommandCall<object>, election: Election, isQuiet = false): ReportEvent {
  return (event: string, sentence: string, facts: object = {}) => {
    if (isQuiet) return;
    if (!options.json) return note(`tenure: ${election.name}: ${sentence}`);
    note(
      JSON.stringify({
        at: Date.now(),
        event,
        election: election.name,
        candidate: election.id,
        ...facts,
        message: sentence,
      }),
    );
  };
}

/**
 * @param giveUp called on a permanent error, unless this candidate leads: then its lease decides
 * @returns a listener for the election's errors
 */
export function errorReporter(
  { connection, options, note }: CommandCall<object>,
  election: Election,
  giveUp: () => void,
): (error: TenureError) => void {
  const shouldReport = repeatFilter();
  return (error) => {
    const { message } = explainError(error, connection);
    if (error.permanent && election.state !== 'leading') giveUp();
    if (!shouldReport(message)) return;
    if (options.json) note(JSON.stringify({ at: Date.now(), event: 'error', code: error.code, message }));
    else note(`tenure: ${election.name}: ${message}`);
  };
}
