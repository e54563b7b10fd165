/** The outcomes of earlier releases that the working tree changes on purpose. */
import type { Outcome } from './programs/report.js';
import type { Release } from './project.js';

export interface Correction {
  readonly releases: readonly Release[];
  /** The file in `programs`, and the title of the program. */
  readonly program: readonly [file: string, title: string];
  /** Exactly the facts that differ, on those releases and on the working tree. */
  readonly was: Outcome;
  readonly now: Outcome;
  readonly reason: string;
  /** The heading in docs/reference/compatibility.md or the changelog. */
  readonly heading: string;
}

export const CORRECTIONS: readonly Correction[] = [
  {
    releases: ['0.1', '0.2'],
    program: ['elections', "the leader's work goes on for two leases after a shutdown"],
    was: { order: ['ada starts term 1', 'ben starts term 2', 'ada stops'] },
    now: { order: ['ada starts term 1', 'ada stops', 'ben starts term 2'] },
    reason: 'The lease expired while the work was finishing, so two leaders worked at once.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.1', '0.2', '0.3', '0.4'],
    program: ['elections', 'the work of leaderOnly() throws'],
    was: { healthy: 'skipped' },
    now: { healthy: 'west ran' },
    reason: 'A function that always failed kept its reservation, so a healthy one never ran.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['locks', 'three callers increment a counter under a mutex'],
    was: { firstToken: 'fits 32 bits' },
    now: { firstToken: 'needs 64 bits' },
    reason: 'Tokens that start at 1 would go backwards once an unused lock has expired.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['jobs', 'a job ignores its signal and finishes during a shutdown'],
    was: { results: ['skipped: stopped', 'ran'], starts: ['hour 1, try 1', 'hour 1, try 2'], errors: ['WorkFailed'] },
    now: { results: ['ran', 'skipped: done'], starts: ['hour 1, try 1'], errors: [] },
    reason: 'A job that never read its signal cannot have stopped early, so finished work ran again.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['tasks', 'a running task and a delayed one are cancelled'],
    was: { events: ['running starts', 'running runs to its end'] },
    now: { events: ['running starts', 'running is told to stop'] },
    reason: 'A cancelled task went on with its effects, and kept its slot.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'handlers ignore their signal and finish just after the grace period'],
    was: { starts: 6 },
    now: { starts: 3 },
    reason: 'A handler that never read its signal cannot have stopped early, so finished work ran again.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2', '0.3'],
    program: ['tasks', 'handlers return early on their signal after the grace period'],
    was: { starts: 3, results: Array(3).fill('done: not sent') },
    now: { starts: 6, results: Array(3).fill('done: sent') },
    reason: 'A task was done although its handler had stopped before the work.',
    heading: 'Upgrading from 0.3',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'a handler blocks the event loop past its lease, and then returns'],
    was: { starts: 5, result: 'done: repeats without limit' },
    now: { starts: 1, result: 'done: sent' },
    reason: 'Each result was thrown away, and no start was counted, so the task never ended.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2', '0.3', '0.4'],
    program: ['tasks', 'a handler blocks the event loop past its lease, and then throws on its signal'],
    was: { starts: 5, result: 'done: repeats without limit' },
    now: { starts: 2, result: 'dead' },
    reason: 'A start that a lost lease ended counted towards no limit, so the task never ended.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['tasks', 'a long task runs beside a steady backlog'],
    was: { backlog: 'stands still beside an idle worker' },
    now: { backlog: 'no task is overtaken by four backlogs' },
    reason: 'A task waited for the worker of its lane, however long that one was busy.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'a long task runs beside a steady backlog'],
    was: { backlog: 'a task is overtaken by four backlogs' },
    now: { backlog: 'no task is overtaken by four backlogs' },
    reason: 'The tasks that preferred the busy worker starved for as long as newer ones arrived.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['work-command', 'one command succeeds, one fails, and a key is reused'],
    was: { reused: 0 },
    now: { reused: 6 },
    reason: 'The new payload was dropped, and the command reported success.',
    heading: 'Upgrading from 0.2',
  },
];

/** A result on generated inputs that is worse on purpose, because a wrong result could not be corrected otherwise. */
export interface Price {
  /** The old builds against which it shows. */
  readonly releases: readonly Release[];
  /** Matches `<family>, seed <n>: <fact>: <how it got worse>`. */
  readonly regression: RegExp;
  readonly reason: string;
  /** The heading in docs/reference/compatibility.md or the changelog. */
  readonly heading: string;
}

