/**
 * 5: duty. Each tick somebody leads, works, and is done; the office is kept for the same candidate. A duty may take a few
 * milliseconds, which no look at the table is sure to meet: all is read from the events on the bus.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Heard } from '../bus.js';
import type { Deployed, World } from '../world.js';

const DUTIES = 3;
/** Three ticks. A machine so busy that the requests of a whole tick time out may need more of them. */
const LIMIT_MS = 10 * 60_000;
/** A duty that was begun by the end of the last one, and not by the tick, would follow within seconds. */
const LEAST_PERIOD_MS = 30_000;
const TICK_LIMIT_MS = 90_000;
const PERIOD_MS = 60_000;
/** How far a tick may be from its minute. */
const SLACK_MS = 10_000;
const DUTY_LIMIT_MS = 20_000;

export async function duty({ report }: World, { hearing, stack, at, heardFrom }: Deployed): Promise<void> {
  report.say(`  ${DUTIES} duties are awaited ...`);
  const terms = Array.from({ length: DUTIES }, (_, place) => heardFrom + place);
  const isLast = ({ type, detail }: Heard) => type === 'Leader Resigned' && detail.term === terms.at(-1);
  await hearing.until(`of duty ${DUTIES} done`, isLast, LIMIT_MS);
  await sleep(LEAST_PERIOD_MS / 2); // in which another one would be heard of, if its end had woken somebody
  const heard = hearing.heard.filter(({ detail }) => detail.term >= heardFrom);
  const begun = termsOf(heard, 'Leader Elected');
  const done = termsOf(heard, 'Leader Resigned');
  report.equal('one duty a tick: the terms that began', [...begun.keys()], terms);
  const [first = 0, ...later] = [...begun.values()].map((detail) => Number(detail.at));
  report.time('duty: the first one, from the end of the deploy', first - performance.timeOrigin - at, TICK_LIMIT_MS);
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
    report.time(`duty: term ${term}, from the election to the vacancy`, Number(end) - begin, DUTY_LIMIT_MS);
  }
  report.check(`of ${stack.candidates.size} candidates that stand, one did all`, stack.candidates.size > 1);
}

/** The details of the events of a type by term, in the order of the terms: the bus may deliver twice, and in any order. */
function termsOf(heard: readonly Heard[], type: string): Map<number, Heard['detail']> {
  const details = heard.filter((event) => event.type === type).map(({ detail }) => detail);
  return new Map(details.sort((a, b) => a.term - b.term).map((detail) => [detail.term, detail]));
}
