/**
 * A candidate process with a guardian. Its lease is one minute, so a release within seconds cannot be an expiry. The
 * parent sends a message to choose a fault.
 */
import childProcess, { type ChildProcess, type SpawnOptions } from 'node:child_process';
import { syncBuiltinESMExports } from 'node:module';
import { isMainThread, parentPort, Worker, workerData } from 'node:worker_threads';
import { Election, type Leadership } from '../../lib/index.js';

export interface GuardedTask {
  readonly name: string;
  readonly tableName: string;
}

export type ProcessFault = keyof typeof FAULTS;
export type GuardedReport = 'leads' | 'heartbeat' | 'done' | { readonly guardian: number } | { readonly error: string };

const report = (what: GuardedReport) => (parentPort ? parentPort.postMessage(what) : process.send?.(what));
let guardian: ChildProcess | undefined;

// Intercept `spawn` to get the guardian's process, which the library does not expose.
const spawn = childProcess.spawn;
childProcess.spawn = ((command: string, args: string[], options: SpawnOptions) => {
  guardian = spawn(command, args, options);
  if (guardian.pid !== undefined) report({ guardian: guardian.pid });
  return guardian;
}) as typeof spawn;
syncBuiltinESMExports();

const FAULTS = {
  abort: () => process.abort(),
  throw: () =>
    setImmediate(() => {
      throw new Error('on purpose');
    }),
  exit: () => process.exit(),
  /** The guardian's input ends while this process is alive. */
  'close the pipe': () => guardian?.stdin?.destroy(),
  /** Another process inherits the pipe, so it stays open after this one exits. */
  'share the pipe': () =>
    void spawn('sleep', ['30'], { stdio: ['ignore', 'ignore', 'ignore', guardian!.stdin!] }).unref(),
  hang: () => {
    report('done');
    for (;;);
  },
  resign: async () => {
    await leadership?.resign();
    await election?.close();
  },
  /** The candidate's thread ends while it leads, but the process continues. */
  'end the thread': () => worker?.terminate(),
};

const task: GuardedTask = isMainThread ? JSON.parse(process.argv[2]!) : workerData;
let election: Election | undefined;
let leadership: Leadership | undefined;
let worker: Worker | undefined;

if (isMainThread && process.argv[3] === 'in a thread') {
  worker = new Worker(process.argv[1]!, { workerData: task });
  worker.on('message', report);
} else {
  await lead();
}
process.on('message', async (fault: ProcessFault) => {
  await FAULTS[fault]();
  report('done');
});

async function lead(): Promise<void> {
  const timings = { leaseMs: 60_000, renewMs: 1_000, requestTimeoutMs: 1_000 };
  election = new Election({ ...task, ...timings, guardian: true });
  election.on('error', ({ code, message }) => report({ error: `${code}: ${message}` }));
  election.on('heartbeat', () => report('heartbeat'));
  leadership = await election.campaign();
  report('leads');
}
