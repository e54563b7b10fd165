/**
 * Starts the engines once per test run, for all its tiers: DynamoDB Local if Java and Maven are available, and dynoxide for the contract
 * tests. The main one has DynamoDB's rule for transaction conflicts. Prints which engines run, and why.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { performance } from 'node:perf_hooks';
import type { ProvidedContext } from 'vitest';
import type { TestProject } from 'vitest/node';
import { type Engine, startEngine } from '../../lib/local/engine/engine.js';
import { withConflicts } from './dynamo-rules/conflict-proxy.js';

declare module 'vitest' {
  interface ProvidedContext {
    /** The main engine and the second one, or the reason why the second is missing. */
    engines: { main: { name: string; endpoint: string }; dynoxide: { endpoint?: string; missing?: string } };
    /** The path of the built package, which is built on first use. */
    builtPackage: string;
  }
}

/** Each tier loads its own copy of this module. */
const STARTED = Symbol.for('tenure.test.engines');

export default async function setup(project: TestProject): Promise<(() => Promise<void>) | undefined> {
  const run = project.vitest as { [STARTED]?: ProvidedContext };
  let stop: (() => Promise<void>) | undefined;
  if (run[STARTED] === undefined) ({ context: run[STARTED], stop } = await start());
  project.provide('engines', run[STARTED].engines);
  project.provide('builtPackage', run[STARTED].builtPackage);
  return stop; // vitest calls it after the last tier
}

async function start(): Promise<{ context: ProvidedContext; stop(): Promise<void> }> {
  const began = performance.now();
  const onProgress = (line: string) => console.log(`[engines] ${line}`);
  const engine = await startEngine({ onProgress });
  // `npm run contract:aws` must see the account's own conflicts.
  const main = process.env.ACCOUNT_UNDER_TEST ? engine : await withConflicts(engine);
  onProgress(main.line);
  const second = await secondEngine(main);
  if ('missing' in second) onProgress(`the store's contract is not run on dynoxide: ${second.missing}`);
  else if (second !== main) onProgress(second.line);
  onProgress(`ready after ${((performance.now() - began) / 1000).toFixed(1)} s`);
  const engines = {
    main: { name: main.name, endpoint: main.endpoint },
    dynoxide: 'missing' in second ? { missing: second.missing } : { endpoint: second.endpoint },
  };
  const folder = mkdtempSync(join(tmpdir(), 'tenure-package-'));
  const stop = async () => {
    rmSync(folder, { recursive: true, force: true });
    await main.stop();
    if (!('missing' in second)) await second.stop();
  };
  return { context: { engines, builtPackage: join(folder, 'tenure') }, stop };
}

async function secondEngine(main: Engine): Promise<Engine | { missing: string }> {
  if (main.name === 'dynoxide') return main;
  try {
    return await startEngine({ engine: 'dynoxide' });
  } catch (error) {
    return { missing: (error as Error).message };
  }
}
