/** The outcomes of earlier releases that the working tree changes on purpose. */
import type { Outcome } from './programs/report.js';
import type { Release } from './project.js';

export interface Correction {
  readonly releases: readonly Release[];
  /** The file in `programs`, and the title of the program. */
  readonly program: readonly [file: string, title: string];
  /** Exactly the facts that differ, on those releases and on the working tree. */
  readonly was: Outcome;
  readonly now: Outcome;
  readonly reason: string;
  /** The heading in docs/reference/compatibility.md or the changelog. */
  readonly heading: string;
}

export const CORRECTIONS: readonly Correction[] = [
  {
    releases: ['0.1', '0.2'],
    program: ['elections', "the leader's work goes on for two leases after a shutdown"],
    was: { order: ['ada starts term 1', 'ben starts term 2', 'ada stops'] },
    now: { order: ['ada starts term 1', 'ada stops', 'ben starts term 2'] },
    reason: 'The lease expired while the work was finishing, so two leaders worked at once.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.1', '0.2', '0.3', '0.4'],
    program: ['elections', 'the work of leaderOnly() throws'],
    was: { healthy: 'skipped' },
    now: { healthy: 'west ran' },
    reason: 'A function that always failed kept its reservation, so a healthy one never ran.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['locks', 'three callers increment a counter under a mutex'],
    was: { firstToken: 'fits 32 bits' },
    now: { firstToken: 'needs 64 bits' },
    reason: 'Tokens that start at 1 would go backwards once an unused lock has expired.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['jobs', 'a job ignores its signal and finishes during a shutdown'],
    was: { results: ['skipped: stopped', 'ran'], starts: ['hour 1, try 1', 'hour 1, try 2'], errors: ['WorkFailed'] },
    now: { results: ['ran', 'skipped: done'], starts: ['hour 1, try 1'], errors: [] },
    reason: 'A job that never read its signal cannot have stopped early, so finished work ran again.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['tasks', 'a running task and a delayed one are cancelled'],
    was: { events: ['running starts', 'running runs to its end'] },
    now: { events: ['running starts', 'running is told to stop'] },
    reason: 'A cancelled task went on with its effects, and kept its slot.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'handlers ignore their signal and finish just after the grace period'],
    was: { starts: 6 },
    now: { starts: 3 },
    reason: 'A handler that never read its signal cannot have stopped early, so finished work ran again.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2', '0.3'],
    program: ['tasks', 'handlers return early on their signal after the grace period'],
    was: { starts: 3, results: Array(3).fill('done: not sent') },
    now: { starts: 6, results: Array(3).fill('done: sent') },
    reason: 'A task was done although its handler had stopped before the work.',
    heading: 'Upgrading from 0.3',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'a handler blocks the event loop past its lease, and then returns'],
    was: { starts: 5, result: 'done: repeats without limit' },
    now: { starts: 1, result: 'done: sent' },
    reason: 'Each result was thrown away, and no start was counted, so the task never ended.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2', '0.3', '0.4'],
    program: ['tasks', 'a handler blocks the event loop past its lease, and then throws on its signal'],
    was: { starts: 5, result: 'done: repeats without limit' },
    now: { starts: 2, result: 'dead' },
    reason: 'A start that a lost lease ended counted towards no limit, so the task never ended.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['tasks', 'a long task runs beside a steady backlog'],
    was: { backlog: 'stands still beside an idle worker' },
    now: { backlog: 'no task is overtaken by four backlogs' },
    reason: 'A task waited for the worker of its lane, however long that one was busy.',
    heading: 'Upgrading from 0.2',
  },
  {
    releases: ['0.4'],
    program: ['tasks', 'a long task runs beside a steady backlog'],
    was: { backlog: 'a task is overtaken by four backlogs' },
    now: { backlog: 'no task is overtaken by four backlogs' },
    reason: 'The tasks that preferred the busy worker starved for as long as newer ones arrived.',
    heading: 'Upgrading from 0.4',
  },
  {
    releases: ['0.2'],
    program: ['work-command', 'one command succeeds, one fails, and a key is reused'],
    was: { reused: 0 },
    now: { reused: 6 },
    reason: 'The new payload was dropped, and the command reported success.',
    heading: 'Upgrading from 0.2',
  },
];
