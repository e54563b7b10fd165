/** The card of a job's unfinished firings. */
import { byId, element, enable, onPress, setText } from './format.js';
import { showRerunButton } from './rerun-button.js';

/** The firings that the rows show. Rows that stay the same keep the keyboard focus. */
let shown;
/** The backlog on display, and the function that acts on its job. */
let current;

export function showBacklog(job, { canStart, canDismiss }, act) {
  const { backlog } = job;
  byId('backlog').hidden = backlog === undefined;
  if (backlog === undefined) return;
  current = { backlog, act, canStart };
  setText(byId('backlog-title'), `Unfinished firings: ${backlog.count}`);
  const rows = byId('backlog-firings');
  if (shown !== JSON.stringify(backlog)) {
    shown = JSON.stringify(backlog);
    rows.replaceChildren(...backlog.firings.map(firingRow));
    byId('backlog-notes').replaceChildren(...backlog.others.map(rangeRow));
  }
  for (const [index, { at }] of backlog.firings.entries())
    showRerunButton(rows.children[index].querySelector('button'), { at, label: 'Run' }, job, canStart && act);
  for (const button of byId('backlog').querySelectorAll('[data-dismiss], #dismiss-all')) enable(button, canDismiss);
  byId('other-firing').hidden = backlog.others.length === 0;
  enable(byId('other-firing').querySelector('button'), canStart);
}

function firingRow({ at, text, why }) {
  const run = element('button', { type: 'button', className: 'quiet' });
  const dismiss = dismissButton({ from: at, until: at }, `the firing of ${text}`);
  const buttons = element('span', { className: 'acts' }, run, dismiss);
  return element('li', {}, element('b', { textContent: text }), element('span', { textContent: why }), buttons);
}

function rangeRow({ from, until, text }) {
  const dismiss = dismissButton({ from, until }, `these firings (${text})`);
  return element('li', {}, element('span', { textContent: text }), element('span', { className: 'acts' }, dismiss));
}

function dismissButton(range, what) {
  const button = element('button', { type: 'button', className: 'quiet', ariaLabel: `Dismiss ${what}` }, 'Dismiss…');
  button.toggleAttribute('data-dismiss');
  onPress(button, () => askToDismiss(range, what));
  return button;
}

function askToDismiss(range, what) {
  current.act({ action: 'dismissJob', ...range }, { kind: 'dismiss', question: `Dismiss ${what}?`, label: 'Dismiss' });
}

onPress(byId('dismiss-all'), () =>
  askToDismiss(current.backlog.span, `all unfinished firings (${current.backlog.count})`),
);
byId('other-firing').addEventListener('submit', (event) => {
  event.preventDefault();
  if (!current.canStart) return;
  const firing = byId('firing-time').value.trim();
  setText(byId('rerun-warning'), 'Check that this firing has not succeeded.');
  current.act({ action: 'runJob', firing }, { kind: 'rerun', question: `Run the firing of ${firing}?`, label: 'Run' });
});
