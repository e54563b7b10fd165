/** The options of `npm run bench`, and the sample sizes of a full and a `--quick` run. */
import { parseArgs } from 'node:util';
import type { EngineName } from '../lib/local/engine/engine.js';

export const PARTS = [
  'failover',
  'handover',
  'requests',
  'lost-replies',
  'scale',
  'cpu',
  'guardian',
  'wake',
  'import',
  'workforce',
  'membership',
  'queues',
  'tasks',
  'task-scaling',
  'zookeeper',
  'gateways',
  'etcd',
  'registry-reads',
  'registry-dns',
  'registry-lifetimes',
  'release-task',
  'release-import',
  'release-command',
  'release-hand-over',
  'release-budget',
  'release-snapshot-share',
  'release-snapshot-cpu',
  'release-snapshot-cpu-checked',
  'release-snapshot-cpu-old',
  'release-idle',
] as const;
export type Part = (typeof PARTS)[number];

/** The sample sizes for each system. */
export interface SampleSizes {
  readonly crashes: number;
  readonly closes: number;
  readonly resigns: number;
  readonly handOvers: number;
  readonly quietMs: number;
  /** The length of the period in which every heartbeat's reply is lost. */
  readonly lossyMs: number;
  /** How long a process with many elections is measured once it leads them all. */
  readonly scaleMs: number;
  /** How often a new process imports each module. */
  readonly starts: number;
}

const FULL: SampleSizes = {
  crashes: 24,
  closes: 16,
  resigns: 12,
  handOvers: 30,
  quietMs: 45_000,
  lossyMs: 240_000,
  scaleMs: 20_000,
  starts: 61,
};
const QUICK: SampleSizes = {
  crashes: 3,
  closes: 3,
  resigns: 3,
  handOvers: 3,
  quietMs: 12_000,
  lossyMs: 10_000,
  scaleMs: 6_000,
  starts: 5,
};

export interface Options {
  readonly quick: boolean;
  /** Whether to publish the results: in `results.json`, the picture and the docs. */
  readonly save: boolean;
  readonly only: readonly Part[];
  readonly amount: SampleSizes;
  /** Overrides the engine of the parts that use the fastest one by default. */
  readonly engine: EngineName | undefined;
}

export const USAGE = `npm run bench [-- --quick] [-- --save] [-- --engine dynamodb-local] [-- --only ${PARTS.join(',')}]`;

/** @throws Error with the usage, for an unknown argument */
export function readOptions(args: readonly string[]): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean', default: false },
      save: { type: 'boolean', default: false },
      only: { type: 'string' },
      engine: { type: 'string' },
    },
  });
  const only = values.only === undefined ? [...PARTS] : values.only.split(',').flatMap(partsNamed);
  const engine = values.engine as EngineName | undefined; // startEngine() rejects an unknown name
  if (values.save && (values.quick || engine !== undefined)) {
    throw new Error('--save publishes full samples on the default engines. Leave out --quick and --engine.');
  }
  return {
    quick: values.quick,
    save: values.save || args.length === 0,
    only,
    amount: values.quick ? QUICK : FULL,
    engine,
  };
}

/** A name such as `registry` or `release` also names all parts that start with it and a hyphen. */
function partsNamed(name: string): Part[] {
  const parts = PARTS.filter((one) => one === name.trim() || one.startsWith(`${name.trim()}-`));
  if (parts.length === 0) throw new Error(`There is no part "${name}". Use: ${USAGE}`);
  return parts;
}
