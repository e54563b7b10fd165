/** The tables of the locks page, and the questions that their buttons ask. */
import { confirm } from './actions.js';
import { byId, element, enable, onPress, setText } from './format.js';
import { moment, span } from './units.js';

const HELD_STATES = { held: ['held', 'up'], silent: ['looks dead', 'silent'], revoked: ['revoked', 'draining'] };
const KEY_MARKS = { unknown: 'down', running: 'draining', done: 'up' };

/** The quotes show where a key ends, and tell it from none. */
export const titleOf = ({ name, key }) => (key === undefined ? name : `${name} ${JSON.stringify(key)}`);

export const needsOperator = ({ state, lacksResult }) => state === 'unknown' || lacksResult === true;

/**
 * Reuses the rows whose buttons do the same, so that they keep the keyboard focus.
 * @param rows leases, or keys of `Once`
 * @param handlers `act` sends an action, and `lookUp` shows one name and key
 */
export function showRows(table, rows, canAct, handlers) {
  const [body] = table.tBodies;
  const kept = new Map([...body.rows].map((row) => [row.dataset.id, row]));
  const wanted = rows.map((one) => {
    const id = JSON.stringify([one.name, one.key, one.part, one.token, one.state, one.lacksResult]);
    const isLease = one.part !== undefined;
    const row = kept.get(id) ?? (isLease ? leaseRow : keyRow)(one, handlers);
    row.dataset.id = id;
    setText(row.cells[3], isLease ? span(one.heldMs) : moment(one.changedAt));
    for (const button of row.querySelectorAll('button')) enable(button, canAct);
    return row;
  });
  table.hidden = rows.length === 0;
  if (wanted.length === body.rows.length && wanted.every((row, n) => row === body.rows[n])) return;
  const focused = document.activeElement;
  body.replaceChildren(...wanted);
  if (body.contains(focused)) focused.focus({ preventScroll: true });
}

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
  const stateCell = element('td', {}, state);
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
    element('td'),
    element('td', {}, element('span', { className: 'acts' }, ...acts)),
  );
}

function ask(question, then) {
  byId('dead').checked = false;
  Object.assign(byId('result-json'), { value: '', disabled: question.kind !== 'resolve' });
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
  ask({ kind: 'resolve', question: `Store a result for ${titleOf({ name, key })}?`, label: 'Resolve' }, () => {
    act({ action: 'resolveKey', name, key, token, result: byId('result-json').value });
    byId('result-json').value = '';
  });
}

function askToForget({ name, key, token, state }, act) {
  ask({ kind: state, question: `Forget ${titleOf({ name, key })}?`, label: 'Forget' }, () =>
    act({ action: 'forgetKey', name, key, token, state }),
  );
}
