/** The options of `npm run bench`. */
import { parseArgs } from 'node:util';
import type { EngineName } from '../lib/local/engine/engine.js';
import { changedSince } from '../test/runner/files.mjs';
import { PARTS, type Part } from './parts.js';
import { measuresAny } from './subjects.js';

export interface Options {
  /** Whether to take small samples. */
  readonly quick: boolean;
  /** Whether to publish the results: in `results.json`, the picture and the docs. */
  readonly save: boolean;
  readonly only: readonly Part[];
  /** Overrides the engine of the parts that use the fastest one by default. */
  readonly engine: EngineName | undefined;
}

/** @throws Error for an unknown argument */
export function readOptions(args: readonly string[], changes: (commit: string) => string[] = changedSince): Options {
  const { values } = parseArgs({
    args: [...args],
    options: {
      quick: { type: 'boolean', default: false },
      save: { type: 'boolean', default: false },
      only: { type: 'string' },
      since: { type: 'string' },
      engine: { type: 'string' },
    },
  });
  const named = values.only === undefined ? PARTS : values.only.split(',').map(partNamed);
  const changed = values.since === undefined ? undefined : changes(values.since);
  const only = named.filter((part) => changed === undefined || measuresAny(part, changed));
  const engine = values.engine as EngineName | undefined; // startEngine() rejects an unknown name
  if (values.save && (values.quick || engine !== undefined)) {
    throw new Error('--save publishes full samples on the default engines. Leave out --quick and --engine.');
  }
  return { quick: values.quick, save: values.save || args.length === 0, only, engine };
}

function partNamed(name: string): Part {
  const part = PARTS.find((one) => one === name.trim());
  if (part === undefined) throw new Error(`There is no part "${name}". The parts are ${PARTS.join(', ')}.`);
  return part;
}
