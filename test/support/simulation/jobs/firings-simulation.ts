/** One seeded life of a job: its hosts fail, are replaced and disagree, while an operator acts on its list. */
import { isTenureError } from '../../../../lib/base/errors.js';
import type { Item } from '../../../../lib/dynamo/item.js';
import type { Election, JobHandler, JobOptions, JobStatus } from '../../../../lib/index.js';
import { DAMAGED_LIST, FiringsChecker, SCHEDULES } from './firings-checker.js';
import { HOUR, type JobHost, JobHosts, MINUTE, SECOND } from './job-hosts.js';
import { onEachSeed } from './seeds.js';

const STEPS = 30;
const MAX_HOSTS = 3;

/** Each seed has these. An action that occurs twice is twice as likely. */
const COMMON = [
  'deploy',
  'deploy',
  'deploy',
  'kill',
  'close',
  'outage',
  'rerun',
  'rerun',
  'dismiss',
  'resume',
  'switchDeadline',
  'rerunByWrongClock',
] as const;
/** Each seed has a random half of these. */
const RARE = ['pause', 'request', 'reschedule', 'suspend', 'restore', 'damage', 'runAhead', 'switchCatchUp'] as const;
type Action = (typeof COMMON | typeof RARE)[number] | 'rollBack';
const DEADLINES = [undefined, 20 * SECOND, 10 * MINUTE];

