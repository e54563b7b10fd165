/** The election page in a real browser, with real candidate processes. */
import type { Page } from 'playwright-core';
import { afterAll, afterEach, beforeAll, describe, expect, test } from 'vitest';
import type { Console } from '../../../lib/console/console.js';
import { openTcpProxy } from '../../../lib/local/process/tcp-proxy.js';
import { until } from '../../support/until.js';
import { findChromium, NO_CHROMIUM } from './browser.js';
import { agree, leader, log, Pages, pressEnter, row, shapes } from './pages.js';
import { startTestGroup, type TestGroup } from './test-group.js';

const chromium = findChromium();
if (chromium === undefined) console.log(`[console] the page is not tested: it ${NO_CHROMIUM}`);

/** Candidates, their console and its pages. */
class Stage {
  local!: TestGroup;
  shown!: Console;
  pages!: Pages;

  /** Registers hooks in the enclosing suite. */
  constructor(
    readonly candidates: number,
    leaseMs = 8_000,
  ) {
    beforeAll(async () => {
      // On an engine of its own: after a read that takes a second, the page shows an outage and disables its buttons.
      this.local = await startTestGroup({ candidates, leaseMs });
      this.shown = await this.local.open();
      this.pages = await Pages.start(chromium!);
    });
    afterEach(() => this.pages.clear());
    afterAll(async () => {
      await this.pages?.close();
      await this.shown?.close();
      await this.local?.close();
    });
  }

  /**
   * Opens a page and waits until it has caught up. While it replays the history, it may show an earlier test's leader.
   */
  async open(): Promise<Page> {
    const page = await this.pages.open(this.shown.url);
    await this.active(page);
    return page;
  }

  /** Waits for standbys, so that a failover is possible. */
  async standbys(enough: number): Promise<void> {
    const { group } = this.local;
    await until('standbys', () => group.alive.filter(({ status }) => status === 'standby').length >= enough);
  }

  /** Waits until the displayed leader has started its work. On a busy machine, the leader may change before that. */
  active(page: Page): Promise<{ id: string; term: number }> {
    return until('an active leader', async () => {
      const shownNow = await leader(page);
      return this.local.group.leader?.lastWriteTerm === shownNow.term ? shownNow : undefined;
    });
  }

  /** Replaces an exited candidate by pressing the Add button. */
  async addOne(page: Page): Promise<void> {
    await pressEnter(page, '#add');
    await until('a candidate more', () => this.local.group.alive.length === this.candidates);
  }
}

/** Waits until the page gives this reason for the state of the election. */
const explains = (page: Page, reason: string) =>
  until(`"${reason}" on the page`, async () => (await page.textContent('#why'))?.includes(reason));

// Suites run concurrently, to wait for their leases in parallel. The tests within a suite run in order.
const CONCURRENT = { concurrent: true };
const IN_ORDER = { concurrent: false };

