/** What the page says in each state, from planted events: a dead leader with lease left, no election, one that is not there. */
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import { startConsole } from '../../../lib/console/console.js';
import type { ConsoleEvent, EmitEvent } from '../../../lib/console/console-events.js';
import type { ConsoleSource } from '../../../lib/console/console-source.js';
import { until } from '../../support/until.js';
import { complaints } from './axe.js';
import { findChromium } from './browser.js';
import { drawnToFit, log, Pages, row } from './pages.js';

const chromium = findChromium();
const election = 'billing';
/** No test waits for its end. */
const leaseMs = 600_000;

const candidate = (id: string, status: string): ConsoleEvent => {
  return { is: 'candidate', election, at: Date.now(), id, status, isCutOff: false, pid: 4_711 };
};
const ledBy = (holder: string, term: number): ConsoleEvent => {
  const text = `${holder} leads term ${term}`;
  return { is: 'term', election, at: Date.now(), term, holder, leaseMs, text };
};

let pages: Pages;
const undo: (() => Promise<void>)[] = [];

/** A console of which the test itself is the source. */
async function planted(...events: ConsoleEvent[]) {
  let emit: EmitEvent = () => {};
  const source: ConsoleSource = {
    title: 'planted',
    toBegin: 'tenure run billing -- sleep 600',
    actions: ['challenge', 'transfer', 'revoke', 'kill', 'pause', 'resume', 'end', 'add'],
    start(given) {
      emit = given;
      for (const event of events) emit(event);
    },
    async act(action) {
      if (action.action === 'kill') emit(candidate(action.id, 'dead'));
      return 'as you said';
    },
    close: async () => {},
  };
  const shown = await startConsole({ source, port: 0 });
  undo.push(() => shown.close());
  return { url: shown.url, emit: (event: ConsoleEvent) => emit(event) };
}

const THREE = [candidate('ada', 'leading'), candidate('ben', 'standby'), candidate('cleo', 'standby')];

describe.skipIf(chromium === undefined)('the page says only what is known', () => {
  beforeAll(async () => {
    pages = await Pages.start(chromium!);
  });

  afterEach(async () => {
    await pages.clear();
    for (const step of undo.splice(0)) await step();
  });

  afterAll(() => pages?.close());

  test('a dead leader has what is left of its lease: nobody led only after that', async () => {
    const { url, emit } = await planted(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    const headline = () => page.textContent('#headline');
    await until('the leader', async () => (await headline()) === 'ada leads term 1');
    emit(candidate('ada', 'dead'));
    await until('its end', async () => /^ada is dead; its lease ends in 9 min \d+ s$/.test((await headline()) ?? ''));
    emit({ is: 'expired', election, at: Date.now(), term: 1, holder: 'ada', text: 'the lease of ada has run out' });
    await until('the end of its lease', async () => (await headline()) === 'Nobody leads');
    expect(await page.textContent('#why')).toContain('The lease of ada, leader of term 1, has run out');
    expect(await complaints(page)).toEqual([]);
  });

  test('no election: what to type', async () => {
    const page = await pages.open((await planted()).url);
    await until('the words', async () => (await page.textContent('#headline')) === 'There is no election yet');
    expect(await page.textContent('#to-type')).toBe('tenure run billing -- sleep 600');
    expect(await complaints(page)).toEqual([]);
  });

  test('an election in the address that is not there: it says so, and offers the others', async () => {
    const { url } = await planted(...THREE, ledBy('ada', 1));
    const page = await pages.open(`${url}&election=payroll`);
    await until(
      'the words',
      async () => (await page.textContent('#headline')) === 'There is no election "payroll" here',
    );
    expect(await page.isDisabled('#challenge')).toBe(true);
    await page.click('#elections [data-election="billing"]');
    await until('the other one', async () => (await page.textContent('#headline')) === 'ada leads term 1');
  });

  test('a table that does not answer: nothing is said of now, in words for people', async () => {
    const { url, emit } = await planted(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    const at = Date.now();
    emit({ is: 'trouble', election, at, heardAt: at, message: 'the table does not answer', text: 'no answer' });
    const known = /^Not known\. When last heard, \d\d:\d\d:\d\d, ada led term 1$/;
    await until('the words', async () => known.test((await page.textContent('#headline')) ?? ''));
    expect(await page.textContent('#why')).toBe('The console runs, but the table does not answer.');
    expect(await page.textContent('#left')).toBe('unknown');
    expect(await page.locator('button[data-action]:enabled').count()).toBe(0);
    expect(await complaints(page)).toEqual([]);
    emit({ is: 'trouble', election, at, text: 'the table answers again' });
    await until('the leader again', async () => (await page.textContent('#headline')) === 'ada leads term 1');
    expect((await log(page))[0]).toContain('the table answers again');
  });

  test('after a key was pressed the focus stays where it was, and so does all that is on the page', async () => {
    const { url, emit } = await planted(...THREE, ledBy('ada', 1));
    const page = await pages.open(url);
    await page.waitForSelector('#challenge:enabled');
    await drawnToFit(page, '#lanes');
    const focused = () => page.evaluate('document.activeElement.id || document.activeElement.dataset.id');
    const places = () =>
      page.evaluate(
        "[...document.querySelectorAll('h2, .card, #candidates button')].map((n) => n.getBoundingClientRect().top)",
      );
    const before = await places();
    await page.focus('#challenge');
    await page.keyboard.press('Enter');
    await until('the answer', async () => (await page.textContent('#said')) === 'Done: as you said.');
    emit({ is: 'vacancy', election, at: Date.now(), term: 1, previous: 'ada', reason: 'resigned', dead: false });
    await until('the vacancy', async () => (await page.textContent('#headline')) === 'Nobody leads');
    expect(await focused()).toBe('challenge');
    expect(await page.isDisabled('#challenge')).toBe(true);
    expect(await places()).toEqual(before);
    await page.focus(`${row('ben')} [data-action="kill"]`);
    await page.keyboard.press('Enter');
    await page.waitForSelector(`${row('ben')}[data-status="dead"]`);
    expect(await focused()).toBe('ben');
  });
});
