/** Draws the failover times as `docs/img/bench.svg`. It has its own background, so it works on light and dark pages. */
import type { Failovers, PerSystem } from './results.js';
import type { Setting } from './setup.js';
import { type Spread, spread } from './statistics.js';
import { SYSTEMS, TITLES } from './systems/system.js';
import { ms } from './table.js';
import { HEARTBEAT_MS, LEASE_MS } from './team.js';

const WIDTH = 1000;
const MARGIN = 24;
const ROW = 34;
const TOP = 112;
const BOTTOM = TOP + SYSTEMS.length * ROW;
const HEIGHT = BOTTOM + 82;
/** Each panel has a column of medians, and the bars to its right. */
const FIGURES_WIDTH = 52;
const BARS_WIDTH = 160;
const OURS = '#1b7f4b';
const THEIRS = '#8a93a6';
const CAVEATS =
  "The guardian helps only if the leader's machine survives the crash. The two loops only imitate those clients' timings.";

interface Panel {
  readonly x: number;
  readonly title: string;
  readonly times: (found: Failovers) => readonly number[];
}

const PANELS: readonly Panel[] = [
  { x: 296, title: 'Crash (SIGKILL)', times: ({ crashes }) => crashes.map((crash) => crash.gapMs) },
  { x: 530, title: 'Shutdown (SIGTERM)', times: ({ shutdowns }) => shutdowns },
  { x: 764, title: 'Resignation', times: ({ resignations }) => resignations },
];

const STYLE = `
    .heading { font-size: 15px; font-weight: 600; fill: #14213d }
    .label { font-size: 13.5px; fill: #14213d }
    .ours { font-size: 13.5px; font-weight: 600; fill: ${OURS} }
    .note { font-size: 12px; fill: #5b6478 }
    .end { text-anchor: end }
    .middle { text-anchor: middle }`;

export function picture(found: PerSystem<Failovers>, { machine }: Setting): string {
  const longestMs = Math.max(...Object.values(found).flatMap((one) => PANELS.flatMap(({ times }) => times(one))));
  // All panels have the same scale, which ends at an even number of seconds.
  const scaleMs = Math.ceil(longestMs / 2_000) * 2_000;
  const timings = `Lease ${LEASE_MS / 1000} s, heartbeat ${HEARTBEAT_MS / 1000} s.`;
  const lines = [
    text(MARGIN, 36, 'heading', "Milliseconds from the end of one leader's work to the start of the next one's"),
    text(MARGIN, 57, 'note', `${timings} The figure and the bar are the median, and the line ends at the maximum.`),
    ...PANELS.flatMap(({ x, title }) => [text(x, TOP - 16, 'heading', title), axis(x + FIGURES_WIDTH, scaleMs)]),
    ...SYSTEMS.filter((system) => system in found).flatMap((system, row) => {
      const y = TOP + (row + 0.5) * ROW;
      const isOurs = system.startsWith('tenure');
      return [
        text(MARGIN, y + 5, isOurs ? 'ours' : 'label', TITLES[system].replaceAll('`', '')),
        ...PANELS.map(({ x, times }) => bar(x + FIGURES_WIDTH, y, spread(times(found[system]!))!, scaleMs, isOurs)),
      ];
    }),
    text(MARGIN, BOTTOM + 46, 'note', CAVEATS),
    text(MARGIN, BOTTOM + 64, 'note', `Measured with DynamoDB Local and single servers, on ${machine}.`),
  ];
  return `<svg xmlns="http://www.w3.org/2000/svg" viewBox="0 0 ${WIDTH} ${HEIGHT}" width="${WIDTH}" height="${HEIGHT}" role="img" aria-labelledby="t d" font-family="system-ui, -apple-system, 'Segoe UI', Roboto, 'DejaVu Sans', sans-serif">
  <title id="t">Failover times, measured side by side</title>
  <desc id="d">For each system, the time to the next leader after a crash, a shutdown and a resignation. The figures are in the manual's tables of benchmarks.</desc>
  <style>${STYLE}
  </style>
  <rect width="${WIDTH}" height="${HEIGHT}" rx="10" fill="#f7f8fb"/>
  ${lines.join('\n  ')}
</svg>
`;
}

function bar(x: number, y: number, { p50, max }: Spread, scaleMs: number, isOurs: boolean): string {
  const width = (value: number) => Math.max(1, (BARS_WIDTH * value) / scaleMs).toFixed(1);
  const colour = isOurs ? OURS : THEIRS;
  return (
    text(x - 8, y + 5, `${isOurs ? 'ours' : 'label'} end`, ms(p50)) +
    `<rect x="${x}" y="${y - 1}" width="${width(max)}" height="2" fill="${colour}"/>` +
    `<rect x="${x}" y="${y - 7}" width="${width(p50)}" height="14" fill="${colour}"/>`
  );
}

function axis(x: number, scaleMs: number): string {
  const mark = (share: number) => {
    const at = x + BARS_WIDTH * share;
    const line = `<line x1="${at}" y1="${TOP}" x2="${at}" y2="${BOTTOM}" stroke="#d5d9e4"/>`;
    return line + text(at, BOTTOM + 16, 'note middle', ms(scaleMs * share));
  };
  return [0, 0.5, 1].map(mark).join('');
}

function text(x: number, y: number, style: string, content: string): string {
  const safe = content.replaceAll('&', '&amp;').replaceAll('<', '&lt;');
  return `<text x="${x}" y="${y}" class="${style}">${safe}</text>`;
}
