/** The overview page: the elections, jobs, locks, pools and cells, each with a link to its own page. */

import { byId, element, setText } from './format.js';
import { cardsOf } from './overview-rows.js';
import { startPolling } from './poll.js';
import { initTheme } from './theme.js';
import { count } from './units.js';

/** The rows of each card, as JSON. */
const shown = new Map();

startPolling({
  address: () => ['/overview'],
  everyMs: 2_000,
  troubleOf: ({ overview }) => overview.trouble,
  render(last, _now, why) {
    byId('readonly').hidden = last?.mayAct !== false;
    const cards = last === undefined ? [] : cardsOf(last.overview);
    showSummary(cards, why);
    for (const card of cards) showCard(card, why !== undefined);
  },
});

function showSummary(cards, trouble) {
  const rows = cards.flatMap((card) => card.rows);
  const counts = ['election', 'job', 'pool', 'cell'].flatMap((kind) => {
    const n = rows.filter((row) => row.kind === kind).length;
    return n === 0 ? [] : count(n, kind);
  });
  counts.push(...rows.flatMap(({ counted }) => counted ?? []));
  const marked = rows.filter(({ status = 'up' }) => status !== 'up').length;
  const notes = [
    marked > 0 && `${marked} of these ${marked === 1 ? 'needs' : 'need'} attention.`,
    cards.some(({ isIncomplete }) => isIncomplete) && 'Some lists are incomplete. The reason is below each.',
  ].filter(Boolean);
  byId('summary').dataset.state = trouble ? 'unknown' : notes.length > 0 ? 'vacant' : 'led';
  setText(byId('headline'), trouble ? 'Unknown' : counts.join(', ') || 'Nothing found yet');
  setText(byId('why'), trouble ?? notes.join(' '));
}

/** Redraws the table only when it has changed, and then restores the focus. */
function showCard({ id, rows, notes }, isStale) {
  const card = byId(`${id}-card`);
  setText(
    card.querySelector('.hint'),
    [isStale && 'This is the last known state.', ...notes].filter(Boolean).join(' '),
  );
  const state = JSON.stringify(rows);
  if (shown.get(id) === state) return;
  shown.set(id, state);
  const table = card.querySelector('table');
  const focused = table.contains(document.activeElement) ? document.activeElement.href : undefined;
  table.hidden = rows.length === 0;
  table.tBodies[0].replaceChildren(...rows.map(lineOf));
  [...table.querySelectorAll('a')].find(({ href }) => href === focused)?.focus();
}

function lineOf({ name, href, text, detail, notice, status }) {
  const state = element('td', {}, text, ...(detail ? [element('small', {}, detail)] : []));
  if (notice !== undefined) state.append(element('small', { className: 'notice' }, notice));
  if (status !== undefined) state.dataset.status = status;
  return element('tr', {}, element('th', { scope: 'row' }, element('a', { href }, name)), state);
}

initTheme(byId('theme'));
