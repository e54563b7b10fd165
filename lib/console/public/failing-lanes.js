/** The card of a pool's failing and hung lanes. */
import { byId, element, setText } from './format.js';
import { count } from './units.js';

const ONLY_IF = 'Only if a message itself is at fault,';
const ADVICE = {
  advance: `${ONLY_IF} keep a copy of it, and skip it. This adds one to the checkpoint. If your ids have gaps, or you work in batches, put the right value in its place:`,
  replace: `${ONLY_IF} keep a copy of it, and skip it. Replace NEW_VALUE with the checkpoint after that message, as JSON. All messages up to it are skipped:`,
  read: `${ONLY_IF} move the checkpoint past it with tenure checkpoint set. To read the checkpoint:`,
  evict:
    "Its work has not returned, although its signal has aborted. Restart its owner, or move all of that member's lanes:",
};

/** Keeps the lanes that have not changed, so that a command stays selected. */
export function showFailingLanes({ count: all = 0, listed = [] } = {}) {
  byId('lanes').hidden = all === 0;
  setText(byId('lanes-cause'), causeOf(all, listed));
  setText(byId('lanes-more'), all > listed.length ? `And ${count(all - listed.length, 'more lane')}.` : '');
  const host = byId('lane-list');
  const ids = listed.map((lane) => JSON.stringify(lane));
  for (const item of [...host.children]) if (!ids.includes(item.dataset.id)) item.remove();
  for (const [n, id] of ids.entries()) {
    if (host.children[n]?.dataset.id !== id) host.insertBefore(itemOf(listed[n], id), host.children[n] ?? null);
  }
}

function causeOf(all, listed) {
  if (listed.every(({ isHung }) => isHung)) return '';
  return all === 1
    ? "The lane's owner reports the cause as an error, so read its log first."
    : "Several lanes stand still, so first look in their owners' errors for a cause that they share, such as a database.";
}

function itemOf({ number, owner, isHung, checkpoint, trouble, remedy, command }, id) {
  const value = checkpoint === undefined ? [] : [element('code', {}, checkpoint)];
  const absence = trouble === undefined ? 'It has no checkpoint.' : `Its checkpoint cannot be read. ${trouble}`;
  const item = element(
    'li',
    {},
    element('h3', {}, `Lane ${number} is ${isHung ? 'hung' : 'failing'} on ${owner}`),
    element('p', {}, checkpoint === undefined ? absence : 'Checkpoint: ', ...value),
    element('p', {}, ADVICE[remedy]),
    element('code', { className: 'to-type' }, command),
  );
  item.dataset.id = id;
  return item;
}
