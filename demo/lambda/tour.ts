/** The tour of the Lambda functions: an election, a crash, the timer, the event and the next leader. */
import { formatExactMs } from '../../lib/base/durations.js';
import type { LocalElection } from '../../lib/cli/commands/local/functions/local-election.js';
import type { LogEntry } from '../../lib/cli/commands/local/functions/log.js';
import type { Narrator, Tour } from '../tour.js';

type Matcher = (entry: LogEntry) => boolean;

export interface LambdaContext extends Narrator {
  readonly election: LocalElection;
  /** The log so far. */
  readonly entries: readonly LogEntry[];
  /** Prints the log until `isDone`, but nothing from the first entry of the next step onwards. */
  follow(what: string, isDone: () => boolean | Promise<boolean>, isOfNextStep?: Matcher): Promise<void>;
  /** The item that the work writes. */
  readCounter(): Promise<{ readonly count: number; readonly term: number; readonly leader: string | undefined }>;
  /** The number of entries, and the work's term, when the leader was killed. */
  crash?: { readonly index: number; readonly term: number };
}

const isLeader: Matcher = ({ step }) => step === 'leader';
const sinceCrash = ({ entries, crash }: LambdaContext) => entries.slice(crash?.index);

/** Prints the log up to the first entry after the crash that matches. */
const followUpTo = (context: LambdaContext, what: string, matches: Matcher): Promise<void> =>
  context.follow(what, () => sinceCrash(context).some(matches), matches);

export const LAMBDA_TOUR: Tour<LambdaContext> = {
  steps: [
    {
      title: 'The minute tick invokes the candidates. One leads, and the others return and are frozen',
      async run({ election, entries, follow, readCounter }) {
        const isPublished = () => entries.some(({ source, step }) => source === 'publisher' && step === undefined);
        await follow('the first leader', async () => {
          return isPublished() && election.runningCandidates === 1 && (await readCounter()).count > 0;
        });
      },
    },
    {
      title: 'The leader crashes. No other candidate is running, so none can notice',
      async run(context) {
        const { entries, log, follow, readCounter } = context;
        const { source, pid } = entries.findLast(isLeader)!;
        context.crash = { term: (await readCounter()).term, index: entries.length };
        log(`${source} (process ${pid}) is killed with SIGKILL`);
        process.kill(pid!, 'SIGKILL');
        await follow('the crash', () => sinceCrash(context).some(({ step }) => step === 'end'));
      },
    },
    {
      title: 'The timer of its last heartbeat fires, and the watchdog expires the lease',
      run: (context) => followUpTo(context, 'the expiry', ({ step }) => step === 'stream'),
    },
    {
      title: "The table's stream invokes the publisher, whose event invokes the candidates",
      async run(context) {
        const hasEvent = () => sinceCrash(context).some(({ step }) => step === 'event');
        await context.follow(
          'the event',
          hasEvent,
          ({ source }) => !['stream', 'publisher', 'watchdog', 'event'].includes(source),
        );
      },
    },
    {
      title: 'The next leader continues the work',
      async run(context) {
        await context.follow('the next leader', async () => {
          return sinceCrash(context).some(isLeader) && (await context.readCounter()).term > context.crash!.term;
        });
      },
    },
  ],
  summary: {
    title: 'Summary',
    async lines(context) {
      const { source, failoverMs = 0 } = sinceCrash(context).find(isLeader)!;
      const { count, term, leader } = await context.readCounter();
      return [
        `${source} led ${formatExactMs(failoverMs)} after the crash. On AWS, the deliveries and a small function's CPU add to that.`,
        `The work's counter is at ${count}, last written by ${leader} in term ${term}.`,
        'To run your own work in this way: tenure dev --work work.ts',
      ];
    },
  },
};
