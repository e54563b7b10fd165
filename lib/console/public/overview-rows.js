/** The rows and notes of the overview's cards. It does not use the DOM. */

import { describeActivity, poolStatus } from './pool-status.js';
import { describePause, isPaused, tasksUrl } from './task-counts.js';
import { count, moment } from './units.js';

const JOB_MARKS = { ok: 'up', paused: 'draining', failed: 'down', overdue: 'down' };
const PROTOCOLS = { zookeeper: 'ZooKeeper', registry: 'Consul and Eureka' };
const NAMED = 'The console was started with names, so it looks for no others.';

const link = (page, params) => `${page}?${new URLSearchParams(params)}`;
const unknown = (detail) => ({ text: 'Unknown', detail, status: 'silent' });
const isPending = ({ value, trouble }) => value === undefined && trouble === undefined;

export function cardsOf({ isNamed, scan, elections, clusters, cellTables, locks }) {
  const scanProblem = problemOfScan(scan);
  const scanned = (id, rows) => ({
    id,
    rows,
    notes: [scanProblem ?? (rows.length === 0 && `No ${id} were found.`), isNamed && NAMED],
    isIncomplete: scanProblem !== undefined,
  });
  return [
    scanned('elections', elections.filter(({ job }) => !job).map(withNotice(electionRow))),
    scanned('jobs', elections.filter(({ job }) => job).map(withNotice(jobRow))),
    scanned('pools', clusters.flatMap(clusterRows)),
    locksCard(locks),
    cellsCard(cellTables),
  ];
}

function problemOfScan(scan) {
  if (isPending(scan)) return 'Scanning the table…';
  const advice = 'To see one, add its name to the command that started the console.';
  return scan.value > 0
    ? `The console is at its limit, and omits ${count(scan.value, 'election')}. ${advice}`
    : scan.trouble;
}

/** Adds the notice that an election's record has gone back. */
const withNotice = (rowOf) => (election) => ({ ...rowOf(election), notice: election.wentBack });

function electionRow({ name, term, leader, trouble, flapping, pausedBy }) {
  const row = { kind: 'election', name, href: link('./', { election: name }) };
  const pause = pausedBy === undefined ? '' : `. It was paused by ${pausedBy}`;
  if (trouble !== undefined) return { ...row, ...unknown(trouble + pause) };
  if (term === undefined) return { ...row, text: 'Reading…' };
  if (pausedBy !== undefined) return { ...row, text: 'Paused', detail: `By ${pausedBy}`, status: 'draining' };
  if (flapping !== undefined) return { ...row, text: 'The leader keeps changing', detail: flapping, status: 'down' };
  if (leader === undefined) return { ...row, text: 'No leader', status: 'silent' };
  return { ...row, text: `${leader} leads term ${term}`, status: 'up' };
}

function jobRow({ name, job, trouble, pausedBy }) {
  const row = { kind: 'job', name, href: link('./', { election: name }) };
  if (trouble !== undefined) return { ...row, ...unknown(trouble) };
  const pause = pausedBy === undefined ? '' : `By ${pausedBy}. `;
  const unfinished = job.unfinished === undefined ? '' : `. Unfinished firings: ${job.unfinished}`;
  const hasBacklog = job.health === 'ok' && job.unfinished !== undefined;
  return {
    ...row,
    text: hasBacklog ? `${job.headline}, but firings are unfinished` : job.headline,
    detail: `${pause}Schedule: ${job.schedule}${unfinished}`,
    status: hasBacklog ? 'silent' : JOB_MARKS[job.health],
  };
}