class FiringsSimulation implements Record<Action, () => unknown> {
  readonly checker: FiringsChecker;
  readonly timeline: string[] = [];
  readonly #job: JobHosts;
  readonly #actions: readonly Action[];
  readonly #settings: {
    readonly failureRate: number;
    /** The share of hosts whose work always fails. */
    readonly brokenShare: number;
    readonly lossRate: number;
    readonly skewMs: number;
    readonly maxTries: number;
    readonly backoffMs: number | undefined;
    startingDeadlineMs: number | undefined;
  };
  #schedule: (typeof SCHEDULES)[number];
  #catchUpMs: number | undefined;
  #isRolledBack = false;
  #backup: readonly Item[] | undefined;
  #status: JobStatus | undefined;

  /** @param lastRelease if given, some hosts and operators are of that release */
  constructor(
    seed: number,
    private readonly lastRelease: typeof Election | undefined,
  ) {
    this.#job = new JobHosts(seed);
    const { random } = this.#job;
    this.#settings = {
      failureRate: random.pick([0, 0.05, 0.3, 0.9]),
      brokenShare: random.pick([0, 0, 0.5]),
      lossRate: random.pick([0, 0, 0.02]),
      skewMs: random.pick([0, 0, 3 * SECOND]),
      maxTries: random.pick([1, 1, 2, 3]),
      backoffMs: random.pick([undefined, undefined, 20 * SECOND]),
      startingDeadlineMs: random.pick([undefined, undefined, 20 * SECOND]),
    };
    this.#schedule = random.pick(SCHEDULES);
    this.#catchUpMs = random.pick([undefined, 5 * MINUTE, 2 * HOUR]);
    const rare = RARE.filter(() => random.withProbability(0.5));
    this.#actions = [...COMMON, ...rare, ...(lastRelease ? ['rollBack' as const] : [])];
    this.checker = new FiringsChecker(this.#settings.maxTries, () => this.#job.now);
    this.#job.onWrite = (item, wall) => this.checker.written(item, wall);
    this.#note(JSON.stringify({ ...this.#settings, ...this.#schedule.options, catchUpMs: this.#catchUpMs }));
  }

  async run(): Promise<void> {
    const job = this.#job;
    await this.#deploySchedule(undefined);
    for (let step = 0; step < STEPS; step += 1) {
      await job.pass(Math.round(job.random.between(0, job.alive.length === 0 ? 12 * MINUTE : 3 * MINUTE)));
      const askedAt = job.now;
      this.#status = await job.status();
      this.checker.check(this.#status, askedAt);
      if (this.checker.violations.length > 0) break;
      const action = job.random.pick(this.#actions);
      this.#note(action);
      await this[action]();
    }
    this.#note(`The item: ${JSON.stringify(job.item)}`);
    job.killAll();
  }

  deploy(): void {
    if (this.#job.alive.length < MAX_HOSTS) this.#startHost(this.#anyRelease());
  }

  kill(): void {
    const [host] = this.#job.alive;
    if (host !== undefined) host.isAlive = false;
  }

  async close(): Promise<void> {
    const [host] = this.#job.alive;
    if (host === undefined) return;
    await this.#job.settle(host.election.close());
    host.isAlive = false;
  }

  outage(): void {
    this.#job.killAll();
  }

  rollBack(): void {
    this.#isRolledBack = !this.#isRolledBack;
    this.outage();
    this.deploy();
  }

  async pause(): Promise<void> {
    await this.#job.operate((operator) => operator.pauseJob(), this.#anyRelease());
  }

  async resume(): Promise<void> {
    if (this.#job.item.pausedAt === undefined) return;
    this.checker.endCatchUp();
    await this.#job.operate((operator) => operator.resumeJob(), this.#anyRelease());
  }

  async request(): Promise<void> {
    await this.#job.operate((operator) => operator.requestRun());
  }

  async rerunByWrongClock(): Promise<void> {
    const aheadMs = this.#job.random.pick([-2 * MINUTE, 30 * SECOND, 2 * MINUTE]);
    await this.rerun(await this.#job.operate((operator) => operator.jobStatus(), undefined, aheadMs), aheadMs);
  }

  async rerun(status = this.#status, aheadMs = 0): Promise<void> {
    const { random } = this.#job;
    const range = random.pick(status?.unfinished?.filter(({ why }) => why !== 'unknown') ?? []);
    if (range === undefined) return;
    const firing = random.pick([range.from, range.until]);
    const request = (operator: Election): Promise<JobStatus> =>
      operator.rerunJob(new Date(firing), { ifUnfinished: true });
    // The table has the request before the operator has its reply.
    const isStored = (): boolean => this.#job.item[`rerun${firing}`] !== undefined;
    const { onWrite } = this.#job;
    let wasStored = isStored();
    this.#job.onWrite = (item, wall) => {
      if (isStored() && !wasStored) this.checker.requestedRerun(firing);
      wasStored = isStored();
      onWrite(item, wall);
    };
    await this.#unlessBusy(request, aheadMs);
    this.#job.onWrite = onWrite;
  }

  async dismiss(): Promise<void> {
    const range = this.#job.random.pick(this.#status?.unfinished ?? []);
    // Only the past can be dismissed, and an `unknown` range of a wrong clock may reach beyond it.
    if (range === undefined || range.until > this.#job.now) return;
    const status = await this.#unlessBusy((operator) => operator.dismissFirings(range));
    if (status === undefined) return;
    this.#note(`dismissed ${JSON.stringify(range)}`);
    this.checker.dismissed(range);
  }

  async reschedule(): Promise<void> {
    this.#schedule = this.#job.random.pick(SCHEDULES.filter((other) => other !== this.#schedule));
    this.#backup = undefined;
    this.outage();
    await this.#deploySchedule(this.#anyRelease());
  }

  async suspend(): Promise<void> {
    const job = this.#job;
    this.outage();
    this.#startHost(this.#anyRelease(), true);
    await job.until('the suspension', () => job.item.pausedBy !== undefined);
    const from = job.now;
    await job.pass(Math.round(job.random.between(0, 6 * MINUTE)));
    this.outage();
    this.#startHost(this.#anyRelease());
    await job.until('the end of the suspension', () => job.item.pausedBy === undefined);
    this.checker.suspended({ from, until: job.now });
    this.checker.endCatchUp();
  }

  /** Takes a backup, or restores the last one to a new table as the runbook says. */
  async restore(): Promise<void> {
    const job = this.#job;
    if (this.#backup === undefined) {
      const { reruns, requestedAt } = this.#status!;
      if (reruns === undefined && requestedAt === undefined) this.#backup = job.backup();
      return;
    }
    this.outage();
    await job.pass(3 * MINUTE);
    job.restore(this.#backup, `restored-${job.now}`);
    this.#backup = undefined;
    await this.pause();
    await this.resume();
  }

  damage(): void {
    this.#job.put({ ...this.#job.item, unfinished: { S: DAMAGED_LIST } });
  }

  /** A host's clock is ahead for a while, and an operator then unblocks the job. */
  async runAhead(): Promise<void> {
    const job = this.#job;
    const [host] = job.alive;
    if (host === undefined) return;
    // A backup from before would not know which firings have run ahead.
    this.#backup = undefined;
    host.aheadMs += 20 * MINUTE;
    await job.pass(25 * SECOND);
    this.outage();
    await job.pass(MINUTE);
    await job.operate((operator) => operator.unblockJob());
    this.checker.unblocked();
  }

  switchCatchUp(): void {
    this.#catchUpMs = this.#catchUpMs === undefined ? HOUR : undefined;
    this.outage();
    this.deploy();
    this.checker.endCatchUp();
  }

  switchDeadline(): void {
    const settings = this.#settings;
    settings.startingDeadlineMs = this.#job.random.pick(DEADLINES.filter((ms) => ms !== settings.startingDeadlineMs));
    this.outage();
    this.deploy();
  }

  async #deploySchedule(release: typeof Election | undefined): Promise<void> {
    const job = this.#job;
    const before = job.item.schedule?.S;
    this.#startHost(release);
    await job.until('the schedule', () => job.item.schedule?.S !== before);
    this.checker.scheduled(this.#schedule.gapMs, JSON.parse(job.item.schedule!.S!).since);
    if (before === undefined) this.checker.endCatchUp();
  }

  /** Undefined stands for the working tree. */
  #anyRelease(): typeof Election | undefined {
    return this.#isRolledBack || this.#job.random.withProbability(0.3) ? this.lastRelease : undefined;
  }

  #startHost(release: typeof Election | undefined, suspended = false): void {
    const job = this.#job;
    const { random } = job;
    const { brokenShare, lossRate, skewMs, maxTries, backoffMs, startingDeadlineMs } = this.#settings;
    const failureRate = random.withProbability(brokenShare) ? 1 : this.#settings.failureRate;
    const catchUpMs = this.#catchUpMs;
    if (job.item.catchUpSince === undefined) this.checker.endCatchUp();
    const work: JobHandler = async (_, { period, firing: text }) => {
      const firing = period.getTime();
      this.#note(`${host.election.id}${release ? ' of the last release' : ''} starts ${text}`);
      this.checker.started({ firing, wall: job.now + host.aheadMs, catchUpMs });
      await host.sleep(random.withProbability(0.05) ? 100 * SECOND : Math.round(random.between(0, 3 * SECOND)));
      if (random.withProbability(failureRate)) throw new Error('The work has failed.');
      this.#note(`${text} succeeds`);
      this.checker.succeeded(firing);
    };
    const options: JobOptions = {
      ...this.#schedule.options,
      maxTries,
      backoffMs,
      suspended,
      ...(catchUpMs === undefined ? { startingDeadlineMs } : { catchUpMs }),
    };
    const host: JobHost = job.deploy(work, options, {
      release,
      lossRate,
      aheadMs: Math.round(random.between(0, skewMs)),
      distanceMs: random.pick([0, 0, 40]),
    });
  }

  #unlessBusy(call: (operator: Election) => Promise<JobStatus>, aheadMs = 0): Promise<JobStatus | undefined> {
    return this.#job.operate(call, undefined, aheadMs).catch((error: unknown) => {
      if (isTenureError(error, 'Busy')) return undefined;
      throw error;
    });
  }

  #note(event: string): void {
    this.timeline.push(`${new Date(this.#job.now).toISOString()} ${event}`);
  }
}

/** The first violation of each seed: see {@link onEachSeed}. */
export function simulateFirings(defaultSeeds: number, lastRelease?: typeof Election): Promise<string[]> {
  return onEachSeed(defaultSeeds, async (seed) => {
    const simulation = new FiringsSimulation(seed, lastRelease);
    await simulation.run().catch((error: Error) => simulation.checker.violations.push(`${error.stack}`));
    return { timeline: simulation.timeline, violation: simulation.checker.violations[0] };
  });
}
