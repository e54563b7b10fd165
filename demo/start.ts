/** `npm start`: starts a local DynamoDB, runs one of the demos on it, and cleans up. */
import { constants } from 'node:os';
import { formatExactMs } from '../lib/base/durations.js';
import { createTable } from '../lib/dynamo/table.js';
import { ENDPOINT_VARIABLE } from '../lib/local/engine/client.js';
import { type Engine, engineClient, startEngine } from '../lib/local/engine/engine.js';
import { isolateFromAws } from '../lib/local/engine/isolate-from-aws.js';
import { BadArguments } from '../lib/local/process/arguments.js';
import { watchNpmParent } from '../lib/local/process/npm-parent.js';
import { showCell } from './cell/show.js';
import { showCluster } from './cluster/show.js';
import { showElection } from './election/show.js';
import { showLambda } from './lambda/show.js';
import type { Stage } from './stage.js';
import { HELP, parseOptions, type StartOptions } from './start-options.js';
import { timePrefix } from './tour.js';

const TABLE = 'tenure-start';
const SIGNALS = ['SIGINT', 'SIGTERM', 'SIGHUP'] as const;

/** @returns the exit code: 0 on success, 1 on failure, 2 for invalid arguments, 128 + n for signal n */
export async function main(argv: readonly string[]): Promise<number> {
  let options: StartOptions;
  try {
    options = parseOptions(argv);
  } catch (error) {
    if (!(error instanceof BadArguments)) throw error;
    console.error(error.message);
    return 2;
  }
  if (options.help) {
    console.log(HELP);
    return 0;
  }
  // Only an explicit `--engine endpoint` may reach a DynamoDB beyond this machine.
  if (options.engine !== 'endpoint') {
    const endpoint = process.env[ENDPOINT_VARIABLE];
    isolateFromAws();
    if (endpoint && process.env[ENDPOINT_VARIABLE] === undefined) {
      console.error(
        `${ENDPOINT_VARIABLE} is ignored, because it is not a loopback URL. To use it, add --engine endpoint.`,
      );
    }
  }
  const stop = new AbortController();
  const release = catchSignals(stop);
  try {
    return await start(options, stop.signal);
  } finally {
    release();
  }
}

async function start(options: StartOptions, signal: AbortSignal): Promise<number> {
  const log = timestampedLogger();
  const isLive = !options.tour && isTerminal();
  let engine: Engine | undefined;
  try {
    engine = await startEngine({ engine: options.engine, prefer: 'dynoxide', onProgress: log });
    // The Lambda tour names the engine and the timings in its story.
    if (!options.lambda) {
      log(engine.line);
      log(timingsLine(options));
    }
    const { endpoint } = engine;
    const client = engineClient(endpoint);
    await createTable({ client, tableName: TABLE });
    // An existing table may already hold an election named "demo".
    const name = engine.name === 'endpoint' ? `demo-${Date.now().toString(36)}` : 'demo';
    const show = demoOf(options);
    const title = engine.line.replace(/ \(.*/, '');
    const stage = { options, endpoint, title, client, tableName: TABLE, name, isLive, log, print: console.log, signal };
    const passed = await show(stage);
    client.destroy();
    return passed ? 0 : 1;
  } catch (error) {
    if (signal.aborted) return 128 + (constants.signals[signal.reason as NodeJS.Signals] ?? 0);
    console.error(`\n${error instanceof Error ? error.message : error}`);
    console.error(`To reproduce: ${options.reproduceCommand}`);
    return 1;
  } finally {
    await engine?.stop();
  }
}

function demoOf({ cell, cluster, lambda }: StartOptions): (stage: Stage) => Promise<boolean> {
  if (lambda) return showLambda;
  if (cell) return showCell;
  return cluster ? showCluster : showElection;
}

function timingsLine({ timings: { leaseMs, renewMs } }: StartOptions): string {
  const shorter = leaseMs < 10_000 ? " (the library's default is 10,000 ms; change it with --lease)" : '';
  return `lease ${formatExactMs(leaseMs)}, heartbeat every ${formatExactMs(renewMs)}${shorter}`;
}

function isTerminal(): boolean {
  return Boolean(process.stdin.isTTY && process.stdout.isTTY) && process.env.TERM !== 'dumb';
}

/** Prints lines with the time since the start. */
function timestampedLogger(): (line: string) => void {
  const startedAt = performance.now();
  return (line) => console.log(timePrefix(performance.now() - startedAt) + line);
}

/**
 * The first signal starts a graceful shutdown, and the second exits immediately. A closed output pipe (`npm start |
 * head`) and the exit of npm also start the shutdown.
 */
function catchSignals(stop: AbortController): () => void {
  const caught = (signal: NodeJS.Signals) => {
    if (stop.signal.aborted) process.exit(128 + constants.signals[signal]);
    stop.abort(signal);
  };
  const onBrokenPipe = () => stop.abort('SIGPIPE');
  for (const signal of SIGNALS) process.on(signal, caught);
  process.stdout.on('error', onBrokenPipe);
  const unwatch = watchNpmParent(() => stop.abort('SIGTERM'));
  return () => {
    unwatch();
    for (const signal of SIGNALS) process.off(signal, caught);
    process.stdout.off('error', onBrokenPipe);
  };
}
