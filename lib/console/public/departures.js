/** The latest departures on the cluster page. */
import { byId, element, setText } from './format.js';
import { count, moment } from './units.js';

/** For this long, the summary names a member that was lost. */
const RECENT_MS = 600_000;
const REASONS = {
  left: { detail: 'It shut down, or left on purpose.' },
  crashed: { detail: 'Its guardian saw its process die.', status: 'down' },
  expired: { detail: 'Its heartbeats stopped: it died, hung or was cut off.', status: 'down' },
  superseded: { detail: 'A newer registration took its id.' },
};

const reasonOf = ({ why = 'expired', crashed }) => (crashed ? 'crashed' : why);

/** A sentence about the members that have just crashed or expired, or undefined if there are none. */
export function describeLosses({ departures, readAt }) {
  const isLoss = (one) => REASONS[reasonOf(one)].status === 'down' && readAt - one.at < RECENT_MS;
  const [last, ...others] = (departures?.value ?? []).filter(isLoss);
  if (last === undefined) return undefined;
  const more = others.length > 0 ? `, after ${count(others.length, 'other member')}` : '';
  return `${last.member.id} ${reasonOf(last)} at ${moment(last.at)}${more}.`;
}

let shown = '';

/** Redraws the table only when it has changed, to preserve the user's selection. */
export function showDepartures({ value, trouble } = {}) {
  const none = value?.length === 0 ? 'No member has left lately.' : '';
  setText(byId('departures-note'), trouble ?? none);
  const state = JSON.stringify(value ?? []);
  if (state === shown) return;
  shown = state;
  const table = byId('departures');
  table.hidden = !value?.length;
  table.tBodies[0].replaceChildren(...(value ?? []).map(rowOf));
}

function rowOf(departure) {
  const { member, at } = departure;
  const { detail, status = 'left' } = REASONS[reasonOf(departure)];
  const name = element('th', { scope: 'row' }, member.id, element('small', {}, member.address ?? ''));
  const reason = element('td', {}, reasonOf(departure), element('small', {}, detail));
  reason.dataset.status = status;
  const time = element('time', {}, at === undefined ? 'unknown' : moment(at));
  return element('tr', {}, name, reason, element('td', {}, time));
}
