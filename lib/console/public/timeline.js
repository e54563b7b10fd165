/**
 * The timeline, with one lane per candidate. The remaining lease extends to the right of the present. It is redrawn
 * after each event, and whenever time has moved it by a pixel.
 */

import { escapeInvisible } from '../../base/plain-text.js';
import { laneMarks, lanesOf } from './lane-marks.js';
import { hatch, plot, svg, widthOf } from './plot.js';

const LANE = 44;
const BAR = 26;
/** The space between two bars, as a fraction of a lane. */
const GAP = 1 - BAR / LANE;
const HEAD = 8;
const AXIS = 26;
const HOUR_MS = 3_600_000;
const STEPS_MS = [
  ...[1, 2, 5, 10, 15, 30].map((seconds) => seconds * 1_000),
  ...[1, 2, 5, 10, 30].map((minutes) => minutes * 60_000),
  ...[1, 2, 4, 8].map((hours) => hours * HOUR_MS),
];
const NARROW = 520;

export class Timeline {
  #host;
  #width;
  /** The inputs of the last drawing. */
  #drawn = {};

  constructor(host) {
    this.#host = host;
    this.#width = widthOf(host);
  }

  draw(known, now, spanMs) {
    const width = this.#width();
    if (width === 0) return;
    const was = this.#drawn;
    const isSame = was.known === known && was.changed === known.changed && was.width === width && was.spanMs === spanMs;
    if (isSame && Math.abs(now - was.now) < was.msPerPixel) return;
    // Default ids are long, and differ only at the end.
    const nameChars = Math.max(0, ...lanesOf(known, now - spanMs).map(({ id }) => escapeInvisible(id).length));
    const left = Math.round(Math.min(width < NARROW ? 62 : Math.max(104, 34 + 8 * nameChars), width * 0.25));
    const leaseMs = known.terms.at(-1)?.leaseMs ?? 0;
    // Leave room on the right for a whole lease, up to a quarter of the chart.
    const aheadMs = Math.min(leaseMs * 1.08, spanMs / 3);
    const msPerPixel = (spanMs + aheadMs) / (width - left);
    this.#drawn = { known, changed: known.changed, width, spanMs, now, msPerPixel };
    const shown = laneMarks(known, now, spanMs, msPerPixel);
    const height = HEAD + Math.max(1, shown.lanes.length) * LANE + AXIS;
    const marks = [...background(shown, width, spanMs, msPerPixel, aheadMs), ...foreground(shown, spanMs, msPerPixel)];
    this.#host.replaceChildren(
      plot({
        width,
        height,
        marginLeft: left,
        marginRight: 0,
        marginTop: HEAD,
        marginBottom: AXIS,
        x: { domain: [-spanMs, aheadMs], axis: null },
        // Lanes have a fixed height, to line up with the rows of buttons.
        y: { domain: shown.lanes, axis: null, paddingInner: GAP, paddingOuter: GAP / 2, round: false },
        marks: [...marks, ...names(shown, left)],
      }),
    );
  }
}

/** The background: the axis, and the intervals without a leader. */
function background({ gaps }, width, spanMs, msPerPixel, aheadMs) {
  const { Plot } = window;
  const minTickPx = width < NARROW ? 62 : 84;
  const step = STEPS_MS.find((one) => one >= minTickPx * msPerPixel) ?? spanMs;
  const ticks = Array.from({ length: Math.floor(spanMs / step) + 1 }, (_, n) => -n * step);
  const isRoomy = (at) => at === 0 || (at + spanMs) / msPerPixel > 24;
  const soft = { fill: 'var(--soft)', frameAnchor: 'bottom', dy: 18 };
  return [
    () => svg('defs', {}, hatch('nobody', 'var(--gap)', 'var(--gap-soft)')),
    Plot.ruleX(ticks, { stroke: 'var(--line)' }),
    Plot.text(ticks.filter(isRoomy), { x: (at) => at, text: ago, ...soft }),
    ...(aheadMs / msPerPixel > 70 ? [Plot.text(['lease left'], { ...soft, frameAnchor: 'bottom-right' })] : []),
    Plot.rect(gaps, { x1: 'from', x2: 'to', fill: 'url(#nobody)', stroke: 'var(--gap)', clip: true }),
  ];
}

function ago(at) {
  if (at === 0) return 'now';
  if (at <= -HOUR_MS) return `${at / HOUR_MS} h`;
  return at <= -60_000 ? `${at / 60_000} min` : `${at / 1_000} s`;
}