function locksCard(locks) {
  const card = { id: 'locks', rows: [], isIncomplete: locks !== undefined };
  if (locks === undefined) return { ...card, notes: [NAMED] };
  if (locks.value === undefined) return { ...card, notes: [locks.trouble ?? 'Scanning the table…'] };
  const { held, silent, malformed, scan, omitted, at } = locks.value;
  const unknowns = locks.value.unknown + omitted.unresolved;
  const href = 'locks.html';
  const rows = [
    held > 0 && {
      name: 'Held locks',
      href,
      text: count(held + omitted.held, 'holder'),
      detail:
        silent > 0 &&
        `${silent === held && omitted.held > 0 ? 'At least ' : ''}${silent} of them ${silent === 1 ? 'looks' : 'look'} dead`,
      status: silent > 0 ? 'silent' : 'up',
      counted: count(held + omitted.held, 'held lock'),
    },
    unknowns > 0 && {
      name: 'Keys of Once',
      href: `${href}#keys-card`,
      text: `${scan === 'complete' ? '' : 'At least '}${count(unknowns, 'key')} to resolve or forget`,
      status: 'down',
      counted: count(unknowns, 'unresolved key'),
    },
    malformed > 0 && { name: 'Records', href, text: `${malformed + omitted.malformed} cannot be read`, status: 'down' },
  ].filter(Boolean);
  const scanNotes = {
    scanning: 'Scanning the table…',
    atLimit: 'The table is too large to scan whole. Look a lock up by its name and key.',
    complete: `${rows.length === 0 ? 'No held lock and no unknown outcome' : 'Found'} in the scan of ${moment(at)}.`,
  };
  return {
    ...card,
    rows,
    notes: [locks.trouble, scanNotes[scan]],
    isIncomplete: scan !== 'complete' || locks.trouble !== undefined,
  };
}

function clusterRows({ name: cluster, members, pools }) {
  const row = { kind: 'cluster', name: cluster, href: link('cluster.html', { cluster }) };
  if (pools.trouble !== undefined) return { ...row, ...unknown(pools.trouble) };
  if (isPending(pools)) return { ...row, text: 'Waiting for the table…' };
  return [
    { ...row, ...clusterState(members, pools.value.length) },
    ...pools.value.map((pool) => poolRow(cluster, pool)),
  ];
}

/** A pool of functions has no members between its invocations, and its own row says whether tasks wait. */
function clusterState({ value, trouble }, pools) {
  if (trouble !== undefined) return unknown(trouble);
  if (value === undefined) return { text: `A cluster with ${count(pools, 'pool')}` };
  const { all, silent } = value;
  const text = `A cluster with ${count(all - silent, 'live member')} and ${count(pools, 'pool')}`;
  const detail = silent > 0 && `${count(silent, 'member')} without a heartbeat for a whole lease`;
  if (all === silent && (silent > 0 || pools === 0)) return { text, detail, status: 'down' };
  return { text, detail, ...(silent > 0 && { status: 'silent' }) };
}

function poolRow(cluster, { name: pool, counts, paused, activity, runsShards, failingLanes, trouble }) {
  const isStuck = activity?.problem !== undefined && !isPaused(paused);
  const state = ['failed', 'dead'].find((one) => !isStuck && counts?.[one] > 0) ?? 'open';
  const row = { kind: 'pool', name: `${cluster}/${pool}`, href: tasksUrl({ cluster, pool, state }) };
  if (trouble !== undefined) return { ...row, ...unknown(trouble) };
  const detail = `${describeActivity(activity, runsShards)} ${describePause(paused)}`.trim();
  return { ...row, ...poolStatus({ counts, paused, activity, runsShards, failingLanes }), detail };
}

function cellsCard(tables) {
  const rows = tables.flatMap(({ name: table, cells }) => (cells.value ?? []).map((cell) => cellRow(table, cell)));
  const notes = tables.map(({ name, cells }) => {
    if (isPending(cells)) return `Scanning table "${name}"…`;
    return cells.trouble ?? (rows.length === 0 && `Table "${name}" has no cells.`);
  });
  if (tables.length === 0) notes.push('This console does not look for cells.');
  if (rows.length === 0) notes.push('To name their table, pass --cells-table.');
  // Most users have no cells table, which is no reason to mark the page.
  const isIncomplete = tables.some(
    ({ cells }) => cells.value === undefined && !cells.trouble?.startsWith('There is no'),
  );
  return { id: 'cells', rows, notes, isIncomplete };
}

function cellRow(table, { name, protocol = '–', isServed, trouble }) {
  const row = { kind: 'cell', name, href: link('cell.html', { table, cell: name }) };
  if (trouble !== undefined) return { ...row, ...unknown(trouble) };
  const detail = `${PROTOCOLS[protocol] ?? protocol}, in table ${table}`;
  if (isServed === undefined) return { ...row, text: 'Checking…', detail };
  return { ...row, text: isServed ? 'Served' : 'Not served', detail, status: isServed ? 'up' : 'down' };
}
