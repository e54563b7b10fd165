/** Parses the options of `npm run nemesis`. */

import type { EngineName } from '../../../lib/local/engine/engine.js';
import { BadArguments, oneOf, parseArguments, parseInteger } from '../../../lib/local/process/arguments.js';
import { PEERS, type PeerName } from './messages.js';
import { MIN_LEASE_MS, STEADY_LEASE_MS } from './timings.js';

const SUBJECTS = ['workers', 'gateways', 'locks', 'postgres', 'saves', 'groups', 'containers', 'commands'] as const;

export interface Settings {
  readonly seconds: number;
  /** For all but elections: how many faults of each kind. */
  readonly each: number;
  readonly seed: number;
  /** Undefined: as many as the machine allows. */
  readonly elections: number | undefined;
  readonly processes: number;
  /** Undefined: as short as the machine allows. */
  readonly leaseMs: number | undefined;
  /** Undefined: the first that is available. */
  readonly engine: EngineName | undefined;
  /** Another library to run under the same faults, instead of Tenure. */
  readonly peer: PeerName | undefined;
  /** The subject to test instead of elections. */
  readonly subject: (typeof SUBJECTS)[number] | undefined;
  readonly help: boolean;
}

const OPTIONS = {
  seconds: { type: 'string' },
  each: { type: 'string' },
  seed: { type: 'string' },
  elections: { type: 'string' },
  processes: { type: 'string' },
  lease: { type: 'string' },
  engine: { type: 'string' },
  peer: { type: 'string' },
  workers: { type: 'boolean' },
  gateways: { type: 'boolean' },
  locks: { type: 'boolean' },
  postgres: { type: 'boolean' },
  saves: { type: 'boolean' },
  groups: { type: 'boolean' },
  containers: { type: 'boolean' },
  commands: { type: 'boolean' },
  help: { type: 'boolean', short: 'h' },
} as const;

const ENGINES: readonly EngineName[] = ['dynamodb-local', 'dynoxide', 'endpoint'];

export const HELP = `npm run nemesis -- [options]     injects faults into real processes, and checks the guarantees

  --seconds N     for elections: how long faults are injected (default 60)
  --each N        for all but elections: how many faults of each kind (default 4, and 12 for saves and groups)
  --seed S        repeats the faults, but not their exact timing (default: random, and printed)
  --elections N   the number of elections, 1 to 500 (default: 32, or fewer on a busy machine)
  --processes N   the number of processes, 2 to 32; each election has three candidates (default 6)
  --lease MS      the lease, ${MIN_LEASE_MS} to 60000 (default: the shortest that the machine sustains,
                  or ${STEADY_LEASE_MS} for containers and commands)
  --engine NAME   ${ENGINES.join(', ')} (default: the first that is available)
  --peer NAME     counts another library's violations under the same faults (${PEERS.join(', ')})
  --workers       the workers of a pool, instead of elections
  --gateways      the gateways of a cell, instead of elections
  --locks         updates under a keyed mutex, instead of elections
  --postgres      the same updates in PostgreSQL, with tenure/postgres
  --saves         a checkpoint's saves with items and an operator's changes and pauses, instead of elections
  --groups        concurrent fenced writes with group commit, instead of elections
  --containers    leaders in containers whose children do the work, instead of elections
  --commands      the commands of tasks and jobs while their service is stopped, instead of elections
  --help          this text

Exits with 1 if a guarantee was violated or a planted bug was not caught. With --peer it always exits with 0.\n`;

/** @throws BadArguments naming what was expected and what came */
export function parseOptions(argv: readonly string[]): Settings {
  const given = parseArguments(argv, OPTIONS, 'npm run nemesis');
  const whole = (name: 'seconds' | 'each' | 'seed' | 'elections' | 'processes' | 'lease', min: number, max: number) => {
    const text = given[name];
    return text === undefined ? undefined : parseInteger(`--${name}`, text, min, max);
  };
  const [subject, second] = SUBJECTS.filter((name) => given[name]);
  if (second !== undefined) {
    throw new BadArguments(`Expected one thing to test, but got --${subject} and --${second}. Run them in turn.`);
  }
  return {
    seconds: whole('seconds', 1, 86_400) ?? 60,
    each: whole('each', 1, 1_000) ?? (subject === 'saves' || subject === 'groups' ? 12 : 4),
    seed: whole('seed', 0, 2 ** 31) ?? Number(process.env.TENURE_SEED ?? Math.floor(Math.random() * 1_000_000)),
    elections: whole('elections', 1, 500),
    processes: whole('processes', 2, 32) ?? 6,
    leaseMs: whole('lease', MIN_LEASE_MS, 60_000),
    engine: oneOf('--engine', given.engine, ENGINES),
    peer: oneOf('--peer', given.peer, PEERS),
    subject,
    help: given.help ?? false,
  };
}

/** The settings that depend on the machine's speed. */
export interface RunSize {
  readonly elections: number;
  readonly leaseMs: number;
}

/** The command that repeats this run. */
export function commandOf(
  { seconds, each, seed, processes, peer, subject }: Settings,
  { elections, leaseMs }: RunSize,
): string {
  const whose = peer === undefined ? '' : ` --peer ${peer}`;
  const start = `npm run nemesis -- --seed ${seed} --lease ${leaseMs}`;
  if (subject === 'saves' || subject === 'groups')
    return `${start} --${subject} --each ${each} --elections ${elections}`;
  if (subject !== undefined) return `${start} --${subject} --each ${each}`;
  return `${start} --seconds ${seconds} --elections ${elections} --processes ${processes}${whose}`;
}
