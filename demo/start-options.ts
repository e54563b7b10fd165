/** Parses and validates the options of `npm start`. */
import { isTenureError } from '../lib/base/errors.js';
import { resolveTimings, type Timings } from '../lib/lease/timing.js';
import type { EngineName } from '../lib/local/engine/engine.js';
import { BadArguments, invalidArgument, oneOf, parseArguments, parseInteger } from '../lib/local/process/arguments.js';
import { DEFAULT_PROTOCOL, PROTOCOLS, type ProtocolName } from '../lib/names/protocols.js';

/** Shorter than the library's default, so that a failover takes only a few seconds. */
const DEFAULT_LEASE_MS = 3_000;
const MAX_CANDIDATES = 9;
const ENGINES: readonly EngineName[] = ['dynoxide', 'dynamodb-local', 'endpoint'];

const MAX_TASKS = 100_000;

const OPTIONS = {
  tour: { type: 'boolean' },
  cluster: { type: 'boolean' },
  lambda: { type: 'boolean' },
  cell: { type: 'string' },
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
  /** Runs the cluster demo instead of the election demo. */
  readonly cluster: boolean;
  /** Runs the cell demo instead of the election demo. */
  readonly cell: boolean;
  /** Runs the tour of the Lambda functions instead of the election demo. */
  readonly lambda: boolean;
  readonly protocol: ProtocolName;
  /** The number of tasks in the cluster demo. */
  readonly tasks: number;
  readonly timings: Timings;
  readonly engine: EngineName | undefined;
  readonly candidates: number;
  /** The command that reproduces this run. */
  readonly reproduceCommand: string;
}

export const HELP = `Runs a local demo of Tenure, with real processes and a local DynamoDB.

  npm start                       an interactive election: press keys to kill, pause or add candidates
  npm start -- --tour             a narrated tour that needs no input (the default without a terminal)
  npm start -- --lambda           a failover of Lambda functions, told at reading pace (with --tour: at once)
  npm start -- --cluster          a cluster runs a thousand tasks while its members are killed and paused
  npm start -- --cell             stock ZooKeeper clients elect a leader, and survive the crash of a gateway
  npm start -- --cell etcd        the same with stock etcd clients
  npm start -- --cell registry    the same with stock clients of Consul and Eureka

  --lease MS                      the lease, in ms (${DEFAULT_LEASE_MS}; the library's default is 10000)
  --heartbeat MS                  the heartbeat period, in ms (3/10 of the lease)
  --engine NAME                   ${ENGINES.join(', ')} (dynoxide, or AWS_ENDPOINT_URL_DYNAMODB if on loopback)
  --candidates N                  how many candidates to start with, 2 to ${MAX_CANDIDATES} (3)
  --tasks N                       with --cluster: how many tasks, 10 to ${MAX_TASKS} (1000)
  --help                          this text
`;

/** @throws BadArguments */
export function parseOptions(argv: readonly string[]): StartOptions {
  // Node's parser has no optional values.
  const isBareCell = (word: string, at: number) => word === '--cell' && (argv[at + 1] ?? '-').startsWith('-');
  const words = argv.map((word, at) => (isBareCell(word, at) ? `--cell=${DEFAULT_PROTOCOL}` : word));
  const given = parseArguments(words, OPTIONS, 'npm start');
  const leaseMs = milliseconds('--lease', given.lease, '--lease 3000');
  const renewMs = milliseconds('--heartbeat', given.heartbeat, '--heartbeat 900');
  const { cluster = false, lambda = false } = given;
  const cell = given.cell !== undefined;
  if (cluster && cell) throw new BadArguments('--cluster and --cell are mutually exclusive.');
  if (lambda && (cluster || cell)) throw new BadArguments('--lambda cannot be combined with --cluster or --cell.');
  if (lambda && given.engine === 'endpoint') {
    throw new BadArguments('--lambda runs only on a local engine. Leave out --engine endpoint.');
  }
  if (!cluster && given.tasks !== undefined) {
    throw new BadArguments('--tasks requires --cluster.');
  }
  if ((cluster || cell) && given.candidates !== undefined) {
    const other = cluster ? '--cluster' : '--cell';
    throw new BadArguments(`--candidates cannot be combined with ${other}.`);
  }
  const candidates = parseInteger('--candidates', given.candidates ?? '3', 2, MAX_CANDIDATES);
  return {
    tour: given.tour ?? false,
    help: given.help ?? false,
    cluster,
    cell,
    lambda,
    protocol: oneOf('--cell', given.cell, Object.keys(PROTOCOLS) as ProtocolName[]) ?? DEFAULT_PROTOCOL,
    tasks: parseInteger('--tasks', given.tasks ?? '1000', 10, MAX_TASKS),
    timings: timings(leaseMs ?? DEFAULT_LEASE_MS, renewMs),
    engine: oneOf('--engine', given.engine, ENGINES),
    candidates,
    reproduceCommand: ['npm start --', ...(given.tour ? [] : ['--tour']), ...argv].join(' '),
  };
}

function milliseconds(option: string, text: string | undefined, example: string): number | undefined {
  if (text === undefined) return undefined;
  if (!/^\d+$/.test(text)) throw invalidArgument(option, text, `a whole number of milliseconds, such as ${example}`);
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