/** The foreground marks, from the bottom layer to the top. */
function foreground({ terms, beats, intervals, cuts, ends, challenges, refusals, lanes }, spanMs, msPerPixel) {
  const { Plot } = window;
  const lane = { y: 'id', clip: true };
  const from = ({ from: at }) => Math.max(at, -spanMs - 8 * msPerPixel);
  const running = terms.filter(({ sureTo, to }) => to > sureTo);
  const bar = { ...lane, insetTop: 0, x1: from, x2: 'to' };
  const outline = { ...lane, fill: 'none', stroke: 'var(--accent)', inset: 0.5 };
  const cutThread = { ...lane, dy: BAR / 2 + 5, stroke: 'var(--ink)' };
  const cutEnds = cuts.flatMap(({ id, from: at, to, isOver }) => [{ id, at }, ...(isOver ? [{ id, at: to }] : [])]);
  return [
    (_, scales) => svg('defs', {}, ...running.map((term) => fading(term, scales.x))),
    Plot.ruleY(
      intervals.filter(({ paused }) => !paused),
      { ...lane, x1: from, x2: 'to', stroke: 'var(--line)', strokeWidth: 2 },
    ),
    Plot.ruleY(
      intervals.filter(({ paused }) => paused),
      { ...lane, x1: from, x2: 'to', stroke: 'var(--soft)', strokeWidth: 3, strokeDasharray: '3 4' },
    ),
    // Hides the candidate's line under a fading bar.
    Plot.barX(terms, { ...bar, fill: 'var(--card)', r: 5 }),
    Plot.barX(terms, { ...bar, x2: 'sureTo', fill: 'var(--accent)', rx1: 5 }),
    Plot.barX(running, { ...bar, x1: 'sureTo', fill: { value: ({ term }) => `url(#fading-${term})`, scale: null } }),
    Plot.tickX(beats, { ...lane, x: 'at', stroke: 'var(--beat)', strokeWidth: 1.5, insetTop: BAR - 8 }),
    Plot.barX(running, {
      ...outline,
      x1: 'sureTo',
      x2: ({ to }) => Math.min(to, 0),
      filter: ({ sureTo }) => sureTo < 0,
    }),
    Plot.barX(running, {
      ...outline,
      x1: ({ sureTo }) => Math.max(sureTo, 0),
      x2: 'to',
      filter: ({ to }) => to > 0,
      strokeDasharray: '3 3',
    }),
    Plot.text(terms, {
      ...lane,
      x: ({ from: at }) => Math.max(at, -spanMs),
      text: (term) => labelOf(term, (Math.min(term.sureTo, 0) - Math.max(term.from, -spanMs)) / msPerPixel),
      dx: 7,
      dy: -4,
      textAnchor: 'start',
      fill: 'var(--on-accent)',
      fontWeight: 600,
    }),
    ...[
      ['var(--card)', 6],
      ['var(--ink)', 3],
    ].map(([stroke, strokeWidth]) => Plot.tickX(ends, { ...lane, x: 'at', stroke, strokeWidth, inset: -4 })),
    Plot.ruleY(cuts, { ...cutThread, x1: from, x2: 'to', strokeWidth: 1.5, strokeDasharray: '7 4' }),
    Plot.dot(cutEnds, { ...cutThread, x: 'at', symbol: SLASHES, r: 5, strokeWidth: 1.75, fill: 'var(--card)' }),
    Plot.dot(challenges, {
      ...lane,
      x: 'at',
      symbol: 'triangle',
      r: 5,
      dy: -BAR / 2 - 1,
      fill: 'var(--gap)',
      stroke: 'var(--card)',
      strokeWidth: 1,
    }),
    ...[
      ['var(--card)', 6],
      ['var(--bad)', 2.5],
    ].map(([stroke, strokeWidth]) =>
      Plot.dot(refusals, { ...lane, x: 'at', symbol: 'times', r: 5.5, stroke, strokeWidth }),
    ),
    ...(lanes.length === 0 ? [] : [Plot.ruleX([0], { stroke: 'var(--ink)', strokeWidth: 1.5, insetTop: -4 })]),
  ];
}

/** The symbol of a partition: two slashes across the line. */
const SLASHES = {
  draw(pen, size) {
    const half = Math.sqrt(size / Math.PI);
    for (const shift of [-2, 2]) {
      pen.moveTo(shift - half / 2, half);
      pen.lineTo(shift + half / 2, -half);
    }
  },
};

/** The gradient from the last heartbeat to the lease's expiry, even if the term ended sooner. */
function fading({ term, sureTo, runsOut }, x) {
  const x1 = x(sureTo);
  const x2 = x(runsOut);
  return svg(
    'linearGradient',
    { id: `fading-${term}`, gradientUnits: 'userSpaceOnUse', x1, x2: Math.max(x1 + 1, x2), y1: 0, y2: 0 },
    svg('stop', { 'stop-color': 'var(--accent)' }),
    svg('stop', { offset: 1, 'stop-color': 'var(--accent-soft)' }),
  );
}

/** The longest label that fits on the bar. */
function labelOf({ term }, width) {
  const fits = (text) => text.length * 7 + 10 <= width;
  return [`term ${term}`, `${term}`].find(fits) ?? '';
}

function names({ lanes, leader }, left) {
  const { Plot } = window;
  const text = {
    y: (id) => id,
    frameAnchor: 'left',
    dx: -left,
    textAnchor: 'start',
    lineWidth: (left - 10) / 12,
    textOverflow: 'ellipsis-middle',
  };
  return [
    Plot.text(
      lanes.filter((id) => id !== leader),
      { ...text, text: (id) => escapeInvisible(id), fill: 'var(--soft)' },
    ),
    Plot.text(
      lanes.filter((id) => id === leader),
      { ...text, text: (id) => `★ ${escapeInvisible(id)}`, fill: 'var(--ink)', fontWeight: 600 },
    ),
  ];
}
