/** Computes the marks of the timeline, with times in ms relative to now. It does not use the DOM. */
import { leadershipOf, ledUntil, runsOutAt } from './state.js';

const MAX_LANES = 14;
/** Keeps even the shortest gap or term visible. */
const MIN_PX = 2;
/** Denser heartbeats are not drawn, because they would merge. */
const MIN_BEAT_GAP_PX = 3;
/** Keeps simultaneous rejections apart. */
const REFUSAL_PX = 11;

/** @param msPerPixel the scale of the chart */
export function laneMarks(known, now, spanMs, msPerPixel) {
  const lanes = lanesOf(known, now - spanMs);
  const from = -spanMs - 8 * msPerPixel;
  const isVisible = ({ to }) => to >= from;
  const { state, last } = leadershipOf(known, now);
  const leader = state === 'led' ? last.holder : undefined;
  const terms = known.terms.map((term, n) => barOf(term, known.terms[n + 1], now, msPerPixel)).filter(isVisible);
  const shown = new Set(lanes.map(({ id }) => id));
  return {
    lanes: [...shown],
    leader,
    terms: terms.filter(({ id }) => shown.has(id)),
    beats: terms.flatMap((term) => beatsOf(term, now, from, msPerPixel)).filter(({ id }) => shown.has(id)),
    gaps: gapsOf(known, now, msPerPixel).filter(isVisible),
    intervals: lanes.flatMap((lane) => intervalsOf(lane, now)).filter(isVisible),
    cuts: lanes.flatMap((lane) => cutsOf(lane, now)).filter(isVisible),
    ends: lanes
      .flatMap(({ id, intervals }) =>
        intervals.filter(({ status }) => isEnd(status)).map(({ at }) => ({ id, at: at - now, to: at - now })),
      )
      .filter(isVisible),
    challenges: known.challenges
      .filter(({ leader: id, at }) => shown.has(id) && at - now >= from)
      .map(({ leader: id, at }) => ({ id, at: at - now })),
    refusals: refusalsOf(known, now, from, msPerPixel).filter(({ id }) => shown.has(id)),
  };
}

/** The candidates in the visible time range, after any pinned ones. The current or last leader is always included. */
export function lanesOf({ candidates, terms, pinnedLanes = [] }, from) {
  const seen = [...candidates.values()].filter(({ id, intervals, isFormer }) => {
    const last = intervals.at(-1);
    const isPast = isFormer && id !== terms.at(-1)?.holder;
    const gone = isPast || (last !== undefined && isEnd(last.status) && last.at < from);
    const leads = terms.some((term) => term.holder === id && (term.endedAt ?? runsOutAt(term)) >= from);
    return leads || !gone;
  });
  // Former leaders give way first.
  const excess = new Set(seen.filter(({ isFormer }) => isFormer).slice(0, Math.max(0, seen.length - MAX_LANES)));
  return [...new Set([...pinnedLanes, ...seen.filter((one) => !excess.has(one)).slice(-MAX_LANES)])];
}

const isEnd = (status) => status === 'dead' || status === 'left';

/** The bar of a term. Leadership is certain until the last heartbeat, after which the lease runs down. */
function barOf(term, next, now, msPerPixel) {
  const runsOut = runsOutAt(term);
  const to = term.endedAt ?? Math.min(runsOut, next?.from ?? Number.POSITIVE_INFINITY);
  const sureTo = Math.min(term.beatAt, to);
  return {
    id: term.holder,
    term: term.term,
    beats: term.beats,
    from: (term.endedAt === undefined ? term.from : Math.min(term.from, sureTo - MIN_PX * msPerPixel)) - now,
    sureTo: sureTo - now,
    to: to - now,
    runsOut: runsOut - now,
  };
}

function beatsOf({ id, beats }, now, from, msPerPixel) {
  if (beats.length > 1 && beats.at(-1) - beats[0] < MIN_BEAT_GAP_PX * msPerPixel * beats.length) return [];
  return beats.filter((at) => at - now >= from).map((at) => ({ id, at: at - now }));
}

/** The intervals without a leader, from the end of a leader's work to the next term. */
function gapsOf({ terms, vacancy }, now, msPerPixel) {
  return terms.flatMap((term, n) => {
    const next = terms[n + 1];
    // The change, or terms in between, were not observed.
    if (term.isGapUnknown || (next && next.term !== term.term + 1)) return [];
    const to = next?.from ?? now;
    if (!next && term.endedAt === undefined && runsOutAt(term) > now) return [];
    const isOutdated = !next && vacancy?.term > term.term;
    const from = Math.min(isOutdated ? vacancy.at : ledUntil(term), to);
    if (to - from < 1) return [];
    return [{ from: Math.min(from, to - MIN_PX * msPerPixel) - now, to: to - now }];
  });
}

/**
 * The intervals in which a candidate was running or paused. One that is known only from the record counts as always
 * running, unless it is known only from the history.
 */
function intervalsOf({ id, intervals, isFormer }, now) {
  if (isFormer) return [];
  if (intervals.length === 0) return [{ id, from: Number.NEGATIVE_INFINITY, to: 0, paused: false }];
  return intervals
    .map(({ status, at }, n) => ({ id, status, from: at - now, to: (intervals[n + 1]?.at ?? now) - now }))
    .filter(({ status }) => !isEnd(status))
    .map(({ status, ...interval }) => ({ ...interval, paused: status === 'paused' }));
}

/** The intervals in which a candidate was partitioned. */
function cutsOf({ id, intervals }, now) {
  const cuts = [];
  for (const { isCutOff, at } of intervals) {
    const open = cuts.at(-1)?.isOver === false ? cuts.at(-1) : undefined;
    if (isCutOff && open === undefined) cuts.push({ id, from: at - now, to: 0, isOver: false });
    if (!isCutOff && open !== undefined) Object.assign(open, { to: at - now, isOver: true });
  }
  return cuts;
}

function refusalsOf({ refusals }, now, from, msPerPixel) {
  const lastOf = new Map();
  return refusals
    .filter(({ at }) => at - now >= from && at <= now)
    .map(({ id, at }) => {
      const place = Math.max(at - now, (lastOf.get(id) ?? Number.NEGATIVE_INFINITY) + REFUSAL_PX * msPerPixel);
      lastOf.set(id, place);
      return { id, at: Math.min(place, -5 * msPerPixel) };
    });
}
