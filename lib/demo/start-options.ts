/** The options of `npm start`, checked in one place: a sentence for people, never a stack. */
import { isTenureError } from '../base/errors.js';
import { resolveTimings, type Timings } from '../lease/timing.js';
import type { EngineName } from '../local/engine/engine.js';
import { BadArguments, oneOf, parseArguments, unusable, wholeNumber } from '../local/process/arguments.js';

/** Shorter than the library's own, so that a failover is a matter of seconds and the tour brisk. */
const DEFAULT_LEASE_MS = 3_000;
const MAX_CANDIDATES = 9;
const ENGINES: readonly EngineName[] = ['dynoxide', 'dynamodb-local', 'endpoint'];

const MAX_TASKS = 100_000;

const OPTIONS = {
  tour: { type: 'boolean' },
  cluster: { type: 'boolean' },
  cell: { type: 'boolean' },
  tasks: { type: 'string' },
  help: { type: 'boolean', short: 'h' },
  lease: { type: 'string' },
  heartbeat: { type: 'string' },
  engine: { type: 'string' },
  candidates: { type: 'string' },
} as const;

export interface StartOptions {
  readonly tour: boolean;
  readonly help: boolean;
  /** A cluster at work is shown, and not an election. */
  readonly cluster: boolean;
  /** ZooKeeper's own clients are shown, on a cell. */
  readonly cell: boolean;
  /** How many tasks it is given. */
  readonly tasks: number;
  readonly timings: Timings;
  readonly engine: EngineName | undefined;
  readonly candidates: number;
  /** The command that does the same again. */
  readonly again: string;
}

export const HELP = `Tenure on this machine: real processes elect a leader on DynamoDB, lose it, and elect the next.

  npm start                       on a terminal: watch, and kill, pause or add candidates by a key
  npm start -- --tour             a narrated tour that ends by itself (so does npm start without a terminal)
  npm start -- --cluster          a cluster at work: a thousand tasks, while processes are killed and paused
  npm start -- --cell             ZooKeeper's own clients elect a leader on a table, through gateways that are killed

  --lease MS                      the lease, in ms (${DEFAULT_LEASE_MS}; the library's own default is 10000)
  --heartbeat MS                  the heartbeat period, in ms (3/10 of the lease)
  --engine NAME                   ${ENGINES.join(', ')} (dynoxide, or AWS_ENDPOINT_URL_DYNAMODB if on loopback)
  --candidates N                  how many candidates to start with, 2 to ${MAX_CANDIDATES} (3)
  --tasks N                       with --cluster: how many tasks, 10 to ${MAX_TASKS} (1000)
  --help                          this text
`;

/** @throws BadArguments naming what was expected and what came, in the library's own words where it is the judge */
export function parseOptions(argv: readonly string[]): StartOptions {
  const given = parseArguments(argv, OPTIONS, 'npm start');
  const leaseMs = milliseconds('--lease', given.lease, '--lease 3000');
  const renewMs = milliseconds('--heartbeat', given.heartbeat, '--heartbeat 900');
  const { cluster = false, cell = false } = given;
  if (cluster && cell) throw new BadArguments('--cluster and --cell exclude each other: leave one of them out.');
  if (!cluster && given.tasks !== undefined) {
    throw new BadArguments('--tasks is for npm start with --cluster: leave it out, or add that.');
  }
  if ((cluster || cell) && given.candidates !== undefined) {
    const other = cluster ? '--cluster' : '--cell';
    throw new BadArguments(`--candidates is for npm start without ${other}: leave one of them out.`);
  }
  const candidates = wholeNumber('--candidates', given.candidates ?? '3', 2, MAX_CANDIDATES);
  return {
    tour: given.tour ?? false,
    help: given.help ?? false,
    cluster,
    cell,
    tasks: wholeNumber('--tasks', given.tasks ?? '1000', 10, MAX_TASKS),
    timings: timings(leaseMs ?? DEFAULT_LEASE_MS, renewMs),
    engine: oneOf('--engine', given.engine, ENGINES),
    candidates,
    again: ['npm start --', ...(given.tour ? [] : ['--tour']), ...argv].join(' '),
  };
}

function milliseconds(option: string, text: string | undefined, example: string): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d+$/.test(text)) throw unusable(option, text, `a whole number of milliseconds, such as ${example}`);
  return Number(text);
}

function timings(leaseMs: number, renewMs: number | undefined): Timings {
  try {
    return resolveTimings({ leaseMs, renewMs });
  } catch (error) {
    if (isTenureError(error, 'BadOption')) throw new BadArguments(error.message);
    throw error;
  }
}
