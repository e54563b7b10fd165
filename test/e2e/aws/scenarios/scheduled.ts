/**
 * Scheduled mode. On each tick one candidate leads, works, and resigns in its own favour. A run can take
 * only milliseconds, too short for polling, so the checks use the events.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Heard } from '../bus.js';
import type { Deployed, Environment } from '../environment.js';

const RUNS = 3;
/** Three ticks, and more on a machine so busy that a tick's requests time out. */
const LIMIT_MS = 10 * 60_000;
/** A run triggered by the previous run's end, instead of the tick, would start within seconds. */
const LEAST_PERIOD_MS = 30_000;
const TICK_LIMIT_MS = 90_000;
const PERIOD_MS = 60_000;
/** The allowed deviation of a tick from its minute. */
const SLACK_MS = 10_000;
const DUTY_LIMIT_MS = 20_000;

export async function scheduledMode(
  { report }: Environment,
  { hearing, stack, at, heardFrom }: Deployed,
): Promise<void> {
  report.log(`  waiting for ${RUNS} runs ...`);
  const terms = Array.from({ length: RUNS }, (_, place) => heardFrom + place);
  const isLast = ({ type, detail }: Heard) => type === 'Leader Resigned' && detail.term === terms.at(-1);
  await hearing.until(`of run ${RUNS} done`, isLast, LIMIT_MS);
  await sleep(LEAST_PERIOD_MS / 2); // long enough to see another run, if the last one's end had triggered it
  const heard = hearing.heard.filter(({ detail }) => detail.term >= heardFrom);
  const begun = termsOf(heard, 'Leader Elected');
  const done = termsOf(heard, 'Leader Resigned');
  report.equal('one run a tick: the terms that began', [...begun.keys()], terms);
  const [first = 0, ...later] = [...begun.values()].map((detail) => Number(detail.at));
  report.time(
    'scheduled mode: the first run, from the end of the deploy',
    first - performance.timeOrigin - at,
    TICK_LIMIT_MS,
  );
  const periods = later.map((begin, place) => begin - [first, ...later][place]!);
  report.check(
    `the next one begins with the next tick: after ${periods.join(' and ')} ms`,
    periods.every((ms) => Math.abs(ms - PERIOD_MS) < SLACK_MS),
  );
  const candidate = begun.get(heardFrom)?.holder;
  report.equal(
    `each is a term of its own, which ${candidate} resigns in its own favour`,
    [...done.values()].map(({ term, previous, successor }) => [term, previous, successor]),
    terms.map((term) => [term, candidate, candidate]),
  );
  for (const [term, { at: end }] of done) {
    const begin = Number(begun.get(term)?.at);
    report.time(`scheduled mode: term ${term}, from the election to the release`, Number(end) - begin, DUTY_LIMIT_MS);
  }
  report.check(`one of ${stack.candidates.size} candidates did every run`, stack.candidates.size > 1);
}

/** The events of one type, deduplicated and sorted by term. */
function termsOf(heard: readonly Heard[], type: string): Map<number, Heard['detail']> {
  const details = heard.filter((event) => event.type === type).map(({ detail }) => detail);
  return new Map(details.sort((a, b) => a.term - b.term).map((detail) => [detail.term, detail]));
}
