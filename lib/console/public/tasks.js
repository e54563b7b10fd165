/** The tasks page: a pool's open, failed and dead tasks, and the buttons that operate them and the pool. */

import { confirm, isActing, sendAction, setSubject } from './actions.js';
import { showFailingLanes } from './failing-lanes.js';
import { byId, element, enable, onPress, setText, setTitle } from './format.js';
import { startPolling } from './poll.js';
import { describeActivity, poolStatus } from './pool-status.js';
import { countOf, describeFailures, describePause, isPaused, tasksUrl } from './task-counts.js';
import { showTask } from './task-details.js';
import { initTheme } from './theme.js';
import { moment, span } from './units.js';

const OPEN_LIST = {
  label: 'Running tasks, and then the others by priority and due time',
  columns: ['Task', 'State', 'Worker', 'Due', 'Failed tries', 'Progress', 'Action'],
  paging: ['First page', 'Next page'],
};
const ENDED_LIST = {
  label: 'Tasks, newest first',
  columns: ['Task', 'Ended', 'Error', 'Action'],
  paging: ['Newest', 'Older'],
};

const params = new URLSearchParams(location.search);
const [cluster, pool] = ['cluster', 'pool'].map((name) => params.get(name) ?? '');
/** The page's selection. It is kept in the URL, so that a link leads to the same task. */
let query = defined({
  cluster,
  pool,
  state: params.get('state') ?? 'failed',
  cursor: params.get('cursor'),
  key: params.get('key'),
});
/** The time on the console's clock, when the page was last drawn. */
let drawnAt;
/** The task that `query.key` names, once it has loaded. */
let task;
/** The rows of the list, as JSON. */
let shown = '';

const refresh = startPolling({
  address: () => ['/tasks', query],
  everyMs: 3_000,
  render(last, now, why) {
    const view = last?.tasks;
    drawnAt = now;
    showSummary(view, now, why);
    showFailingLanes(view?.failing);
    showList(view?.state === query.state ? view : undefined);
    task = view?.key === query.key ? view?.task : undefined;
    showTask(query.key, task);
    const canAct = last?.mayAct === true && why === undefined && !isActing();
    byId('readonly').hidden = last?.mayAct !== false;
    for (const action of ['retry', 'dismiss']) {
      enable(byId(`${action}-all`), canAct && query.state !== 'open' && view.counts[query.state] > 0);
    }
    const hasFailed = ['failed', 'dead'].includes(task?.state);
    enable(byId('retry'), canAct && hasFailed);
    enable(byId('dismiss'), canAct && hasFailed && !task.isDismissed);
    enable(byId('cancel'), canAct && task?.state === 'open');
    enable(byId('run-now'), canAct && task?.state === 'open' && task.worker === undefined && task.dueAt > view.readAt);
    enable(byId('pause'), canAct && !isPaused(view.paused));
    enable(byId('resume'), canAct && view.paused !== undefined);
    for (const button of byId('list').querySelectorAll('button')) enable(button, canAct);
  },
});

function defined(all) {
  return Object.fromEntries(Object.entries(all).filter(([, value]) => value));
}

function go(changes) {
  query = defined({ ...query, ...changes });
  history.replaceState(null, '', tasksUrl(query));
  setSubject(pool);
  refresh({ keep: true });
  if (changes.key) byId('task').focus();
}

function showSummary(view, now, trouble) {
  const failures = describeFailures(view?.counts);
  const { status, text: headline } = poolStatus({ ...view, failingLanes: view?.failing?.count });
  const seen = view === undefined ? 'Unknown' : `Unknown. Last seen ${moment(view.readAt)}: ${headline}`;
  const isKnown = trouble === undefined && view !== undefined;
  byId('summary').dataset.state = !isKnown ? 'unknown' : status === 'up' ? 'led' : 'vacant';
  setText(byId('headline'), isKnown ? headline : seen);
  const meaning =
    'The handler of a failed task threw. The workers of a dead task crashed. Neither runs again until you retry it. To accept a failure, dismiss it.';
  const notes = [describePause(view?.paused), failures && meaning];
  setText(byId('why'), trouble ?? notes.filter(Boolean).join(' '));
  if (view === undefined) return;
  setText(byId('activity'), describeActivity(view.activity, view.runsShards));
  document.body.toggleAttribute('data-shards', view.runsShards === true);
  for (const state of ['open', 'failed', 'dead']) setText(byId(`count-${state}`), countOf(view.counts, state));
  setText(byId('read'), `${moment(view.readAt)}, ${span(now - view.readAt)} ago`);
}