describe.skipIf(chromium === undefined)('the page', CONCURRENT, () => {
  const stage = new Stage(3);

  test(
    'shows the leader in the headline and the timeline, with the reason, the remaining lease and the successors',
    IN_ORDER,
    async () => {
      const page = await stage.open();
      const { id, term } = await leader(page);
      expect(stage.local.group.all.map((member) => member.id)).toContain(id);
      await stage.standbys(2);
      await until('the standbys as next', async () => {
        const next = (await page.textContent('#next')) ?? '';
        return stage.local.group.alive.filter((one) => one.id !== id).every((one) => next.includes(one.id));
      });
      await until('a lease that runs', async () => Number.parseFloat((await page.textContent('#left')) ?? '') > 0);
      expect(await log(page)).toEqual(expect.arrayContaining([expect.stringContaining(`${id} leads term ${term}`)]));
      expect(await page.getAttribute('#lanes', 'aria-label')).toContain(`term ${term} of ${id}`);
      await until('a bar for the term', async () => (await shapes(page, 'path, rect', 'accent')) > 0);
      expect(await page.locator('#lanes text').allTextContents()).toContain(`★ ${(await leader(page)).id}`);
      // The token is removed from the URL.
      expect(page.url()).not.toContain('token');
    },
  );

  test('Stop makes the leader release its lease and exit', IN_ORDER, async () => {
    const page = await stage.open();
    const { id, term } = await leader(page);
    await stage.standbys(1);
    await pressEnter(page, `${row(id)} [data-action="end"]`);
    await until('its end to be shown', async () => (await page.textContent('#ended'))?.includes(`${id} (left)`));
    const after = await leader(page, term);
    expect(after.id).not.toBe(id);
    await explains(page, `${id} released the lease`);
    await until(
      'the hand-over in the figures',
      async () => Number(await page.textContent('.figures .hand-over td')) >= 1,
    );
    await until('the log', async () => (await log(page)).some((text) => text.includes(`${id} has shut down`)));
    await stage.addOne(page);
  });

  test('Challenge ends the term', IN_ORDER, async () => {
    const page = await stage.open();
    const { term } = await leader(page);
    await stage.standbys(1);
    // Like an operator, press again if the leader has just changed.
    await until('a challenge that is accepted', async () => {
      await pressEnter(page, '#challenge');
      const [answer] = await Promise.all([page.waitForResponse('**/actions'), agree(page)]);
      return answer.ok();
    });
    await leader(page, term);
    await until('the challenge in the log', async () => (await page.locator('#log [data-is="challenge"]').count()) > 0);
  });

  test('Promote makes that standby the leader', IN_ORDER, async () => {
    const page = await stage.open();
    const { id, term } = await leader(page);
    await stage.standbys(1);
    const heir = stage.local.group.alive.find((member) => member.id !== id && member.status === 'standby')!;
    await pressEnter(page, `${row(heir.id)} [data-action="transfer"]`);
    await agree(page);
    expect((await leader(page, term)).id, (await log(page)).join('\n')).toBe(heir.id);
    expect(await page.locator(`${row(heir.id)} [data-action="transfer"]`).isHidden()).toBe(true);
    await explains(page, `${id} released the lease`);
  });

  test('reconnects after a restart of the console, without duplicate events', IN_ORDER, async () => {
    const page = await stage.open();
    const { id } = await leader(page);
    const { port } = stage.shown;
    await stage.shown.close();
    await page.waitForSelector('#link:not([data-state="live"])');
    expect(await page.textContent('#link')).toContain('retrying');
    await until('the lease to be unknown', async () => (await page.textContent('#left')) === 'unknown');
    expect(await page.isDisabled('#challenge')).toBe(true);
    stage.shown = await stage.local.open({ port });
    await page.waitForSelector('#link[data-state="live"]');
    const again = await leader(page);
    const entries = (await log(page)).filter((text) => text.includes(`${again.id} leads term ${again.term}`));
    expect(entries).toHaveLength(1);
    expect(id).toBeTruthy();
    await until('buttons that work again', async () => !(await page.isDisabled('#challenge')));
  });

  test('resumes an interrupted stream, without duplicate events', IN_ORDER, async () => {
    const line = await openTcpProxy(stage.shown.viewUrl);
    try {
      const page = await stage.pages.open(`${line.endpoint}/${new URL(stage.shown.url).search}`);
      await stage.active(page);
      const before = await log(page);
      line.cut();
      await page.waitForSelector('#link:not([data-state="live"])');
      line.restore();
      await page.waitForSelector('#link[data-state="live"]');
      await until('heartbeats again', async () => Number.parseFloat((await page.textContent('#left')) ?? '') > 0);
      const after = await log(page);
      expect(after.slice(after.length - before.length)).toEqual(before);
      const terms = after.filter((text) => /leads term/.test(text));
      expect(new Set(terms).size).toBe(terms.length);
    } finally {
      line.close();
    }
  });

  test('disables the buttons at the read-only address', IN_ORDER, async () => {
    const page = await stage.pages.open(stage.shown.viewUrl);
    await leader(page);
    expect(await page.isVisible('#readonly')).toBe(true);
    expect(await page.locator('button[data-action]:enabled').count()).toBe(0);
  });

  test('reaches each button by keyboard with a visible focus, and can cancel a revoke', IN_ORDER, async () => {
    const page = await stage.open();
    const { id, term } = await leader(page);
    const reached = new Set<string>();
    const last = row(stage.local.group.alive.at(-1)!.id);
    const wanted = ['theme', 'challenge', 'revoke', 'span', 'add', 'log', `Kill ${stage.local.group.alive.at(-1)!.id}`];
    expect(await page.locator(last).count()).toBe(1);
    for (let presses = 0; presses < 40 && !wanted.every((one) => reached.has(one)); presses += 1) {
      await page.keyboard.press('Tab');
      const [name, outline] = (await page.evaluate(
        '[document.activeElement.id || document.activeElement.ariaLabel, getComputedStyle(document.activeElement).outlineStyle]',
      )) as [string | null, string];
      if (name !== null) reached.add(name);
      // After the last button, the focus moves to the browser's own controls.
      if (name !== null) expect(outline, `the focus on ${name}`).not.toBe('none');
    }
    expect([...reached]).toEqual(expect.arrayContaining(wanted));
    await pressEnter(page, '#revoke');
    await page.waitForSelector('#confirm[open]');
    const text = await page.textContent('#confirm');
    expect(text).toContain(`Revoke ${id}, leader of term ${term}?`);
    expect(text).toContain('Being unresponsive is not enough');
    expect(await page.evaluate('document.activeElement.value')).toBe('cancel');
    await page.keyboard.press('Escape');
    await page.waitForSelector('#confirm:not([open])', { state: 'attached' });
    expect((await leader(page)).term).toBe(term);
  });

  test('revoking a dead leader frees the lease immediately', IN_ORDER, async () => {
    const page = await stage.open();
    const { id, term } = await leader(page);
    await stage.standbys(1);
    // No standby may take over before the revocation, however slow the browser is.
    const standbys = stage.local.group.alive.filter((one) => one.id !== id);
    for (const one of standbys) await stage.local.group.pause(one);
    await pressEnter(page, `${row(id)} [data-action="kill"]`);
    await until('the leader to be dead', () => stage.local.group.alive.every((one) => one.id !== id));
    await pressEnter(page, '#revoke');
    await page.check('#dead');
    await page.click('#confirm-yes');
    await until('the release in the log', async () =>
      /revoked, with the leader confirmed dead/.test((await log(page)).join('\n')),
    );
    for (const one of standbys) stage.local.group.resume(one);
    await leader(page, term);
    await stage.addOne(page);
  });
});

