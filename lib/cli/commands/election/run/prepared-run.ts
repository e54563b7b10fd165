/** The contract between `run.ts` and the three kinds of run. */
import type { TenureError } from '../../../../base/errors.js';
import type { Election } from '../../../../election/election.js';
import type { LeaderCommand } from '../../../process/leader-command.js';
import type { Interruptions } from './interruptions.js';
import type { ReportEvent } from './report.js';

/** Each kind of run closes the election when it ends, and returns its exit code. */
export interface PreparedRun {
  readonly election: Election;
  readonly command: LeaderCommand;
  readonly interruptions: Interruptions;
  readonly report: ReportEvent;
  /** Reports even with `--quiet`. */
  readonly reportProblem: ReportEvent;
  readonly reportError: (error: TenureError) => void;
}
