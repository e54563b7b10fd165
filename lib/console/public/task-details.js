/** Renders one task: its state, payload, error and earlier outcomes. */
import { byId, element, setText } from './format.js';
import { moment } from './units.js';

let shown = '';

/**
 * Redraws only when the task has changed, to preserve the user's selection.
 * @param task undefined while it is loading
 */
export function showTask(key, task) {
  byId('task').hidden = key === undefined;
  const state = JSON.stringify({ key, task });
  if (key === undefined || state === shown) return;
  shown = state;
  setText(byId('task-title'), `Task ${task?.key ?? key}`);
  const note = task === undefined ? 'Loading…' : task.problem;
  byId('details').replaceChildren(...(note === undefined ? detailsOf(task) : [element('p', {}, note)]));
}

function detailsOf({ state, isDismissed, dueAt, endedAt, worker, tries, deaths, retries, reason, texts }) {
  const ended = isDismissed ? `${state}, dismissed` : state;
  const facts = [
    ['State', state === 'open' ? (worker === undefined ? 'waiting' : 'started') : ended],
    ['Due', dueAt && moment(dueAt)],
    ['Ended', endedAt && moment(endedAt)],
    ['Worker', worker],
    ['Failed tries', tries],
    ['Workers lost', deaths],
    ['Retries by an operator', retries],
  ];
  const terms = facts
    .filter(([, value]) => value)
    .map(([name, value]) => element('div', {}, element('dt', {}, name), element('dd', {}, `${value}`)));
  const blocks = texts.flatMap(({ title, at, text }) => [
    element('h3', {}, at === undefined ? title : `${title}, ${moment(at)}`),
    // The console has escaped this text already, and has kept the tabs of stack traces.
    Object.assign(element('pre'), { textContent: text }),
  ]);
  const why = reason === undefined ? [] : [element('p', {}, reason)];
  return [...why, element('dl', { className: 'facts' }, ...terms), ...blocks];
}
