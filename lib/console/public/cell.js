/** The cell page. */

import { initKeys, keysQuery, showKeys } from './cell-keys.js';
import { initRegistry, registryCounts, registryQuery, showRegistry } from './cell-registry.js';
import { fill, heartbeatOf, remember } from './cell-tables.js';
import { showPath, showTree } from './cell-tree.js';
import { byId, setText, setTitle, showNotice } from './format.js';
import { startPolling } from './poll.js';
import { initTheme } from './theme.js';
import { count, fullTime, moment, number, span } from './units.js';

const MB = 1_000_000;

const params = new URLSearchParams(location.search);
let path = params.get('path') ?? '/';
/** Empty in a console that shows only one cell. */
const chosen = Object.fromEntries([...params].filter(([name]) => name === 'table' || name === 'cell'));

const hex = (id) => `0x${id.toString(16)}`;

const restartPolling = startPolling({
  address: () => ['/cell', { ...chosen, path, ...keysQuery, ...registryQuery }],
  everyMs: 1_000,
  warningOf: (last) => (last?.cell.isServed ? undefined : last?.cell.isServed === false ? 'Not served' : 'Checking'),
  render(last, now, why) {
    showSummary(last?.cell, now, why);
    if (last === undefined) return;
    const cell = why === undefined ? last.cell : outdated(last.cell, now);
    const kind = cell.registry ? 'registry' : cell.keySpace ? 'keys' : 'tree';
    for (const part of document.querySelectorAll('[data-for]')) part.hidden = !part.dataset.for.includes(kind);
    if (cell.registry) return showRegistry(cell);
    if (cell.keySpace) return showKeys(cell);
    showPath(cell.path, go);
    showTree(cell, go);
    const hasWatches = cell.gateways.some(({ watches }) => watches !== undefined);
    byId('watches').hidden = !hasWatches;
    fill('gateways', cell.gateways, ({ id, sessions, watches = '–', address = '–', ...gateway }) => {
      return [`${id}`, `${sessions}`, ...(hasWatches ? [`${watches}`] : []), address, heartbeatOf(gateway)];
    });
    fill('sessions', cell.sessions, ({ id, client = '–', gateway, ttlMs, nodes }) => {
      return [hex(id), client, gateway === 0 ? 'none' : `${gateway}`, span(ttlMs), `${nodes}`];
    });
    const more = cell.allSessions - cell.sessions.length;
    setText(byId('more'), more > 0 ? `And ${count(more, 'more session')}.` : '');
  },
});

/** The cell as it was last read, with nothing shown as current. */
function outdated(cell, now) {
  const gateways = cell.gateways.map((one) => {
    return { ...one, status: 'unknown', heartbeatAgeMs: one.heartbeatAgeMs + now - cell.readAt };
  });
  return { ...cell, gateways, isServed: undefined };
}

/** Opens the subtree at another path. */
function go(to) {
  path = to;
  remember('path', to);
  restartPolling();
}

function showSummary(cell, now, trouble) {
  const isKnown = trouble === undefined;
  byId('summary').dataset.state = !isKnown ? 'unknown' : cell?.isServed ? 'led' : 'vacant';
  const headline = cell ? headlineOf(cell) : 'No data yet';
  setText(
    byId('headline'),
    isKnown ? headline : cell ? `Unknown. Last seen ${moment(cell.readAt)}: ${headline}` : 'Unknown',
  );
  setText(byId('why'), trouble ?? (cell ? whyNotServed(cell) : ''));
  if (cell === undefined) return;
  showNotice(byId('went-back'), cell.wentBackAt && wentBackText(cell.wentBackAt));
  setText(byId('name'), `Cell ${cell.name}`);
  setTitle(`Cell ${cell.name}`);
  setText(byId('head'), `slot ${number(cell.slot)}, command ${number(cell.index)}`);
  setText(byId('nodes-title'), (cell.keySpace ?? cell.registry) ? 'Keys' : 'Nodes');
  setText(byId('nodes'), `${number(cell.nodes)}${cell.registry ? '' : `, ${count(cell.bytes, 'byte')}`}`);
  showQuota(cell);
  setText(byId('read'), `${moment(cell.readAt)}, ${span(now - cell.readAt)} ago`);
}

const wentBackText = (at) =>
  `The log went back: at ${fullTime(at)}, the console found it shorter than before. The table was restored, replaced or edited.`;

function whyNotServed({ isServed, gateways, keySpace, registry }) {
  if (isServed) return '';
  if (isServed === undefined)
    return 'No recent heartbeat is in the log. The console is waiting a lease for the next one.';
  const cause =
    gateways.length === 0
      ? 'No gateway is running.'
      : 'No gateway writes heartbeats: they have stopped, or cannot write to the table.';
  const lasting = registry ? 'Checks do not run, and sessions and instances' : keySpace ? 'Leases' : 'Sessions';
  return `${cause} This is the last known state. ${lasting} do not expire until a gateway serves again.`;
}

function headlineOf({ isServed, gateways: members, allSessions, keySpace, registry }) {
  if (!isServed) return isServed === false ? 'Not served' : 'Checking whether a gateway runs';
  const gateways = members.filter(({ status }) => status !== 'silent');
  if (registry) return [count(gateways.length, 'gateway'), ...registryCounts(registry)].join(', ');
  const watchers = gateways.reduce((sum, { watches = 0 }) => sum + watches, 0);
  const clients = keySpace
    ? [count(keySpace.allLeases, 'lease'), count(watchers, 'watcher')]
    : [count(allSessions, 'session')];
  return [count(gateways.length, 'gateway'), ...clients].join(', ');
}

function showQuota({ usedBytes, quotaBytes }) {
  const share = usedBytes / quotaBytes;
  Object.assign(byId('quota-meter'), { value: share, hidden: false });
  setText(byId('quota'), `${(usedBytes / MB).toFixed(1)} of ${quotaBytes / MB} MB (${Math.floor(100 * share)}%)`);
}

byId('to-overview').hidden = chosen.cell === undefined;
initKeys(restartPolling);
initRegistry(restartPolling);
initTheme(byId('theme'));