describe.skipIf(chromium === undefined)('the page during a lease expiry', CONCURRENT, () => {
  const stage = new Stage(2);

  test('Kill leads to a failover, which is shown with its duration', IN_ORDER, async () => {
    const page = await stage.open();
    const before = await leader(page);
    await stage.standbys(1);
    await pressEnter(page, `${row(before.id)} [data-action="kill"]`);
    await until('its end to be shown', async () => (await page.textContent('#ended'))?.includes(`${before.id} (dead)`));
    const after = await leader(page, before.term);
    expect(after.id).not.toBe(before.id);
    await explains(page, `the lease of ${before.id} expired`);
    await until(
      'the failover in the figures',
      async () => Number(await page.textContent('.figures .failover td')) >= 1,
    );
    expect((await log(page)).join('\n')).toContain('SIGKILL');
    await stage.addOne(page);
  });

  test('shows that a paused leader is replaced, and that its late writes are rejected', IN_ORDER, async () => {
    const page = await stage.open();
    await stage.standbys(1);
    // The leader's work has started, so it can prepare writes before the pause.
    const { id, term } = await stage.active(page);
    await pressEnter(page, `${row(id)} [data-action="pause"]`);
    await page.waitForSelector(`${row(id)}[data-status="paused"]`);
    const after = await leader(page, term);
    // A write is late only after a later term has written.
    await until('a write of a later term', () => (stage.local.group.leader?.lastWriteTerm ?? 0) >= after.term);
    await pressEnter(page, `${row(id)} [data-action="resume"]`);
    await until('two rejected writes', async () => {
      if ((await page.locator('#log [data-is="refused"]').count()) >= 2) return true;
      throw new Error(`The log: ${(await log(page)).join(' | ')}`);
    });
    await page.waitForSelector(`${row(id)}:not([data-status="paused"])`);
  });
});

describe.skipIf(chromium === undefined)('the page during a partition', CONCURRENT, () => {
  // The page must show the partition before the lease ends, even after a stall.
  const stage = new Stage(2, 15_000);

  test(
    'a partitioned leader keeps running, loses its term, and is a standby after it reconnects',
    IN_ORDER,
    async () => {
      const page = await stage.open();
      await stage.standbys(1);
      const { id, term } = await stage.active(page);
      const { pid } = stage.local.group.leader!;
      await pressEnter(page, `${row(id)} [data-action="cut"]`);
      await page.waitForSelector(`${row(id)}[data-cut]`);
      expect(await page.textContent(row(id))).toContain('leading, partitioned');
      await explains(page, 'It is partitioned from the table');
      // The focus has moved to the Reconnect button.
      expect(await page.evaluate('document.activeElement.ariaLabel')).toBe(`Reconnect ${id}`);
      const after = await leader(page, term);
      expect(after.id).not.toBe(id);
      expect(await page.textContent('#next')).not.toContain(id);
      await until('its own report', async () =>
        (await log(page)).some((text) => text.includes(`${id} has stepped down from term ${term}`)),
      );
      await until('the cut in its lane', async () => (await shapes(page, 'path', 'ink')) > 0);
      await until('a write of a later term', () => (stage.local.group.leader?.lastWriteTerm ?? 0) >= after.term);
      const refused = await page.locator('#log [data-is="refused"]').count();
      // The focus has stayed there through the failover.
      expect(await page.evaluate('document.activeElement.ariaLabel')).toBe(`Reconnect ${id}`);
      await pressEnter(page, `${row(id)} [data-action="join"]`);
      await page.waitForSelector(`${row(id)}:not([data-cut])[data-status="standby"]`);
      await until(
        'two rejected writes',
        async () => (await page.locator('#log [data-is="refused"]').count()) >= refused + 2,
      );
      expect(await page.textContent(row(id))).toContain(`standby, process ${pid}`);
      expect((await leader(page)).term).toBe(after.term);
    },
  );
});
