/**
 * Measures the cost of redrawing the timeline in Chromium: `npx tsx test/integration/console/drawing.ts`. It uses
 * twelve candidates and five minutes of history, and runs each time range for five seconds. A drawing is timed until
 * layout has finished.
 */
import '../../support/no-aws.js';
import { startConsole } from '../../../lib/console/console.js';
import { findChromium, NO_CHROMIUM, openBrowser } from './browser.js';
import { sampleSource } from './sample-source.js';

const SPANS = { '30 s': '30000', '1 min': '60000', '5 min': '300000' };

interface Cost {
  readonly times: readonly number[];
  readonly forMs: number;
  readonly elements: number;
}

/** Runs in the page. */
const MEASURE = `new Promise((resolve) => {
  const { plot } = Plot;
  const host = document.getElementById('lanes');
  const times = [];
  let begun = 0;
  Plot.plot = (options) => { begun = performance.now(); return plot(options); };
  host.replaceChildren = (chart) => {
    Element.prototype.replaceChildren.call(host, chart);
    chart.getBoundingClientRect();
    times.push(performance.now() - begun);
  };
  const from = performance.now();
  const onFrame = (at) => {
    if (at - from < 5000) return requestAnimationFrame(onFrame);
    Plot.plot = plot;
    delete host.replaceChildren;
    resolve({ times, forMs: at - from, elements: host.querySelectorAll('*').length });
  };
  requestAnimationFrame(onFrame);
})`;

const program = findChromium();
if (program === undefined) throw new Error(`This ${NO_CHROMIUM}`);
const shown = await startConsole({ source: sampleSource(), port: 0 });
const browser = await openBrowser(program);
try {
  const page = await browser.newPage({ viewport: { width: 1280, height: 1000 } });
  await page.goto(shown.url);
  await page.waitForSelector('#lanes svg');
  for (const [name, value] of Object.entries(SPANS)) {
    await page.selectOption('#span', value);
    const { times, forMs, elements } = (await page.evaluate(MEASURE)) as Cost;
    const sorted = [...times].sort((a, b) => a - b);
    const at = (part: number) => sorted[Math.floor(part * (sorted.length - 1))]?.toFixed(1);
    const often = (times.length / (forMs / 1000)).toFixed(1);
    console.log(
      `${name}: ${elements} elements, ${often} drawings per second, ${at(0.5)} ms (median), ${at(0.9)} ms (p90)`,
    );
  }
} finally {
  await browser.close();
  await shown.close();
}
