/**
 * Takes snapshots in a worker thread, which decompresses the log, applies it to its own state and compresses the
 * result. The worker has no DynamoDB client. The serving thread sends its requests, so the user's credentials, proxy
 * and middleware apply, and only compressed bytes cross between the threads.
 */
import { once } from 'node:events';
import { MessageChannel, type MessagePort, parentPort, workerData } from 'node:worker_threads';
import {
  DeleteItemCommand,
  GetItemCommand,
  PutItemCommand,
  QueryCommand,
  UpdateItemCommand,
} from '@aws-sdk/client-dynamodb';
import { isBug, show, TenureError } from '../../base/errors.js';
import type { ReadonlyLatch } from '../../base/latch.js';
import { startThread } from '../../base/thread.js';
import type { Item } from '../../dynamo/item.js';
import { type Sender, sendCommand } from '../../dynamo/send.js';
import type { SnapshotThread } from '../context.js';
import { type CellPlace, effectsOf, type Head, titleOf } from '../dynamodb.js';
import type { Machine } from '../machine.js';
import { makeSnapshot } from './snapshotter.js';
import type { SnapshotPointer } from './store.js';

const COMMANDS: readonly (new (input: never) => object)[] = [
  GetItemCommand,
  QueryCommand,
  PutItemCommand,
  UpdateItemCommand,
  DeleteItemCommand,
];

/** The worker's input: save the state as of slot `end`. */
interface SnapshotJob extends Omit<CellPlace, 'client'> {
  readonly head: Head;
  readonly end: number;
}

/** A message from the worker. `command` is an index into {@link COMMANDS}. */
type Message =
  | { readonly is: 'request'; readonly command: number; readonly input: object; readonly answerTo: MessagePort }
  | { readonly is: 'made'; readonly pointer: SnapshotPointer | undefined };

/** The fields of an SDK error that the stores use. */
interface Failure extends Pick<Error, 'name' | 'message'> {
  readonly Item?: Item | undefined;
}

/**
 * Starts a new worker for each snapshot, so that the second copy of the state uses no memory in between.
 * @param program calls {@link runSnapshotThread} with the cell's machine
 * @param report called when a worker fails. The calling thread then takes over until one snapshot succeeds, because a
 * new worker per retry would use all the CPU of a small gateway
 */
export function inThread(
  program: string,
  place: CellPlace,
  head: Head,
  report: (error: TenureError) => void,
): SnapshotThread {
  const { client, tableName, name } = place;
  let hasFailed = false;
  return async (end, stop, inProcess) => {
    try {
      if (!hasFailed) return await supervise(program, { tableName, name, head, end }, client, stop);
    } catch (error) {
      hasFailed = true;
      const message = `The snapshot thread of ${titleOf(name)} failed, and the serving thread takes over: ${show(error)}`;
      report(new TenureError(isBug(error) ? 'InternalError' : 'RequestFailed', message, { cause: error }));
    }
    const pointer = await inProcess();
    hasFailed = false;
    return pointer;
  };
}

/**
 * Resolves with the current snapshot, or with undefined if `stop` is set first. A later sweep deletes any unfinished
 * chunks.
 */
async function supervise(
  program: string,
  job: SnapshotJob,
  client: Sender,
  stop: ReadonlyLatch,
): Promise<SnapshotPointer | undefined> {
  const thread = startThread(program, { workerData: job });
  let unsubscribe = () => {};
  try {
    return await new Promise((resolve, reject) => {
      unsubscribe = stop.onceSet(() => resolve(undefined));
      thread.on('error', reject);
      thread.on('exit', (code) => reject(new Error(`it exited with code ${code}`)));
      thread.on('message', (message: Message) => {
        if (message.is === 'request') void answer(client, message);
        else resolve(message.pointer);
      });
    });
  } finally {
    unsubscribe();
    await thread.terminate();
  }
}

async function answer(client: Sender, { command, input, answerTo }: Extract<Message, { is: 'request' }>) {
  try {
    answerTo.postMessage({ output: await sendCommand(client, new COMMANDS[command]!(input as never) as never) });
  } catch (cause) {
    const { name, message, Item }: Failure = cause instanceof Error ? cause : new Error(show(cause));
    answerTo.postMessage({ failure: { name, message, Item } });
  }
}

/** The main function of a snapshot worker. */
export async function runSnapshotThread<S, C, R, E>(machine: Machine<S, C, R, E>): Promise<void> {
  const { head, end, ...place }: SnapshotJob = workerData;
  const effects = effectsOf({ ...place, client: { send: sendByParent } as Sender }, head, machine);
  post({ is: 'made', pointer: await makeSnapshot({ ...effects, title: titleOf(place.name), machine }, end) });
}

async function sendByParent(sent: { readonly input: object }): Promise<unknown> {
  const { port1: answers, port2: answerTo } = new MessageChannel();
  const command = COMMANDS.findIndex((kind) => sent instanceof kind);
  post({ is: 'request', command, input: sent.input, answerTo }, [answerTo]);
  const [{ output, failure }] = await once(answers, 'message');
  answers.close();
  if (failure !== undefined) throw Object.assign(new Error(), failure);
  return output;
}

const post = (message: Message, ports: MessagePort[] = []) => parentPort!.postMessage(message, ports);
