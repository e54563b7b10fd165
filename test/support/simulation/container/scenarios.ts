/** Interrupts a container job at each of its requests in turn. The model of ECS judges the tasks that result. */
import type { TestCandidate } from '../../../../lib/testing/index.js';
import { HEALTHY } from '../../account/services/ecs-tasks.js';
import { MINUTE, TickedJob } from './ticked-job.js';

/** The interruptions fall into the first minutes, which have a firing from its launch to its end. */
const INTERRUPTED_MS = 6 * MINUTE;

interface Course {
  /** Sets ECS up before the tick of this minute. */
  prepare?(job: TickedJob, minute: number): void;
  interrupt(host: TestCandidate, job: TickedJob): void;
  readonly minutes: number;
  /** The outcome that the first firing's last try must have. */
  readonly outcome: string;
}

/** @returns undefined if there are not that many points */
async function interruptedAt(point: number, course: Course): Promise<string[] | undefined> {
  const job = new TickedJob({ cron: '0 * * * *', maxTries: 3, backoffMs: 1_000 });
  await job.tick(1); // records the schedule
  let points = 0;
  job.between = (host) => {
    if (job.world.nowMs < INTERRUPTED_MS && points++ === point) course.interrupt(host, job);
  };
  for (let minute = 1; minute < course.minutes; minute += 1) {
    course.prepare?.(job, minute);
    await job.tick(1);
  }
  if (points <= point) return undefined;
  const { runs, container } = await job.status();
  const hosts = runs.map(({ host }) => host);
  return [
    ...job.ecs.violations,
    ...job.ecs.tasks.flatMap(({ arn }) =>
      hosts.includes(`task-${arn.split('/').at(-1)}`) ? [] : `${arn} is not recorded`,
    ),
    ...(runs[0]?.outcome === course.outcome && !container ? [] : [`the job ends as ${JSON.stringify(runs[0])}`]),
    ...(runs.filter(({ outcome }) => outcome === 'done').length > 1 ? ['the firing has succeeded twice'] : []),
  ].map((violation) => `at point ${point}: ${violation}`);
}

function atEachRequest(course: Course): { play(): Promise<string[]> } {
  async function play(): Promise<string[]> {
    for (let point = 0; ; point += 1) {
      const violations = await interruptedAt(point, course);
      if (violations === undefined) return point < 20 ? [`only ${point} points were tried`] : [];
      if (violations.length > 0) return violations;
    }
  }
  return { play };
}

const kill = (host: TestCandidate) => host.kill();

const pauseFor = (ms: number) => (host: TestCandidate, job: TickedJob) => {
  host.pause();
  void job
    .host()
    .wait(ms)
    .then(() => host.resume());
};

/** ECS refuses the first two ticks of the firing, so only a late request can start a task for them. */
function refusedAtFirst(failure: string): Course['prepare'] {
  return ({ ecs }, minute) => {
    ecs.script = { ...HEALTHY, runsMs: 4 * MINUTE, ...(minute <= 2 && { failure }) };
  };
}

export const CONTAINER_SCENARIOS = {
  'a container job is killed at each request': atEachRequest({ interrupt: kill, minutes: 8, outcome: 'done' }),
  'a container job is killed at each request, while each minute has a deployment': atEachRequest({
    prepare(job, minute) {
      job.settings = { ...job.settings, cluster: `cluster/${minute}`, launch: { taskDefinition: `export:${minute}` } };
      job.ecs.script = { ...HEALTHY, runsMs: 3 * MINUTE, invisibleMs: 2.5 * MINUTE };
    },
    interrupt: kill,
    minutes: 10,
    outcome: 'done',
  }),
  'a container job is killed at each request, while its tasks time out': atEachRequest({
    prepare(job) {
      job.settings = { ...job.settings, timeoutMs: MINUTE };
      job.ecs.script = { ...HEALTHY, runsMs: 60 * MINUTE, stopsMs: 1.5 * MINUTE };
    },
    interrupt: kill,
    minutes: 18,
    outcome: 'timeout',
  }),
  'a container job is paused at each request, while capacity comes and goes': atEachRequest({
    prepare: refusedAtFirst('RESOURCE:MEMORY'),
    interrupt: pauseFor(3.5 * MINUTE),
    minutes: 14,
    outcome: 'done',
  }),
  'a container job is paused at each request, while no instance fits at first': atEachRequest({
    prepare: refusedAtFirst('ATTRIBUTE'),
    interrupt: pauseFor(3.5 * MINUTE),
    minutes: 14,
    outcome: 'done',
  }),
  'a container job is paused at each request, until its task has ended': atEachRequest({
    interrupt: pauseFor(7 * MINUTE),
    minutes: 15,
    outcome: 'done',
  }),
};
