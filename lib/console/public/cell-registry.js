/** Renders the services, instances, locks, sessions, keys and gateways of a cell for Consul and Eureka. */
import { showKeyPage } from './cell-keys.js';
import { fill, heartbeatOf, remember } from './cell-tables.js';
import { byId, setText } from './format.js';
import { count, number, span } from './units.js';

/** The statuses of a cluster's members, whose marks are reused. */
const MARKS = { passing: 'up', warning: 'silent', critical: 'down' };

/** The services to request. */
export const registryQuery = { service: new URLSearchParams(location.search).get('service') ?? '' };

/** @param poll requests the services that `registryQuery` describes */
export function initRegistry(poll) {
  byId('service').value = registryQuery.service;
  byId('find').addEventListener('submit', (event) => {
    event.preventDefault();
    registryQuery.service = byId('service').value;
    remember('service', registryQuery.service);
    poll({ keep: true });
  });
}

export function registryCounts({ totals: { services, instances, critical }, locks }) {
  const failing = critical > 0 ? ` (${number(critical)} critical)` : '';
  return [count(services, 'service'), `${count(instances, 'instance')}${failing}`, count(locks.all, 'lock')];
}

export function showRegistry({ gateways, registry, isServed }) {
  // Without a gateway no check runs and nothing expires, so a status is only the last known one.
  const healthOf = (health, text) =>
    isServed ? { text, status: MARKS[health] } : { text: `was ${text}`, status: 'stale' };
  setText(byId('index'), number(registry.index));
  list('services', 'service', registry.services, ({ name, passing, warning, critical }) => {
    const counts = Object.entries({ passing, warning, critical });
    return [name, ...counts.map(([health, n]) => (n > 0 ? healthOf(health, number(n)) : '–'))];
  });
  list('instances', 'instance', registry.instances, ({ id, service, health, checks, address, port, node, labels }) => {
    const status = healthOf(health, checks ? `${health}: ${checks}` : health);
    return [id, service, status, `${address.includes(':') ? `[${address}]` : address}:${port}`, node, labels || '–'];
  });
  byId('outputs').hidden = registry.checks.all === 0;
  list('checks', 'check', registry.checks, ({ instance, name, status, output }) => {
    return [instance, name, healthOf(status, status), output];
  });
  list('locks', 'lock', registry.locks, ({ key, session, name, node }) => [key, session, name || '–', node]);
  list('holders', 'session', registry.sessions, (one) => [
    one.id,
    one.name || '–',
    one.node,
    endOf(one),
    number(one.locks),
  ]);
  setText(byId('version-title'), 'Lock index');
  setText(byId('holder-title'), 'Session');
  showKeyPage(registry);
  fill('peers', gateways, ({ id, address = '–', ...gateway }) => [`${id}`, address, heartbeatOf(gateway)]);
}

function endOf({ isEndless, ttlMs, checks }) {
  if (isEndless) return { text: 'never by itself', status: MARKS.warning };
  return ttlMs > 0 ? `${span(2 * ttlMs)} after its last renewal` : `when a check fails: ${checks}`;
}

function list(id, what, { rows, all }, cellsOf) {
  fill(id, rows, cellsOf);
  const more = all > rows.length ? `And ${count(all - rows.length, `more ${what}`)}.` : '';
  setText(byId(`more-${id}`), all === 0 ? `There are no ${what}s to show.` : more);
}
