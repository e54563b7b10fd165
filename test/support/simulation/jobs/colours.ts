/** Two deployments of one job, as servers or as functions that start cold at each tick. */

import type { Election, JobHandler, JobOptions } from '../../../../lib/index.js';
import { calendarOf } from '../../../../lib/jobs/calendar.js';
import { isUnfinished, spans } from '../../../../lib/jobs/unfinished.js';
import { HOUR, JobHosts, MINUTE, SECOND } from './job-hosts.js';

export const KINDS = ['servers', 'cold functions'] as const;
export const EVERY_TEN = { cron: '*/10 * * * *' };
const AT_THREE = { cron: '3-59/10 * * * *' };

/** The second of each pair may be of the last release. */
export const DISAGREEMENTS = {
  suspended: [EVERY_TEN, { ...EVERY_TEN, suspended: true }],
  'the schedule': [EVERY_TEN, AT_THREE],
  'the zone': [{ cron: '*/20 * * * *' }, { cron: '*/20 * * * *', timeZone: 'Asia/Kolkata' }],
  catchUpMs: [{ ...EVERY_TEN, catchUpMs: HOUR }, EVERY_TEN],
  'all of them': [
    { ...EVERY_TEN, catchUpMs: HOUR },
    { ...AT_THREE, suspended: true },
  ],
} satisfies Record<string, JobOptions[]>;

export class Colours {
  readonly job: JobHosts;
  readonly runs: number[] = [];
  takesMs = 0;

  constructor(
    private readonly kind: (typeof KINDS)[number],
    seed = 1,
  ) {
    this.job = new JobHosts(seed);
  }

  readonly work: JobHandler = async (_, { period }) => {
    this.runs.push(period.getTime());
    await this.job.host().sleep(this.takesMs);
  };

  start(options: JobOptions, release?: typeof Election): void {
    const { job, work } = this;
    if (this.kind === 'servers') return void job.deploy(work, options, { release });
    const scheduler = job.host();
    const tick = async (): Promise<void> => {
      await scheduler.sleep(Math.round(job.random.between(0, 20 * SECOND)));
      for (; ; await scheduler.sleep(MINUTE)) {
        const host = job.host({ release });
        void host.election.runDue(work, options).then(() => Object.assign(host, { isAlive: false }));
      }
    };
    void tick();
  }

  stopAll(): void {
    this.job.killAll();
  }

  /**
   * Runs both through an hour in which each run outlasts a period.
   * @param release that of the second. It does not list its own firings while the record has another schedule
   */
  async disagree([first, second]: readonly JobOptions[], release?: typeof Election) {
    const { job, runs } = this;
    this.start(first!);
    await job.pass(5 * MINUTE);
    this.start(second!, release);
    await job.pass(2 * MINUTE);
    const from = job.now;
    for (const takesMs of [0, 12 * MINUTE, 0]) {
      this.takesMs = takesMs;
      await job.pass(HOUR);
    }
    const { unfinished = [] } = await job.status();
    const firings: number[] = [];
    for (const options of release || second!.suspended ? [first!] : [first!, second!]) {
      const { nextAfter } = calendarOf(options);
      for (let at = nextAfter(from)!; at < job.now - 5 * MINUTE; at = nextAfter(at)!) firings.push(at);
    }
    const isNamed = (firing: number) => unfinished.some((range) => isUnfinished([range], firing));
    const isUnknown = (firing: number) => unfinished.some((range) => range.why === 'unknown' && spans(range, firing));
    const times = (all: number[]) => all.map((firing) => new Date(firing).toISOString());
    this.stopAll();
    return {
      lost: times(firings.filter((firing) => !runs.includes(firing) && !isNamed(firing) && !isUnknown(firing))),
      repeated: times(runs.filter((firing, index) => runs.indexOf(firing) !== index)),
      wronglyListed: times(runs.filter((firing) => firing < job.now - 5 * MINUTE && isNamed(firing))),
    };
  }
}
