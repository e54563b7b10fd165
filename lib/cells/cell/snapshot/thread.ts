/**
 * Checks a gateway's state in a worker thread, which decompresses the snapshot and the log, and builds its own state.
 * The worker has no DynamoDB client. The serving thread sends its reads and stores its snapshot, so the user's
 * credentials, proxy and middleware apply, and only compressed bytes cross between the threads.
 */
import { once } from 'node:events';
import { PassThrough } from 'node:stream';
import { MessageChannel, type MessagePort, parentPort, workerData } from 'node:worker_threads';
import { GetItemCommand, QueryCommand } from '@aws-sdk/client-dynamodb';
import { type Clock, realClock } from '../../../base/clock.js';
import { isBug, show, TenureError, type TenureErrorCode } from '../../../base/errors.js';
import type { ReadonlyLatch } from '../../../base/latch.js';
import { startThread } from '../../../base/thread.js';
import { type Sender, sendCommand } from '../../../dynamo/send.js';
import type { SnapshotThread, StateHash, Verdict } from '../context.js';
import type { Machine, MachineTypes } from '../machine.js';
import { unlessDamaged } from '../recovery/recovery.js';
import { effectsOf, type Head } from '../storage/dynamodb.js';
import { type CellPlace, sent, titleOf } from '../storage/place.js';
import { type Pace, Stopped, UNPACED } from '../writing/pace.js';
import { checkState } from './check.js';
import { pack, snapshotsOf } from './dynamodb.js';
import type { NewSnapshot, SnapshotStore } from './store.js';

/** The worker's input. */
interface SnapshotJob extends Omit<CellPlace, 'client'> {
  readonly head: Head;
  readonly state: StateHash;
}

/** A message from the worker, which waits for the answer. */
type Message =
  | { readonly is: 'read'; readonly isQuery: boolean; readonly input: never }
  /** The next compressed bytes of the snapshot, and the size of all parts so far. */
  | { readonly is: 'piece'; readonly at: NewSnapshot; readonly piece: Uint8Array; readonly bytes: number }
  /** Asks for the next time slice. */
  | { readonly is: 'slice' }
  | { readonly is: 'done'; readonly verdict: Verdict }
  /** The table's content is the cause, and not the thread. */
  | { readonly is: 'unreadable'; readonly code: TenureErrorCode; readonly message: string };

/** The worker crashed or could not start. */
class WorkerFailure extends Error {}

/**
 * Starts a new worker for each check, so that the second copy of the state uses no memory in between.
 * @param program calls {@link runSnapshotThread} with the cell's machine
 * @param report called when a worker fails. The calling thread then takes over until one check succeeds, because a
 * new worker per retry would use all the CPU of a small gateway
 */
export function inThread(
  program: string,
  place: CellPlace,
  head: () => Head,
  report: (error: TenureError) => void,
): SnapshotThread {
  const { tableName, name } = place;
  let hasFailed = false;
  return async (state, pace, stop, inProcess) => {
    try {
      if (!hasFailed) return await supervise(program, { tableName, name, head: head(), state }, place, pace, stop);
    } catch (error) {
      if (!(error instanceof WorkerFailure)) throw error;
      hasFailed = true;
      const message =
        `The snapshot thread of ${titleOf(name)} failed, and the serving thread takes over, which delays its clients. ` +
        `Check that the installation is complete, and that the gateway has enough memory. The thread said: ${error.message}`;
      // The cause of a `RequestFailed` is taken for an answer of DynamoDB.
      const { cause } = error;
      report(
        isBug(cause) ? new TenureError('InternalError', message, { cause }) : new TenureError('RequestFailed', message),
      );
    }
    const verdict = await inProcess();
    hasFailed = false;
    return verdict;
  };
}

/** @throws Stopped if `stop` is set first, WorkerFailure, or the error of a request or of the table's content */
async function supervise(
  program: string,
  job: SnapshotJob,
  place: CellPlace,
  pace: Pace,
  stop: ReadonlyLatch,
): Promise<Verdict> {
  const thread = startThread(program, { workerData: job });
  const pieces = new PassThrough().on('error', () => {}); // its reader gets the error
  const packed = { pieces, bytes: 0 };
  let stored: Promise<unknown> | undefined;
  let verdict: Verdict;
  let unsubscribe = () => {};
  try {
    verdict = await new Promise<Verdict>((resolve, reject) => {
      const answer = async (message: Message): Promise<unknown> => {
        if (message.is === 'slice') return undefined;
        if (message.is === 'done') return resolve(message.verdict);
        if (message.is === 'unreadable') throw new TenureError(message.code, message.message);
        if (message.is === 'read') {
          const command = message.isQuery ? new QueryCommand(message.input) : new GetItemCommand(message.input);
          return pace.run(() => sent(place, () => sendCommand(place.client, command as never)));
        }
        packed.bytes = message.bytes;
        stored ??= unlessDamaged(() => snapshotsOf(place, job.head.ring).store(message.at, packed, pace));
        stored.catch(reject);
        if (!pieces.write(message.piece)) await once(pieces, 'drain');
        return undefined;
      };
      unsubscribe = stop.onceSet(() => reject(new Stopped()));
      thread.on('error', (cause: Error) => reject(new WorkerFailure(cause.message ?? show(cause), { cause })));
      thread.on('exit', (code) => reject(new WorkerFailure(`exit code ${code}`)));
      thread.on('message', ({ answerTo, ...message }: Message & { answerTo: MessagePort }) => {
        answer(message).then((output) => answerTo.postMessage(output), reject);
      });
    });
    pieces.end();
  } catch (error) {
    pieces.destroy(error as Error);
    throw error;
  } finally {
    unsubscribe();
    await thread.terminate();
  }
  await stored;
  return verdict;
}

/** The main function of a snapshot worker. */
export async function runSnapshotThread<M extends MachineTypes>(machine: Machine<M>): Promise<void> {
  const { head, state, ...place }: SnapshotJob = workerData;
  const send = (command: { readonly input: object }) =>
    ask({ is: 'read', isQuery: command instanceof QueryCommand, input: command.input as never });
  const effects = effectsOf({ ...place, client: { send } as Sender }, head, machine);
  const snapshots: SnapshotStore = {
    pointer: () => effects.snapshots.pointer(),
    load: (pointer) => effects.snapshots.load(pointer),
    async save(at, parts) {
      const packed = pack(parts);
      for await (const piece of packed.pieces) await ask({ is: 'piece', at, piece, bytes: packed.bytes });
      return ''; // the serving thread chooses the id
    },
  };
  const context = { ...effects, snapshots, clock: yieldingClock, title: titleOf(place.name), machine };
  try {
    await ask({ is: 'done', verdict: await checkState(context, state, UNPACED) });
  } catch (error) {
    if (!(error instanceof TenureError)) throw error;
    await ask({ is: 'unreadable', code: error.code, message: error.message });
  }
}

/**
 * Each of the worker's pauses also waits for the serving thread. The two share the task's CPU quota, so a worker that
 * ran on would double a long pause of that thread, such as a major garbage collection.
 */
const yieldingClock: Clock = {
  now: realClock.now,
  after(ms, run) {
    let isCancelled = false;
    const cancel = realClock.after(ms, () => void ask({ is: 'slice' }).then(() => isCancelled || run()));
    return () => {
      isCancelled = true;
      cancel();
    };
  },
};

async function ask(message: Message): Promise<unknown> {
  const { port1: answers, port2: answerTo } = new MessageChannel();
  parentPort!.postMessage({ ...message, answerTo }, [answerTo]);
  const [output] = await once(answers, 'message');
  answers.close();
  return output;
}
