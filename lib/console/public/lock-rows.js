/** The tables of the locks page, and the questions that their buttons ask. */
import { confirm } from './actions.js';
import { byId, element, enable, onPress, setText } from './format.js';
import { moment, span } from './units.js';

const HELD_STATES = { held: ['held', 'up'], silent: ['looks dead', 'silent'], revoked: ['revoked', 'draining'] };
const KEY_MARKS = { unknown: 'down', running: 'draining', done: 'up' };

const WAIT =
  'Waiting for the console. If the runner has crashed, it first waits out its lease, to be sure that it has stopped.';

/** The results that were typed, but are not known to be stored, by try. */
const drafts = new Map();

/** The quotes show where a key ends, and tell it from none. */
export const titleOf = ({ name, key }) => (key === undefined ? name : `${name} ${JSON.stringify(key)}`);

export const needsOperator = ({ state, lacksResult }) => state === 'unknown' || lacksResult === true;

/**
 * Reuses the rows whose buttons do the same, so that they keep the keyboard focus.
 * @param rows leases, or keys of `Once`
 * @param handlers `act` sends an action, and `lookUp` shows one name and key
 * @param now the time on the console's clock
 */
export function showRows(table, rows, canAct, handlers, now) {
  const [body] = table.tBodies;
  const kept = new Map([...body.rows].map((row) => [row.dataset.id, row]));
  const wanted = rows.map((one) => {
    const id = JSON.stringify([one.name, one.key, one.part, one.token, one.state, one.lacksResult]);
    const isLease = one.part !== undefined;
    const row = kept.get(id) ?? (isLease ? leaseRow : keyRow)(one, handlers);
    row.dataset.id = id;
    setText(row.cells[1].lastChild, isLease ? leaseNote(one, now) : keyNote(one));
    const [time, detail] = isLease ? leaseTimes(one, now) : keyTimes(one, now);
    setText(row.cells[3].firstChild, time);
    setText(row.cells[3].lastChild, detail);
    for (const button of row.querySelectorAll('button')) enable(button, canAct && one.pending === undefined);
    return row;
  });
  const focused = body.contains(document.activeElement) ? document.activeElement : undefined;
  table.hidden = rows.length === 0;
  if (wanted.length === body.rows.length && wanted.every((row, n) => row === body.rows[n])) return;
  body.replaceChildren(...wanted);
  if (focused !== undefined)
    (body.contains(focused) ? focused : table.closest('section')).focus({ preventScroll: true });
}

function leaseNote({ state, renewedAt, leaseMs }, now) {
  const hasRunOut = state === 'revoked' && now - renewedAt >= leaseMs;
  return hasRunOut ? 'Nobody holds it, but the next caller waits one lease.' : '';
}

function keyNote({ pending, hasWaiter, isResolved }) {
  if (pending !== undefined) return `An operator is waiting to ${pending} it.`;
  if (hasWaiter) return 'An operator has begun to resolve or forget it, and goes first.';
  return isResolved ? 'Resolved by an operator.' : '';
}

const leaseTimes = ({ acquiredAt }, now) => [`for ${span(now - acquiredAt)}`, `since ${moment(acquiredAt)}`];

const keyTimes = ({ state, changedAt }, now) => [
  `${state === 'done' ? 'ended' : 'started'} ${moment(changedAt)}`,
  `${span(now - changedAt)} ago`,
];

function leaseRow(lease, { act, lookUp }) {
  const holder = lease.holder ?? lease.previous ?? 'unknown';
  const [state, mark] = HELD_STATES[lease.state];
  const buttons = { Revoke: () => askToRevoke({ ...lease, holder }, act) };
  return rowOf(lease, { state, mark, who: holder, detail: `${lease.part}, token ${lease.token}`, buttons }, lookUp);
}

function keyRow(key, { act, lookUp }) {
  const buttons = {
    ...(key.state === 'running' && { Revoke: () => askToRevoke({ ...key, part: 'once', holder: key.id }, act) }),
    ...(needsOperator(key) && { Resolve: () => askToResolve(key, act) }),
    ...(key.state !== 'running' && { Forget: () => askToForget(key, act) }),
  };
  const [state, mark] = key.lacksResult ? ['done, no result', 'down'] : [key.state, KEY_MARKS[key.state]];
  return rowOf(key, { state, mark, who: key.id, detail: `token ${key.token}`, buttons }, lookUp);
}

function rowOf({ name, key }, { state, mark, who, detail, buttons }, lookUp) {
  const title = titleOf({ name, key });
  const link = element('a', { href: `?${new URLSearchParams({ name, ...(key && { key }) })}` }, title);
  link.addEventListener('click', (event) => {
    if (event.ctrlKey || event.metaKey || event.shiftKey) return;
    event.preventDefault();
    lookUp({ name, key });
  });
  const stateCell = element('td', {}, state, element('small'));
  stateCell.dataset.status = mark;
  const acts = Object.entries(buttons).map(([label, ask]) => {
    const button = element(
      'button',
      { type: 'button', className: 'quiet', ariaLabel: `${label} ${title}` },
      `${label}…`,
    );
    onPress(button, ask);
    return button;
  });
  return element(
    'tr',
    {},
    element('th', { scope: 'row' }, link),
    stateCell,
    element('td', {}, who, element('small', {}, detail)),
    element('td', {}, element('span'), element('small')),
    element('td', {}, element('span', { className: 'acts' }, ...acts)),
  );
}

function ask(question, then, typed = '') {
  byId('dead').checked = false;
  Object.assign(byId('result-json'), { value: typed, disabled: question.kind !== 'resolve' });
  checkResult();
  confirm(question, then);
}

/** Keeps the dialog open, with what was typed, until the result is JSON. */
function checkResult() {
  const field = byId('result-json');
  try {
    JSON.parse(field.value);
    field.setCustomValidity('');
  } catch {
    field.setCustomValidity('Enter JSON, such as {"charge":"ch_42"} or "text".');
  }
}

byId('result-json').addEventListener('input', checkResult);

function askToRevoke({ name, key, part, token, holder }, act) {
  const question = `Revoke ${holder}, holder of ${titleOf({ name, key })}?`;
  ask({ kind: part === 'once' ? 'revoke-once' : 'revoke', question, label: 'Revoke' }, () =>
    act({ action: 'revokeLock', name, key, part, token, holder, dead: byId('dead').checked }),
  );
}

function askToResolve({ name, key, token }, act) {
  const id = JSON.stringify([name, key, token]);
  const resolve = async () => {
    const result = byId('result-json').value;
    byId('result-json').value = '';
    drafts.set(id, result);
    if (await act({ action: 'resolveKey', name, key, token, result }, WAIT)) drafts.delete(id);
  };
  const question = `Store a result for ${titleOf({ name, key })}?`;
  ask({ kind: 'resolve', question, label: 'Resolve' }, resolve, drafts.get(id));
}

function askToForget({ name, key, token, state }, act) {
  ask({ kind: state, question: `Forget ${titleOf({ name, key })}?`, label: 'Forget' }, () =>
    act({ action: 'forgetKey', name, key, token, state }, state === 'unknown' ? WAIT : undefined),
  );
}
