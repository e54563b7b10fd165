/**
 * The tour of the Lambda functions: an election, the work, a crash, the timer, the event and the next leader. A step
 * first explains its parts, and then tells what the log shows of them.
 */
import { formatExactMs } from '../../lib/base/durations.js';
import type { LogEntry } from '../../lib/cli/commands/local/functions/log.js';
import type { Timings } from '../../lib/lease/timing.js';
import type { Narrator, Tour } from '../tour.js';
import { isLeader, isWork, type Matcher, type Story, termOf } from './story.js';

/** How many lines the work prints before the crash. */
const WORK_LINES = 3;
const LIST = new Intl.ListFormat('en-GB');

export interface LambdaContext extends Pick<Narrator, 'print'> {
  readonly story: Story;
  readonly candidates: number;
  readonly timings: Pick<Timings, 'leaseMs' | 'renewMs'>;
  /** Prints how a part works. Whatever has happened goes through `story` or `remark`. */
  explain(text: string): void;
  /** Adds an observation to the last event. */
  remark(text: string): void;
  /** The number of candidates with an invocation in flight. */
  runningCandidates(): number;
  kill(pid: number): void;
  /** The entry of the killed leader's end, and its term. */
  crash?: { readonly end: LogEntry; readonly term: number };
}

/** @param engine the local DynamoDB */
export const introductionOf = (candidates: number, engine: string): string[] => [
  `Tenure elects a leader among ${candidates} Lambda functions, the candidates. All have the same code, but only the ` +
    'leader may run its work. You will see an election, a crash of the leader, and how the next one takes over.',
  '',
  'The functions are the ones that Tenure deploys. Here each is a local process, the AWS services are emulated, and a ' +
    `local program stands in for DynamoDB (${engine}). The brackets show the seconds since the start.`,
];

export const LAMBDA_TOUR: Tour<LambdaContext> = {
  steps: [
    { title: 'An election: the tick invokes the candidates', run: elect },
    { title: 'The leader works', run: work },
    { title: 'The leader crashes', run: crash },
    { title: 'A timer and the watchdog free the lease', run: expire },
    { title: 'The publisher wakes the candidates', run: publish },
    { title: 'The next leader continues the work', run: takeOver },
  ],
  summary: {
    title: 'Summary',
    async lines({ story, crash }) {
      const { failoverMs } = story.since(crash!.end).find(isLeader)!;
      if (failoverMs === undefined) throw new Error('The leader changed before the crash. Run the tour again.');
      return [
        `The failover took ${formatExactMs(failoverMs)}, from the crash to the next leader.`,
        'That is the rest of the lease, plus the time for the timer and the event, which take longer on AWS.',
        'To run your own work in this way, see docs/elections/testing.md#run-lambda-work-on-your-machine.',
      ];
    },
  },
};

async function elect(context: LambdaContext): Promise<void> {
  const { story, explain } = context;
  explain(
    'The tick is a schedule that fires once a minute. Each candidate then tries to acquire the lease, a record in a ' +
      'DynamoDB table. Its holder leads for one numbered term. Each new term has a higher number, so a write that ' +
      'carries the number can be refused if it comes from a former leader.',
  );
  const tick = await story.next('the tick', ({ step }) => step === 'tick');
  story.tellThrough(tick);
  await tellElection(context, tick);
}

async function work({ story, explain, timings, runningCandidates }: LambdaContext): Promise<void> {
  explain(
    `The lease lasts ${formatExactMs(timings.leaseMs)}, and the leader keeps running to renew it with a heartbeat ` +
      `every ${formatExactMs(timings.renewMs)}. Its work, which would be your code, counts and saves each number in ` +
      'the table.',
  );
  for (let index = 0; index < WORK_LINES; index++) {
    story.tellThrough(await story.until('the work', () => story.since().filter(isWork)[index]));
  }
  await story.until('only the leader to run', () => runningCandidates() === 1);
}

