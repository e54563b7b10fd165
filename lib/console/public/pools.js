/** Renders a cluster's pools: each worker's lanes and open tasks. */
import { byId, element, setText } from './format.js';
import { describeFailingLanes } from './pool-status.js';
import { describeFailures, describePause, tasksUrl } from './task-counts.js';
import { moment, span } from './units.js';

const SVG = 'http://www.w3.org/2000/svg';
/** Lanes per line. */
const LANES_PER_LINE = 64;
const LINE_PX = 18;
/** How long a newly assigned lane is highlighted. */
const HIGHLIGHT_MS = 6_000;
/** The owner of unassigned lanes. Member ids are never empty. */
const UNASSIGNED = '';

/** The time at which this page first saw each lane with its current owner. */
const assignedAt = new Map();

export function showPools(cluster, pools) {
  const host = byId('pools');
  byId('legend').hidden = pools.length === 0;
  const cards = new Map([...host.children].map((card) => [card.dataset.pool, card]));
  const wanted = pools.map((pool) => {
    const card = cards.get(pool.name) ?? newCard(pool.name);
    showPool(card, pool);
    showFailures(card.querySelector('a'), cluster, pool);
    return card;
  });
  if (wanted.length !== host.children.length || wanted.some((card, n) => card !== host.children[n])) {
    host.replaceChildren(...wanted);
  }
}

function newCard(name) {
  const title = element('h2', { textContent: `Pool ${name}`, id: `pool-${name}` });
  const parts = [element('p', { className: 'tasks' }), element('ul', { className: 'workers' })];
  const card = element(
    'section',
    { className: 'card' },
    element('div', { className: 'head' }, title, element('a')),
    ...parts,
  );
  card.setAttribute('aria-labelledby', title.id);
  card.dataset.pool = name;
  return card;
}

/** A pool has either failing lanes or failed tasks. @returns an empty string if it has neither */
export function describePoolFailures({ counts, lanes }) {
  const failing = lanes.filter(({ isFailing }) => isFailing).length;
  return failing > 0 ? describeFailingLanes(failing) : describeFailures(counts);
}

/** The link to the tasks page, which names the failures if there are any. */
function showFailures(link, cluster, { name, counts, lanes }) {
  const failures = describePoolFailures({ counts, lanes });
  const state = ['failed', 'dead'].find((one) => counts?.[one] > 0) ?? 'open';
  link.href = tasksUrl({ cluster, pool: name, state });
  link.toggleAttribute('data-bad', failures !== '');
  setText(link, failures || 'Tasks');
}

function showPool(card, { name, leader, lanes, paused, trouble }) {
  setText(
    card.querySelector('.tasks'),
    trouble ? `Unknown: ${trouble}.` : `${describePause(paused)} ${describeOpenTasks(lanes)} ${ledBy(leader)}`.trim(),
  );
  const byOwner = new Map();
  for (const lane of lanes) {
    const owner = lane.owner ?? UNASSIGNED;
    byOwner.set(owner, [...(byOwner.get(owner) ?? []), { ...lane, isNew: isNew(name, lane) }]);
  }
  const host = card.querySelector('.workers');
  const rows = new Map([...host.children].map((row) => [row.dataset.owner, row]));
  const owners = [...byOwner.keys()].sort();
  const wanted = owners.map((owner) => {
    const row = rows.get(owner) ?? newRow(owner);
    showRow(row, byOwner.get(owner), lanes.length);
    return row;
  });
  host.replaceChildren(...wanted);
}

function describeOpenTasks(lanes) {
  const open = lanes.reduce((sum, lane) => sum + lane.open, 0);
  if (open === 0) return 'No task is open.';
  const prefix = lanes.some(({ isMore }) => isMore) ? 'More than ' : '';
  const oldestMs = Math.max(...lanes.map((lane) => lane.oldestMs));
  const oldest = oldestMs > 0 ? `, the oldest due for ${span(oldestMs)}` : '';
  return `${prefix}${open.toLocaleString('en-US')} ${open === 1 ? 'task is' : 'tasks are'} open${oldest}.`;
}

const ledBy = (leader) =>
  leader === undefined
    ? 'The pool has no leader, so lanes are not being reassigned.'
    : `${leader.id} has been the assigner since ${moment(leader.since)}.`;

/** Assignments that existed when the page opened are not new. */
function isNew(pool, { number, owner }) {
  const key = `${pool}#${number}`;
  const seen = assignedAt.get(key) ?? { owner, at: Number.NEGATIVE_INFINITY };
  const last = seen.owner === owner ? seen : { owner, at: Date.now() };
  assignedAt.set(key, last);
  return Date.now() - last.at < HIGHLIGHT_MS;
}

function newRow(owner) {
  const name = element('span', { className: 'name', textContent: owner === UNASSIGNED ? 'unassigned' : owner });
  const picture = document.createElementNS(SVG, 'svg');
  picture.setAttribute('aria-hidden', 'true');
  picture.setAttribute('preserveAspectRatio', 'none');
  for (const kind of ['track', 'had', 'new', 'moving']) {
    const path = document.createElementNS(SVG, 'path');
    path.setAttribute('class', kind);
    picture.append(path);
  }
  const row = element('li', {}, name, picture, element('small'));
  row.dataset.owner = owner;
  return row;
}

/** The height repeats the colour's meaning: a new lane is tall, and a revoked one is short. */
const SHAPES = { track: [0.46, 0.08], had: [0.2, 0.6], new: [0.02, 0.96], moving: [0.6, 0.2] };

function showRow(row, lanes, all) {
  const lines = Math.ceil(all / LANES_PER_LINE);
  const picture = row.querySelector('svg');
  picture.setAttribute('viewBox', `0 0 ${Math.min(all, LANES_PER_LINE)} ${lines}`);
  picture.style.height = `${lines * LINE_PX}px`;
  picture.style.maxWidth = `${Math.min(all, LANES_PER_LINE) * LINE_PX}px`;
  const kindOf = ({ isMoving, isNew: isNews }) => (isMoving ? 'moving' : isNews ? 'new' : 'had');
  for (const path of picture.children) {
    const kind = path.getAttribute('class');
    const some =
      kind === 'track'
        ? Array.from({ length: all }, (_, number) => ({ number }))
        : lanes.filter((lane) => kindOf(lane) === kind);
    path.setAttribute('d', some.map(({ number }) => cell(number, SHAPES[kind])).join(''));
  }
  const open = lanes.reduce((sum, lane) => sum + lane.open, 0);
  const moving = lanes.filter(({ isMoving }) => isMoving).length;
  const parts = [`${lanes.length} ${lanes.length === 1 ? 'lane' : 'lanes'}`, `${open.toLocaleString('en-US')} open`];
  if (moving > 0) parts.push(`${moving} moving`);
  const failing = lanes.filter(({ isFailing }) => isFailing).length;
  if (failing > 0) parts.push(`${failing} failing`);
  setText(row.querySelector('small'), parts.join(', '));
}

const cell = (number, [top, height]) =>
  `M${(number % LANES_PER_LINE) + 0.1} ${Math.floor(number / LANES_PER_LINE) + top}h.8v${height}h-.8z`;
