/** The live view of an election as lines of text. Pure. */
import { showSeconds } from '../../base/durations.js';
import {
  bar,
  barWidth,
  type Line,
  linesOf,
  type Style,
  type TerminalTraits,
  type TimedText,
} from '../terminal/layout.js';

/** What is shown of one candidate. */
interface CandidateView {
  readonly id: string;
  readonly status: string;
  readonly pid: number;
  readonly priority: number;
  readonly reads: number;
  readonly writes: number;
}

/** All that is shown. Ages and durations in ms. */
export interface LiveViewState {
  readonly title: string;
  readonly timings: { readonly leaseMs: number; readonly renewMs: number };
  /** The leader, or the last one: then `gone` says why it leads no more. */
  readonly leadership?: { leader: string; term: number; forMs: number; gone?: 'paused' | 'dead' | 'over' };
  /** What is left of the lease, by its holder's last report. */
  readonly leftMs: number;
  /** How long ago each of the last heartbeats landed. */
  readonly heartbeatAges: readonly number[];
  readonly candidates: readonly CandidateView[];
  /** What happened, the latest last, and at what time of day. */
  readonly events: readonly TimedText[];
  readonly broken: readonly string[];
  /** Whether the keys are explained, in the events' place. */
  readonly help: boolean;
}

/** What each key does, and in a few words. */
const KEYS: readonly (readonly [key: string, short: string, does: string])[] = [
  ['k', 'kill leader', "SIGKILL to the leader's process: its guardian vacates the office"],
  ['m', 'machine', 'as if its machine were lost, guardian and all: the lease has to run out'],
  ['p', 'pause', 'SIGSTOP to the leader, which has two writes ready'],
  ['r', 'resume', 'SIGCONT to all that are paused: their late writes are refused'],
  ['c', 'cut off', 'the leader runs on, and does not reach the table'],
  ['j', 'join', 'all that are cut off reach it again'],
  ['e', 'resign', 'the leader gives its office back'],
  ['t', 'terminate', 'SIGTERM to the leader: it closes and ends'],
  ['a', 'add', 'another candidate'],
  ['?', 'help', 'these lines, or the last events'],
  ['q', 'quit', 'ends all of it'],
];
const ALL_KEYS = KEYS.map(([key, short]) => `${key} ${short}`).join('  ');
const SHORT_KEYS = 'k kill leader  p pause  r resume  ? all keys  q quit';

const STATUS_STYLE: Record<string, Style> = {
  leading: 'green',
  contending: 'yellow',
  'stepping down': 'yellow',
  paused: 'yellow',
  'cut off': 'yellow',
  dead: 'red',
  left: 'gray',
};

/** @returns at most `rows` lines of at most `columns` seen characters each */
export function layOut(state: LiveViewState, terminal: TerminalTraits): string[] {
  const blocks: Line[] = [
    [['bold', 'Tenure'], `  ${state.title}`],
    [],
    leaderLine(state),
    leaseLine(state, terminal),
    heartbeatLine(state, terminal),
    [],
    ...candidateLines(state.candidates),
    [],
    ...state.broken.slice(0, 2).map((sentence): Line => [['red', `BROKEN  ${sentence}`]]),
  ];
  const help = state.help ? KEYS.map(([key, , does]): Line => [['bold', key], `  ${does}`]) : undefined;
  const keys = terminal.columns < ALL_KEYS.length ? SHORT_KEYS : ALL_KEYS;
  return linesOf({ blocks, events: state.events, help, keys }, terminal);
}

/** Nobody leads from the end of the lease on, or from its release: not from a crash on. */
function leaderLine({ leadership, leftMs }: LiveViewState): Line {
  if (leadership === undefined) return ['  nobody leads yet'];
  const { leader, term, forMs, gone } = leadership;
  if (gone === undefined) return [['green', `  ${leader} leads term ${term}`], `, for ${seconds(forMs)}`];
  const state = { paused: 'is paused', dead: 'is dead', over: 'leads no more' }[gone];
  if (leftMs > 0)
    return [['yellow', `  ${leader}, leader of term ${term}, ${state}`], `; its lease ends in ${seconds(leftMs)}`];
  return [['yellow', '  nobody leads'], `: ${leader}, leader of term ${term}, ${state}`];
}

function leaseLine({ leftMs, timings: { leaseMs, renewMs } }: LiveViewState, terminal: TerminalTraits): Line {
  // In good order a heartbeat lands before more than its period has gone.
  const style = leftMs > leaseMs - 2 * renewMs ? 'green' : leftMs > 0 ? 'yellow' : 'red';
  return ['  lease       ', ...bar(leftMs / leaseMs, style, terminal), `  ${seconds(leftMs)} left`];
}

/** The last heartbeats as they landed, on a line of time that moves to the left. */
function heartbeatLine({ heartbeatAges, timings: { renewMs } }: LiveViewState, terminal: TerminalTraits): Line {
  const width = barWidth(terminal);
  const [mark, none] = terminal.unicode ? ['\u2665', '\u00b7'] : ['*', '.'];
  const cells = new Array<string>(width).fill(none);
  for (const age of heartbeatAges) {
    const cell = width - 1 - Math.floor(age / (renewMs / 5));
    if (cell >= 0 && cell < width) cells[cell] = mark;
  }
  const last = heartbeatAges.length === 0 ? '' : `  ${seconds(Math.min(...heartbeatAges))} ago`;
  return ['  heartbeats  ', ['red', cells.join('')], last];
}

function candidateLines(candidates: readonly CandidateView[]): Line[] {
  const head: Line = [['gray', `  ${'candidate'.padEnd(11)}${row('state', 'process', 'priority', 'reads', 'writes')}`]];
  return [
    head,
    ...candidates.map(({ id, status, pid, priority, reads, writes }): Line => {
      const style = STATUS_STYLE[status];
      const text = `  ${id.padEnd(11)}${row(status, pid, priority, reads, writes)}`;
      return style === undefined ? [text] : [[style, text]];
    }),
  ];
}

function row(status: string, ...numbers: (string | number)[]): string {
  const [pid = '', priority = '', reads = '', writes = ''] = numbers.map(String);
  return `${status.padEnd(14)}${pid.padStart(8)}${priority.padStart(9)}${reads.padStart(7)}${writes.padStart(7)}`;
}

const seconds = (duration: number) => showSeconds(Math.max(0, duration));