async function crash(context: LambdaContext): Promise<void> {
  const { story, remark, kill, runningCandidates } = context;
  const leader = story.since().findLast(isLeader)!;
  kill(leader.pid!);
  const end = await story.next('the crash', ({ step, pid }) => step === 'end' && pid === leader.pid, leader);
  context.crash = { end, term: termOf(leader) };
  story.tell(end, `the tour kills ${end.source} (process ${end.pid}) with SIGKILL, so it cannot release the lease`);
  if (runningCandidates() === 0) remark('no candidate is running now, so none can notice');
}

async function expire(context: LambdaContext): Promise<void> {
  const { story, explain } = context;
  const { end } = context.crash!;
  explain(
    'With each heartbeat, the leader also set a timer: an SQS message that is delayed until the lease runs out. It ' +
      'invokes the watchdog, a function. That does nothing if the lease has been renewed since.',
  );
  const isTimer: Matcher = ({ step }) => step === 'timer';
  const isExpiry: Matcher = ({ source, message }) => source === 'watchdog' && message.startsWith('INFO expired');
  const first = await story.next('the timer', (entry) => isTimer(entry) || isExpiry(entry), end);
  if (isTimer(first)) story.tell(first, `the last timer of ${end.source} fires, and invokes the watchdog`);
  else explain('SQS delays by whole seconds. So the last timer fired before the crash, and the watchdog has waited.');
  const expiry = await story.next('the expiry', isExpiry, end);
  // The watchdog logs after its write, whose effects may have been logged by then.
  const isEffect: Matcher = (entry) => isStreamedExpiry(context, entry) || isLeader(entry);
  const earliest = story.since(end).find((entry) => entry === expiry || isEffect(entry))!;
  story.tell(earliest, 'the watchdog finds that the lease has run out, and records that in the table');
}

async function publish(context: LambdaContext): Promise<void> {
  const { story, explain } = context;
  explain(
    "The publisher is a function that reads the table's stream of changes, and turns them into EventBridge events. " +
      'So the candidates need not wait for the next tick.',
  );
  const { end } = context.crash!;
  const record = await story.next('the stream', (entry) => isStreamedExpiry(context, entry), end);
  const event = await story.next('the event', ({ step }) => step === 'event', record);
  if (story.since(end).find((entry) => entry === event || isLeader(entry)) !== event) {
    explain('This time a candidate was already running, and was faster than the event.');
    return;
  }
  story.tell(record, 'the stream delivers the expiry to the publisher');
  story.tell(event, 'the publisher sends an event, which invokes the candidates');
}

async function takeOver(context: LambdaContext): Promise<void> {
  const { story, remark } = context;
  const { end } = context.crash!;
  await tellElection(context, end);
  const first = await story.next('the work of the next leader', isWork, end);
  story.tellThrough(first);
  const last = story.since().findLast((entry) => isWork(entry) && entry.pid === end.pid);
  if (last !== undefined && countOf(first) <= countOf(last)) {
    throw new Error(`The next leader did not continue the work: it ${first.message} again.`);
  }
  remark('so the count has survived the crash');
}

/** Tells who has won the first election from `start` onwards, and that the others have returned. */
async function tellElection(context: LambdaContext, start: LogEntry): Promise<void> {
  const { story, remark, candidates, runningCandidates } = context;
  const leader = await story.next('a leader', isLeader, start);
  story.tellThrough(leader);
  const isSkip: Matcher = ({ source, message }) => source !== leader.source && message.startsWith('INFO Skipped');
  const others = await story.until('the other candidates to return', () => {
    const skips = story.since(start).filter(isSkip);
    const names = new Map(skips.map((entry) => [entry.source, story.nameOf(entry)]));
    return names.size === candidates - 1 && runningCandidates() === 1 && [...names.values()].sort();
  });
  const outcome =
    others.length === 1 ? 'finds it taken, and its invocation ends' : 'find it taken, and their invocations end';
  remark(`${LIST.format(others)} ${outcome}`);
}

const isStreamedExpiry = ({ crash }: LambdaContext, { step, message }: LogEntry): boolean =>
  step === 'stream' && message.startsWith(`term ${crash!.term} expired`);

const countOf = ({ message }: LogEntry): number => Number(/\d+/.exec(message)?.[0]);