/** Keeps the rows that have not changed, to preserve the user's focus and selection. */
function showList(view) {
  const { state, cursor } = query;
  if (byId('list').dataset.state !== state) showListHead(state);
  const { next, unreadable = 0, readAt } = view ?? {};
  const rows = (view?.rows ?? []).map((row) => ({ ...row, isDelayed: row.open?.dueAt > readAt }));
  const notes = [
    view !== undefined && rows.length === 0 && `No ${cursor || next ? 'more ' : ''}${state} tasks.`,
    unreadable > 0 && `Malformed tasks that are not listed: ${unreadable}.`,
  ];
  setText(byId('note'), notes.filter(Boolean).join(' '));
  byId('newest').hidden = cursor === undefined;
  Object.assign(byId('older'), { hidden: next === undefined, value: next ?? '' });
  byId('list').hidden = rows.length === 0;
  const ids = rows.map((row) => JSON.stringify([state, row]));
  if (ids.join() === shown) return;
  shown = ids.join();
  const [body] = byId('list').tBodies;
  for (const line of [...body.children]) if (!ids.includes(line.dataset.id)) line.remove();
  for (const [n, id] of ids.entries()) {
    if (body.children[n]?.dataset.id !== id) body.insertBefore(rowOf(rows[n], id), body.children[n] ?? null);
  }
  while (body.children.length > ids.length) body.lastChild.remove();
}

function showListHead(state) {
  const { label, columns, paging } = state === 'open' ? OPEN_LIST : ENDED_LIST;
  const list = byId('list');
  list.dataset.state = state;
  list.ariaLabel = label;
  list.tHead.rows[0].replaceChildren(...columns.map((name) => element('th', { scope: 'col' }, name)));
  for (const button of byId('states').children) button.setAttribute('aria-pressed', `${button.value === state}`);
  byId('bulk').hidden = state === 'open';
  setText(byId('retry-all'), `Retry all ${state}`);
  setText(byId('dismiss-all'), `Dismiss all ${state}`);
  setText(byId('newest'), paging[0]);
  setText(byId('older'), paging[1]);
}

function rowOf(row, id) {
  const { key } = row;
  const link = element('a', { href: tasksUrl({ cluster, pool, state: query.state, key }) }, key);
  link.addEventListener('click', (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    go({ key });
  });
  const cells = (row.open ? openCells(row) : endedCells(row)).map((one) => element('td', {}, one ?? '–'));
  const line = element('tr', {}, element('th', { scope: 'row' }, link), ...cells);
  line.dataset.id = id;
  return line;
}

function openCells({ key, open: { worker, dueAt, tries, progress }, isDelayed, isLost }) {
  const started = isLost ? 'worker lost' : 'running';
  const state = worker !== undefined ? started : isDelayed ? 'delayed' : 'waiting';
  const buttons = element(
    'div',
    { className: 'acts' },
    rowButton('Cancel', key, () => confirmCancel(key)),
  );
  if (state === 'delayed') buttons.append(rowButton('Run now', key, () => act({ action: 'runNow', key })));
  return [state, worker, dueAt && moment(dueAt), `${tries}`, progress, buttons];
}

function endedCells({ key, endedAt, error, retries = 0 }) {
  const buttons = element(
    'div',
    { className: 'acts' },
    rowButton('Retry', key, () => act({ action: 'retry', key, retries })),
    rowButton('Dismiss', key, () => act({ action: 'dismiss', key, retries })),
  );
  return [endedAt && moment(endedAt), error, buttons];
}

function rowButton(label, key, then) {
  const button = element('button', { type: 'button', className: 'quiet', ariaLabel: `${label} ${key}` }, label);
  // The second click of a double click would hit the next task, whose row has moved up.
  onPress(button, ({ detail }) => detail > 1 || then());
  return button;
}

function act(action) {
  sendAction({ ...action, cluster, pool }, drawnAt, () => refresh({ keep: true }));
}

function confirmAction(question, label, action) {
  confirm({ kind: action.action, question, label }, () => act(action));
}

function confirmCancel(key) {
  confirmAction(`Cancel task ${key}?`, 'Cancel task', { action: 'cancel', key });
}

onPress(byId('pause'), () => act({ action: 'pausePool' }));
onPress(byId('resume'), () => act({ action: 'resumePool' }));
onPress(byId('run-now'), () => act({ action: 'runNow', key: task.key }));
onPress(byId('cancel'), () => confirmCancel(task.key));
onPress(byId('retry'), () => act({ action: 'retry', key: task.key, retries: task.retries ?? 0 }));
onPress(byId('retry-all'), () => {
  const { state } = query;
  confirmAction(`Retry all ${state} tasks of ${cluster}/${pool}?`, 'Retry all', { action: 'retryAll', state });
});
onPress(byId('dismiss'), () => act({ action: 'dismiss', key: task.key, retries: task.retries ?? 0 }));
onPress(byId('dismiss-all'), () => {
  const { state } = query;
  confirmAction(`Dismiss all ${state} tasks of ${cluster}/${pool}?`, 'Dismiss all', { action: 'dismissAll', state });
});
for (const button of byId('states').children) onPress(button, () => go({ state: button.value, cursor: undefined }));
onPress(byId('older'), () => go({ cursor: byId('older').value }));
onPress(byId('newest'), () => go({ cursor: undefined }));
onPress(byId('close'), () => {
  go({ key: undefined });
  byId('key').focus();
});
byId('find').addEventListener('submit', (event) => {
  event.preventDefault();
  go({ key: byId('key').value });
});

setSubject(pool);
setText(byId('name'), `Pool ${cluster}/${pool}`);
setTitle(`Tasks of ${cluster}/${pool}`);
byId('to-cluster').search = new URLSearchParams({ cluster });
initTheme(byId('theme'));
