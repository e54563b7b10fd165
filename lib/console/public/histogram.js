/** The histogram and statistics of the time without a leader, from a release or a lost leader's last heartbeat to the next term. */
import { element } from './format.js';
import { hatch, plot, svg, widthOf } from './plot.js';
import { ms, span } from './units.js';

const HEIGHT = 200;
const BINS = 24;
const KINDS = [
  { how: 'failover', name: 'expired or revoked', fill: 'var(--accent)' },
  { how: 'hand-over', name: 'released', fill: 'url(#released)' },
];

/** An election can be without a leader for hours. */
const duration = (time) => (time < 60_000 ? ms(time) : span(time));

export class Histogram {
  #host;
  #width;
  #drawn = {};

  constructor(host) {
    this.#host = host;
    this.#width = widthOf(host);
  }

  draw(known) {
    const { transitions, terms } = known;
    const width = this.#width();
    const drawn = { known, first: transitions[0], last: transitions.at(-1), width };
    if (Object.keys(drawn).every((key) => drawn[key] === this.#drawn[key])) return;
    this.#drawn = drawn;
    if (transitions.length === 0) {
      this.#host.replaceChildren(element('p', { className: 'empty', textContent: 'No leader change observed yet.' }));
      return;
    }
    if (width === 0) return;
    const label = `${transitions.length} changes of leader; the figures are in the table below.`;
    const picture = element('div', { role: 'img', ariaLabel: label });
    picture.append(draw(transitions, terms.at(-1)?.leaseMs ?? 0, width));
    this.#host.replaceChildren(picture, figures(transitions));
  }
}

function draw(transitions, leaseMs, width) {
  const { Plot, d3 } = window;
  const [, max] = d3.nice(0, Math.max(leaseMs * 1.2, ...transitions.map(({ leaderlessMs }) => leaderlessMs)), 4);
  const thresholds = d3.range(0, max, max / BINS);
  const bars = {
    x: { value: 'leaderlessMs', thresholds, domain: [0, max] },
    fill: 'how',
    order: KINDS.map(({ how }) => how),
    stroke: 'var(--accent)',
    strokeWidth: 1.5,
    inset: 1.5,
    r: 2,
  };
  const isMarked = leaseMs > 0 && leaseMs < max;
  const name = {
    x: (at) => at,
    text: (at) => `the lease, ${ms(at)}`,
    frameAnchor: 'top',
    lineAnchor: 'bottom',
    dy: -7,
    fontWeight: 600,
  };
  return plot({
    width,
    height: HEIGHT,
    marginLeft: 26,
    marginRight: 30,
    marginTop: 24,
    x: { domain: [0, max], axis: null },
    y: { nice: true, axis: null },
    color: { domain: KINDS.map(({ how }) => how), range: KINDS.map(({ fill }) => fill) },
    marks: [
      () => svg('defs', {}, hatch('released', 'var(--accent)', 'var(--card)', 5)),
      Plot.gridY({ stroke: 'var(--line)', strokeOpacity: 1, ticks: 3, filter: Number.isInteger }),
      Plot.axisY({
        ticks: 3,
        filter: Number.isInteger,
        tickFormat: 'd',
        tickSize: 0,
        fill: 'var(--soft)',
        label: null,
      }),
      Plot.axisX({
        ticks: width < 420 ? 3 : 5,
        tickSize: 4,
        tickFormat: duration,
        fill: 'var(--soft)',
        stroke: 'var(--soft)',
        label: null,
      }),
      Plot.rectY(transitions, Plot.binX({ y: 'count' }, bars)),
      Plot.ruleY([0], { stroke: 'var(--soft)' }),
      ...(isMarked
        ? [
            Plot.ruleX([leaseMs], { stroke: 'var(--gap)', strokeWidth: 1.5, strokeDasharray: '4 3', insetTop: -2 }),
            Plot.text([leaseMs], { ...name, fill: 'var(--gap)' }),
          ]
        : []),
    ],
  });
}

function figures(transitions) {
  const head = ['', 'count', 'median', 'p90', 'longest'].map((textContent) =>
    element('th', { textContent, scope: 'col' }),
  );
  const rows = KINDS.map(({ how, name }) => {
    const own = transitions.filter((one) => one.how === how).map(({ leaderlessMs }) => leaderlessMs);
    const at = (part) => (own.length === 0 ? '–' : duration(window.d3.quantile(own, part)));
    const cells = [`${own.length}`, at(0.5), at(0.9), at(1)];
    const title = element('th', { scope: 'row' }, element('i'), name);
    return element('tr', { className: how }, title, ...cells.map((textContent) => element('td', { textContent })));
  });
  const table = element('table', { className: 'figures' });
  table.append(element('thead', {}, element('tr', {}, ...head)), element('tbody', {}, ...rows));
  return table;
}