export const PRICES: readonly Price[] = [
  {
    releases: ['0.6'],
    regression: /^a cell under faults, seed 32: mean wait for a dead client's lock, in s: 4[5-7]\b/,
    reason:
      'A disconnected ZooKeeper client may be waiting for a gateway that has crashed, so it has one more timeout.',
    heading: 'Upgrading from 0.6',
  },
  {
    releases: ['0.6'],
    regression: /^tasks with troublesome neighbours, seed 5: healthy tasks given up: 1,/,
    reason: 'Twice `maxDeaths` losses end a task, so that a crash loop ends although no worker is reserved for it.',
    heading: 'Upgrading from 0.6',
  },
  {
    releases: ['0.6'],
    regression: /^surrounded apps of 0\.5, seed (4|6|17): emitters of two series for each metric: /,
    reason: "Connected ECS tasks have their variables again, including the one that `series: 'both'` sets.",
    heading: 'Upgrading from 0.6',
  },
  {
    releases: ['0.4'],
    regression: /^tasks under faults, seed 8: healthy tasks given up: 1,/,
    reason: 'Code that blocks the process at each start of a task that runs alone cannot be told from its handler.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /^paused pools, seed [34]: requests a task: 3\.0\d*,/,
    reason: "A busy worker's tasks starved, so the others now read the lanes that seem to have fallen behind.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4', '0.5'],
    regression: /: names of schedules: lost \S+ generated$/,
    reason:
      'A schedule with a generated name cannot follow its group, so a rename failed to deploy. Each is replaced once.',
    heading: 'Upgrading from 0.5',
  },
  {
    releases: ['0.4'],
    regression: /apps of 0\.4, seed \d+: (resources|alarms|billed alarm metrics): /,
    reason: 'Failing work and failing functions raised no alarm. `coreAlarmsOnly` leaves the new alarms out.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /apps of 0\.4, seed \d+: (custom metrics that are read|emitters of two series for each metric): /,
    reason: "One stack's series by name hid another's failure, so there are series by table as well.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /: dimensions of the alarm \w+: lost \((Election|Cluster|Cell)=[\w.-]+(, Pool=[\w.-]+)?\) in /,
    reason: "Alarms read their own stack's series, which has the additional dimension `Table`.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /apps of 0\.4, seed \d+: dependencies between stacks: gained /,
    reason:
      "The alarms in a connected function's stack refer to their topic. A cycle would show as a failed synthesis.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /: update of \S+ from \S+ to false: gained the export \S+SharedDeadLetters\w+ is deleted while in use$/,
    reason: "`sharedDeadLetters` imports the queue of the table's stack, so the election's stack must drop it first.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.5'],
    regression:
      /: (metrics of the alarm Flapping: lost Tenure\/Expirations|dimensions of the alarm Flapping: lost .*) in /,
    reason:
      'With a connected function, `flapping` counted only expired leaders, and missed servers that kept resigning.',
    heading: 'Upgrading from 0.5',
  },
  {
    releases: ['0.5'],
    regression: /^a cell under faults, seed 12: (mean|longest) wait for a dead client's lock/,
    reason: 'A new gateway did not know that a crash had restarted a lease, and ended it before the promised time.',
    heading: 'Upgrading from 0.5',
  },
  {
    releases: ['0.4'],
    regression: /^a cell under faults, seed (19: longest|(22|27): mean) wait for a dead client's lock/,
    reason: "A gateway's crash may take a live client's renewal, so it restarts each lease once.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /^a cell under faults, seed (16: mean|(21|31): (mean|longest)) wait for a dead client's lock/,
    reason:
      "Each outage may take a live client's renewal, and the next one begins before the restarted lease has ended.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /^a cell under faults, seed (7: mean|12: (mean|longest)) wait for a dead client's lock/,
    reason: "Crashes and then outages restart the same lease, because each may take a live client's renewal.",
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.4'],
    regression: /^a cell under faults, seed 21: requests per write: 2[3-6]\b/,
    reason: 'For 4.5 s an outage looks like a table that fails in part, through which only quick retries keep a lease.',
    heading: 'Upgrading from 0.4',
  },
];
