/** `tenure run` without a schedule: campaigns, and runs the user's command while this process leads. */
import type { LeaderStatus } from '../../../../candidate/leader-status.js';
import type { Election } from '../../../../election/election.js';
import { deadHolder } from '../../../../election/try-run/try-run.js';
import { lostSentence } from '../../../../lease/reasons.js';
import type { Timings } from '../../../../lease/timing.js';
import { EXIT } from '../../../failure.js';
import { describeExit, exitCodeOf } from '../../../process/process-group.js';
import { stateOf } from '../leader-state.js';
import { enforceLimits } from './limits.js';
import type { PreparedRun } from './prepared-run.js';
import type { RunSettings } from './settings.js';

/**
 * @param found the leader's status before the campaign
 * @returns the exit code of whatever ended the run first
 */
export async function campaign(
  { election, command, interruptions, report, reportProblem, reportError }: PreparedRun,
  { candidate, once, endsWhenLost, limits }: RunSettings,
  found: LeaderStatus | undefined,
): Promise<number> {
  const codeOfInterruption = () => (once ? interruptions.codeOfFailure : interruptions.codeOfFirst);
  let exitCode: number | undefined;
  const finish = (code: number) => {
    exitCode ??= codeOfInterruption() ?? code;
    interruptions.stop();
  };
  using cleanups = new DisposableStack();
  const cancelLimits = enforceLimits(election, limits, candidate, found, (code, reason) => {
    report('limit', reason);
    command.skipDrain();
    command.forward('SIGTERM');
    finish(code);
  });
  cleanups.defer(cancelLimits);
  election.on('error', reportError);
  report('stands', `campaigning for ${election.name} as ${election.id}`);
  await election.run(
    async (leadership) => {
      const { term } = leadership;
      report('elected', `elected: term ${term}`, { term });
      const end = await command.run(
        leadership,
        (sentence) => report('serves', sentence, { term }),
        (sentence) => reportProblem('serves', sentence, { term }),
      );
      if ('ended' in end) {
        const code = exitCodeOf(end.ended);
        report('command ended', `the command ended ${describeExit(end.ended)}; releasing the lease`, {
          term,
          exitCode: code,
        });
        if (code !== EXIT.done) leadership.internals.noteFailure();
        await leadership.resign();
        if (once) finish(code);
        return;
      }
      const how = end.killed ? 'was killed' : 'stopped gracefully';
      const reason = `${end.lost}: ${lostSentence(end.lost)}`;
      report('lost', `term ${term} is over (${reason}); the command ${how}`, { term, reason: end.lost });
      if (once && end.lost === 'closed') finish(end.exitCode);
      else if (endsWhenLost) finish(EXIT.notLeading);
    },
    { signal: interruptions.signal },
  );
  const isNotLeading = exitCode === EXIT.notLeading && interruptions.killedBy === undefined;
  const dead = isNotLeading ? await stillDead(election, found, candidate) : undefined;
  if (dead !== undefined) report('not elected', dead.why, { takeoverMs: dead.takeoverMs });
  await election.close();
  return exitCode ?? codeOfInterruption() ?? interruptions.codeOfUnfinished;
}

/** Explains a campaign that ended before it could replace a holder that looked dead, and has not renewed since. */
async function stillDead(
  election: Election,
  found: LeaderStatus | undefined,
  { drift }: Timings,
): Promise<ReturnType<typeof deadHolder>> {
  if (found === undefined || stateOf(found) !== 'silent') return undefined;
  const latest = await election.leader().catch(() => undefined);
  return latest?.term === found.term && latest.beat === found.beat ? deadHolder(latest, Date.now(), drift) : undefined;
}
