/** Renders the keys, leases and gateways of a cell without a tree. */
import { fill, heartbeatOf, remember } from './cell-tables.js';
import { byId, enable, setText } from './format.js';
import { count, number, span } from './units.js';

/** The size of a page, as in `key-space.ts`. */
const PAGE = 100;

/** The page of keys to request. */
export const keysQuery = { prefix: new URLSearchParams(location.search).get('prefix') ?? '', skip: 0 };

/** @param poll requests the page that `keysQuery` describes */
export function initKeys(poll) {
  const open = (prefix, skip) => {
    Object.assign(keysQuery, { prefix, skip });
    remember('prefix', prefix);
    poll({ keep: true });
  };
  byId('prefix').value = keysQuery.prefix;
  byId('filter').addEventListener('submit', (event) => {
    event.preventDefault();
    open(byId('prefix').value, 0);
  });
  for (const [id, step] of Object.entries({ previous: -PAGE, next: PAGE })) {
    byId(id).addEventListener('click', () => {
      if (byId(id).ariaDisabled !== 'true') open(keysQuery.prefix, Math.max(0, keysQuery.skip + step));
    });
  }
}

export function showKeyPage({ prefix, skip, keys, hasMore }) {
  fill('keys', keys, ({ key, bytes, version, created, modified, lease = '–' }) => {
    return [key, `${number(bytes)} B`, ...[version, created, modified].map(number), lease];
  });
  const none = `There are no ${skip > 0 ? 'more ' : ''}keys${prefix === '' ? '' : ' with this prefix'}.`;
  setText(byId('range'), keys.length === 0 ? none : `Keys ${number(skip + 1)} to ${number(skip + keys.length)}`);
  enable(byId('previous'), skip > 0);
  enable(byId('next'), hasMore);
}

export function showKeys({ gateways, keySpace }) {
  const { revision, compacted, leases, allLeases } = keySpace;
  setText(byId('revision'), `${number(revision)}${compacted > 0 ? `, compacted at ${number(compacted)}` : ''}`);
  showKeyPage(keySpace);
  fill('leases', leases, ({ id, ttlMs, keys }) => [id, span(ttlMs), number(keys)]);
  const more = allLeases - leases.length;
  setText(byId('more-leases'), more > 0 ? `And ${count(more, 'more lease')}.` : '');
  fill('members', gateways, ({ id, watches, url = '–', address = '–', ...gateway }) => {
    return [`${id}`, watches === undefined ? '–' : number(watches), url, address, heartbeatOf(gateway)];
  });
}
