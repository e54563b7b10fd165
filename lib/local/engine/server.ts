/**
 * Runs a local server as a child process on a loopback port, with its output captured. It ends on `stop()` or with this
 * process.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { request as httpsRequest } from 'node:https';
import { createServer } from 'node:net';
import { scheduler } from 'node:timers/promises';
import { http } from '../../base/node-http.js';
import { describeExit, Subprocess, tailOf } from '../process/subprocess.js';

const START_TIMEOUT_MS = 60_000;
const PROBE_TIMEOUT_MS = 2_000;
const PROBE_EVERY_MS = 20;
const FIRST_PORT = 20_000;
const PORT_COUNT = 12_000;
const SHUTDOWN_TIMEOUT_MS = 5_000;
const PORT_ATTEMPTS = 5;
const MAX_OUTPUT_CHARS = 4_000;

interface Command {
  readonly file: string;
  readonly args: readonly string[];
}

/** Builds the command for a server that listens only on this address. */
type CommandAt = (port: number, host: string) => Command;

/** The result of looking for an engine: how to start it, or why it cannot run. */
export type EngineProbe =
  | {
      readonly title: string;
      readonly traits: string;
      /** Why it is available, for the user. */
      readonly found: string;
      /** Downloads anything that is missing, and returns the start command. */
      readonly prepare: (onProgress: (line: string) => void, file?: string) => Promise<CommandAt>;
      /** It allows requests from any web origin, so it has to run behind the origin guard. */
      readonly allowsAnyOrigin?: boolean;
    }
  | { readonly title: string; readonly missing: string };

export interface Server {
  readonly endpoint: string;
  readonly pid: number;
  /** Kills the process and waits for it to exit. Idempotent. */
  stop(): Promise<void>;
  /** Resolves when the process has exited, with its exit status and last output. Keeps the event loop alive until then. */
  untilExit(): Promise<string>;
}

export interface ServerOptions {
  /** The server's name in messages. */
  readonly title: string;
  readonly command: CommandAt;
  /** Requires this port. Default: a free one. */
  readonly port?: number | undefined;
  /** The loopback address to listen on. Default `127.0.0.1`. */
  readonly host?: string;
  /** The server has data on disk, so `stop()` lets it shut down cleanly before killing it. */
  readonly isPersistent?: boolean;
}

/**
 * Starts a server and waits until it responds to HTTP. If another process takes the chosen port first, it retries with
 * a new one.
 */
export async function startServer(options: ServerOptions): Promise<Server> {
  const { host = '127.0.0.1' } = options;
  for (let attempt = 1; ; attempt++) {
    const port = options.port ?? (await freePort(host));
    if (options.port !== undefined && !(await isFree(port, host))) {
      throw new Error(`${options.title} cannot listen on port ${port} of ${host}, which is taken. Choose another.`);
    }
    try {
      return await startOn(host, port, options);
    } catch (error) {
      const lostRace = error instanceof EarlyExit && /\bin use\b/i.test(error.output);
      if (!lostRace || options.port !== undefined || attempt === PORT_ATTEMPTS) throw error;
    }
  }
}

/** Waits for any HTTP response from `endpoint`. `check` runs before each attempt, and may throw to give up early. */
export async function untilAnswers(endpoint: string, check: () => void = () => {}): Promise<void> {
  const limit = AbortSignal.timeout(START_TIMEOUT_MS);
  for (;;) {
    check();
    const failure = await probe(endpoint);
    if (failure === undefined) return check();
    if (limit.aborted)
      throw new Error(`nothing answered at ${endpoint} within ${START_TIMEOUT_MS / 1000} s (${failure})`);
    await scheduler.wait(PROBE_EVERY_MS);
  }
}

class EarlyExit extends Error {
  constructor(
    title: string,
    how: string,
    readonly output: string,
  ) {
    super(`${title} ended (${how}) before it answered. ${tailOf(output)}`);
  }
}

async function startOn(host: string, port: number, options: ServerOptions): Promise<Server> {
  const { title, command, isPersistent = false } = options;
  const { file, args } = command(port, host);
  // Detached, so that Ctrl-C reaches only this process, which may still need the server to shut down cleanly. On
  // Windows a hidden console has the same effect, and only an attached child ends with its parent.
  const detached = process.platform !== 'win32';
  let failure: string | undefined;
  const server = new Subprocess(file, args, {
    detached,
    env: Object.fromEntries(Object.entries(process.env).filter(([name]) => !name.startsWith('AWS_'))), // it needs no credentials
    maxOutputChars: MAX_OUTPUT_CHARS,
    onError: (error) => {
      failure = error.message;
    },
  });
  server.unref();
  const stop = () => kill(server, isPersistent);
  const endpoint = `http://${host}:${port}`;
  try {
    await untilAnswers(endpoint, () => {
      if (server.isClosed) throw new EarlyExit(title, failure ?? describeExit(server.exit!), server.output);
    });
  } catch (error) {
    await stop();
    if (error instanceof EarlyExit) throw error;
    throw new Error(`${title} did not start: ${(error as Error).message}. ${server.lastOutput}`, { cause: error });
  }
  const untilExit = async () => {
    server.child.ref();
    return `${title} ended (${describeExit(await server.exited)}). ${server.lastOutput}`;
  };
  return { endpoint, pid: server.pid, stop, untilExit };
}

async function kill(server: Subprocess, gracefully: boolean): Promise<void> {
  server.child.ref();
  if (gracefully) {
    // On SIGTERM SQLite moves its write-ahead log into the database file, so a copy of that file alone is complete.
    await Promise.race([server.end('SIGTERM'), once(AbortSignal.timeout(SHUTDOWN_TIMEOUT_MS), 'abort')]);
  }
  // SIGKILL also ends a process that is stopped or stuck.
  await server.end('SIGKILL');
}

/** Sends one request. Returns the reason for its failure, or undefined if there was a response. */
function probe(endpoint: string): Promise<string | undefined> {
  const request = endpoint.startsWith('https:') ? httpsRequest : http.request;
  return new Promise((resolve) => {
    request(endpoint, { agent: false, signal: AbortSignal.timeout(PROBE_TIMEOUT_MS) }, (response) => {
      response.on('error', () => {}).resume();
      resolve(undefined);
    })
      .on('error', (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message))
      .end();
  });
}

/** The ports that have been picked, counted from a random start so that concurrent processes seldom collide. */
let picks = randomInt(PORT_COUNT);

/**
 * Picks a free port below the ephemeral range, so that no outgoing connection takes it before the server does. Ports
 * are picked in turn, because the server of an earlier one may not listen yet.
 */
export async function freePort(host: string): Promise<number> {
  for (;;) {
    const port = FIRST_PORT + (picks++ % PORT_COUNT);
    if (await isFree(port, host)) return port;
  }
}

export function isFree(port: number, host: string): Promise<boolean> {
  return new Promise((resolve) => {
    const server = createServer();
    server.once('error', () => resolve(false));
    server.listen({ port, host, exclusive: true }, () => server.close(() => resolve(true)));
  });
}
