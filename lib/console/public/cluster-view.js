/** The summary and the member table of the cluster page. */
import { describeLosses } from './departures.js';
import { byId, element, setText, setTitle } from './format.js';
import { describePoolFailures } from './pools.js';
import { isPaused } from './task-counts.js';
import { moment, span } from './units.js';

/** A larger cluster is truncated. */
const MAX_ROWS = 300;

const count = (n, what) => `${n.toLocaleString('en-US')} ${what}${n === 1 ? '' : 's'}`;
const statusOf = ({ isSilent, status }) => (isSilent ? 'silent' : status);

/** @param trouble the reason if the data is stale */
export function showSummary(cluster, now, trouble) {
  const isKnown = trouble === undefined;
  const headline = cluster === undefined ? 'There is no cluster yet' : count(cluster.members.length, 'member');
  const seen = cluster === undefined ? 'Unknown' : `Unknown. Last seen ${moment(cluster.readAt)}: ${headline}`;
  const needsAttention = cluster !== undefined && isTroubled(cluster);
  byId('summary').dataset.state = !isKnown ? 'unknown' : needsAttention ? 'vacant' : 'led';
  setText(byId('name'), cluster === undefined ? 'Cluster' : `Cluster ${cluster.name}`);
  setText(byId('headline'), isKnown ? headline : seen);
  setText(byId('why'), trouble ?? why(cluster));
  setTitle(byId('name').textContent);
  if (cluster === undefined) return;
  const { registrar, brake, readAt } = cluster;
  setText(byId('registrar'), registrar ? `${registrar.id}, since ${moment(registrar.since)}` : 'none');
  setText(byId('brake'), brake ? 'on' : 'off');
  setText(byId('read'), `${moment(readAt)}, ${span(now - readAt)} ago`);
}

function isTroubled(cluster) {
  const hasLosses = describeLosses(cluster) !== undefined || cluster.members.some(({ isSilent }) => isSilent);
  return hasLosses || cluster.brake || poolProblems(cluster).length > 0;
}

/** A sentence for each pool that is paused or has failures, or whose tasks are unknown. */
function poolProblems({ pools }) {
  return pools.flatMap(({ name, counts, lanes, paused, trouble }) => {
    if (trouble !== undefined) return `Pool ${name} cannot be read.`;
    const failures = describePoolFailures({ counts, lanes });
    const facts = [isPaused(paused) && 'is paused', failures && `has ${failures}`].filter(Boolean);
    return facts.length > 0 ? `Pool ${name} ${facts.join(' and ')}.` : [];
  });
}

/** Counts the members by status. It says "All up" only if nothing else is wrong. */
function statusesOf({ members }, isWell) {
  const parts = ['up', 'starting', 'draining', 'down', 'silent'].flatMap((status) => {
    const n = members.filter((member) => statusOf(member) === status).length;
    return n === 0 ? [] : `${n} ${status}`;
  });
  return parts.length === 1 && isWell ? `All ${statusOf(members[0])}.` : parts.length > 0 && `${parts.join(', ')}.`;
}

function why(cluster) {
  if (cluster === undefined) return 'A cluster is created when its first member joins.';
  const { brake, unreadable } = cluster;
  const problems = poolProblems(cluster);
  const losses = describeLosses(cluster);
  const notes = [
    statusesOf(cluster, problems.length === 0 && losses === undefined),
    losses,
    brake &&
      'Many members are unresponsive at once, which usually means a network failure, so expiry is suspended or slowed.',
    unreadable > 0 && `The records of ${count(unreadable, 'member')} cannot be read.`,
    ...problems,
  ];
  return notes.filter(Boolean).join(' ');
}

export function showClusters(names, chosen, choose) {
  const host = byId('clusters');
  host.hidden = names.length < 2;
  if (names.join() !== [...host.children].map(({ value }) => value).join()) {
    const buttons = names.map((name) => element('button', { type: 'button', value: name, textContent: name }));
    for (const button of buttons) button.addEventListener('click', () => choose(button.value));
    host.replaceChildren(...buttons);
  }
  for (const button of host.children) button.setAttribute('aria-pressed', `${button.value === chosen}`);
}

let shown = '';

/** Redraws the table only when it has changed, to preserve the user's selection. */
export function showMembers({ members = [], registrar } = {}) {
  const state = JSON.stringify([members, registrar?.id]);
  if (state === shown) return;
  shown = state;
  const zones = new Map();
  for (const member of members.slice(0, MAX_ROWS)) {
    const zone = member.zone ?? '';
    zones.set(zone, [...(zones.get(zone) ?? []), member]);
  }
  const groups = [...zones].sort(([a], [b]) => (a < b ? -1 : 1));
  const table = document.querySelector('.members');
  for (const body of [...table.tBodies]) body.remove();
  table.append(...groups.map(([zone, some]) => groupOf(zone, some, registrar?.id)));
  const more = members.length - MAX_ROWS;
  setText(byId('more'), more > 0 ? `And ${count(more, 'more member')}.` : '');
}

function groupOf(zone, members, registrar) {
  const title = zone === '' ? 'No zone' : `Zone ${zone}`;
  const head = element('th', { scope: 'rowgroup', colSpan: 4, textContent: title });
  return element('tbody', {}, element('tr', {}, head), ...members.map((member) => rowOf(member, registrar)));
}

function rowOf(member, registrar) {
  const { id, address = '–', joinedAt, isSilent, why } = member;
  const name = element('th', { scope: 'row', textContent: id });
  if (id === registrar && !isSilent) name.append(element('small', { textContent: ' registrar' }));
  const status = element('td', { textContent: statusOf(member) });
  if (why !== undefined) status.append(element('small', { textContent: ` ${why}` }));
  status.dataset.status = statusOf(member);
  const since = element('td', {}, element('time', { textContent: moment(joinedAt) }));
  return element('tr', {}, name, status, element('td', { textContent: address }), since);
}
