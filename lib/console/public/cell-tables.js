/** The tables of the cell page. */
import { byId, element } from './format.js';
import { span } from './units.js';

const HEARTBEAT_MARKS = { live: 'up', unknown: 'silent', silent: 'down' };

/** The table cell for a gateway's last heartbeat. */
export function heartbeatOf({ heartbeatAgeMs, status }) {
  const age = status === 'live' && heartbeatAgeMs < 2_000 ? 'just now' : `${span(heartbeatAgeMs)} ago`;
  return { text: status === 'silent' ? `silent: ${age}` : age, status: HEARTBEAT_MARKS[status] };
}

/** Keeps a part of the page's query in its address. */
export function remember(name, value) {
  const url = new URL(location.href);
  url.searchParams.set(name, value);
  history.replaceState(null, '', url);
}

const shown = new Map();

/** Redraws a table only when it has changed, to preserve the user's selection. A cell is a text, or `{ text, status }`. */
export function fill(id, items, cellsOf) {
  const rows = items.map(cellsOf);
  const state = JSON.stringify(rows);
  if (shown.get(id) === state) return;
  shown.set(id, state);
  const lines = rows.map(([name, ...others]) => {
    const cells = others.map((one) => {
      const cell = element('td', { textContent: one.text ?? one });
      if (one.status) cell.dataset.status = one.status;
      return cell;
    });
    return element('tr', {}, element('th', { scope: 'row', textContent: name }), ...cells);
  });
  byId(id).tBodies[0].replaceChildren(...lines);
}
