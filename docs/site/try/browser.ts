/**
 * Browser stubs for the parts of Node and the SDK that the library imports. The simulation supplies the store and the
 * randomness, so most are never called.
 */
const next = new MessageChannel();
const waiting: (() => void)[] = [];
next.port1.onmessage = () => waiting.shift()?.();
/** Runs a callback after all microtasks, like `setImmediate()`. */
export const nextTick = (run: () => void) => {
  waiting.push(run);
  next.port2.postMessage(undefined);
};

const encoder = new TextEncoder();
const BufferStub = {
  byteLength: (text: string) => encoder.encode(text).length,
  from: (text: string) => ({ toString: () => text.toWellFormed() }),
};
Object.assign(globalThis, {
  process: { nextTick, env: {}, pid: 0, emitWarning: console.warn, getBuiltinModule: () => ({ Agent: class {} }) },
  setImmediate: nextTick,
  Buffer: BufferStub,
});

const unavailable = (what: string) => () => {
  throw new Error(`The simulation has no ${what}.`);
};
class Unavailable {}

export const [openSync, readSync, closeSync, readlinkSync, randomBytes, randomUUID, hash] = Array(7).fill(
  unavailable('device'),
) as (() => never)[];
export const [accessSync, readdirSync, readFileSync, writeSync] = Array(4).fill(
  unavailable('files'),
) as (() => never)[];
export const constants = {};
export const [deflateRawSync, inflateRawSync] = Array(2).fill(unavailable('compression')) as (() => never)[];
export const { performance } = globalThis;
export const isMainThread = true;
export const inspect = String;
export const debuglog = () => ({ enabled: false });
export const [spawn, basename, resolve] = Array(3).fill(unavailable('process')) as (() => never)[];
export const [createSocket, isIP, isIPv6, networkInterfaces] = Array(4).fill(unavailable('network')) as (() => never)[];
export default { lookup: unavailable('network') };
export const channel = () => ({ publish: console.error, subscribe() {}, unsubscribe() {} });
export class AsyncResource {
  runInAsyncScope<T>(run: () => T): T {
    return run();
  }
}
export { Unavailable as AsyncLocalStorage };
export const hostname = () => 'browser';
/** The simulation uses the result only to measure sizes. */
export const marshall = (item: object) =>
  Object.fromEntries(Object.entries(item).map(([name, value]) => [name, { S: JSON.stringify(value) ?? '' }]));
export const unmarshall = unavailable('items');
export const convertToAttr = unavailable('items');
export const setMaxListeners = () => {};
export const types = {
  isNativeError: (value: unknown) => value instanceof Error,
  isMap: (value: unknown) => value instanceof Map,
  isSet: (value: unknown) => value instanceof Set,
};
export const isDeepStrictEqual = (a: unknown, b: unknown) => JSON.stringify(a) === JSON.stringify(b);
export {
  Unavailable as Agent,
  Unavailable as BatchExecuteStatementCommand,
  Unavailable as BatchGetItemCommand,
  Unavailable as ConditionalCheckFailedException,
  Unavailable as Console,
  Unavailable as DeleteItemCommand,
  Unavailable as DynamoDBClient,
  Unavailable as EventEmitter,
  Unavailable as GetItemCommand,
  Unavailable as NumberValueImpl,
  Unavailable as PutItemCommand,
  Unavailable as QueryCommand,
  Unavailable as Readable,
  Unavailable as ScanCommand,
  Unavailable as TransactWriteItemsCommand,
  Unavailable as UpdateItemCommand,
  Unavailable as Worker,
};
