/** The routes `kv` and `txn`. */
import * as z from 'zod';
import type { View } from '../machine/state.js';
import { MAX_RESULT_WEIGHT, Transaction } from '../machine/transaction.js';
import type { Entry, KvFailure, KvOperation } from '../machine/types.js';
import { MAX_BODY_BYTES } from '../server/call.js';
import type { Parts } from '../server/chunks.js';
import { fields, isUint64, refuse, text } from './input.js';
import { Lazy, mapped } from './json.js';
import { type ConsulRequest, CURRENT, type Routes } from './request.js';
import { indexesOf } from './views.js';

const MAX_KEY_BYTES = 4 << 10;
const MAX_VALUE_BYTES = 512 << 10;
const MAX_OPERATIONS = 64;
/** A longer value is sent in pieces. Each is whole groups of base64. */
const PIECE_LENGTH = 32 << 10;
const READ_VERBS = ['get', 'get-tree', 'check-index', 'check-session', 'check-not-exists'] as const;
const VERBS = [...READ_VERBS, 'set', 'cas', 'lock', 'unlock', 'delete', 'delete-cas', 'delete-tree'] as const;

const KV_OPERATION = fields({
  Verb: z.enum(VERBS),
  Key: text,
  Value: z.base64().default(''),
  Flags: z.string().refine(isUint64, 'expected an unsigned integer of 64 bits').default('0'),
  Index: z.number().min(0).default(0),
  Session: text,
});
/** The length comes first, because validating a megabyte of operations takes seconds. */
const TRANSACTION = z.preprocess(
  (steps) =>
    Array.isArray(steps) && steps.length > MAX_OPERATIONS
      ? refuse(413, `Transaction contains too many operations (${steps.length} > ${MAX_OPERATIONS})`)
      : steps,
  z.array(fields({ KV: KV_OPERATION }, { 'Node Service Check Session': 'a transaction may have only KV operations' })),
);

export const kvRoutes: Routes = {
  'GET kv/': get,
  'PUT kv/'(request) {
    const { params } = request;
    const key = request.name('key name');
    const option = oneOf(params, 'cas', 'acquire', 'release');
    const verb = option ? ({ cas: 'cas', acquire: 'lock', release: 'unlock' } as const)[option] : 'set';
    const session = params.get('acquire') || params.get('release') || undefined;
    const flags = uint64(params, 'flags');
    const index = Number(uint64(params, 'cas'));
    return write(request, {
      verb,
      key,
      flags,
      index,
      session,
      value: request.bytes(MAX_VALUE_BYTES).toString('base64'),
    });
  },
  'DELETE kv/'(request) {
    const option = oneOf(request.params, 'recurse', 'cas');
    if (option === 'recurse') return write(request, { verb: 'delete-tree', key: request.rest });
    const key = request.name('key name');
    return write(request, {
      verb: option ? 'delete-cas' : 'delete',
      key,
      index: Number(uint64(request.params, 'cas')),
    });
  },
  'PUT txn': transact,
};

function get(request: ConsulRequest): Promise<Response> {
  const { params, rest: prefix } = request;
  const listsKeys = params.has('keys');
  if (listsKeys || params.has('recurse')) {
    const separator = params.get('separator') ?? params.get('seperator') ?? ''; // Consul accepts the misspelling
    const itemsOf = (entries: Iterable<Entry>) =>
      listsKeys ? namesOf(entries, prefix, separator) : mapped(entries, entryView);
    return request.readParts({ prefix }, ({ keys }) =>
      keys.list(prefix).next().done && !(listsKeys && prefix === '')
        ? undefined
        : () => withFlags(request, Lazy.list(itemsOf(keys.list(prefix)))),
    );
  }
  const key = request.name('key name');
  const isRaw = params.has('raw');
  request.access.checkKey('read', key); // before it waits
  const render = (entry: Entry) =>
    isRaw
      ? mapped(piecesOf(entry.value), (piece) => Buffer.from(piece, 'base64'))
      : withFlags(request, Lazy.list([entryView(entry)]));
  const find = ({ keys }: View) => {
    const entry = keys.get(key);
    return entry && (() => render(entry));
  };
  return request.readParts({ key }, find, !isRaw);
}

/** The keys up to their first separator after the prefix. Undefined stands for a repetition. */
function* namesOf(entries: Iterable<Entry>, prefix: string, separator: string): Generator<string | undefined> {
  let last: string | undefined;
  for (const { key } of entries) {
    const at = separator === '' ? -1 : key.indexOf(separator, prefix.length);
    const name = at < 0 ? key : key.slice(0, at + separator.length);
    yield name === last ? undefined : name;
    last = name;
  }
}

async function write(request: ConsulRequest, operation: KvOperation): Promise<Response> {
  checkSize(operation);
  const { failures: [failure] = [] } = await request.write({ do: 'kv', operations: [operation] });
  if (failure?.reason === 'session') refuse(500, explain(operation, failure));
  return request.json(failure === undefined);
}

async function transact(request: ConsulRequest): Promise<Response> {
  // Quoted before parsing, because a JavaScript number would round the flags.
  const json = request
    .bytes(MAX_BODY_BYTES)
    .toString()
    .replace(/("flags"\s*:\s*)(\d+)(?=\s*[,}])/gi, '$1"$2"');
  const operations = request.body(TRANSACTION, json).map(({ KV }): KvOperation => {
    const value = Buffer.from(KV.Value, 'base64').toString('base64');
    const flags = `${BigInt(KV.Flags)}`;
    return {
      verb: KV.Verb,
      key: Buffer.from(KV.Key).toString(),
      value,
      flags,
      index: KV.Index,
      session: KV.Session || undefined,
    };
  });
  operations.forEach(checkSize);
  const isRead = operations.every(({ verb }) => READ_VERBS.some((read) => read === verb));
  const headers = isRead ? CURRENT : {};
  const failed = (Errors: object[]) => request.json({ Results: null, Errors }, 409, headers);
  const keyless = operations.flatMap(({ verb, key }, OpIndex) =>
    key === '' && verb !== 'delete-tree' ? [{ OpIndex, What: 'Must provide key' }] : [],
  );
  if (keyless.length > 0) return failed(keyless);
  if (isRead) for (const { key } of operations) request.access.checkKey('read', key);
  const { error, failures, entries } = isRead
    ? await request.context.inSlices(new Transaction(await request.current()).runInSlices(operations))
    : await request.write({ do: 'kv', operations, returns: true });
  if (error === 'tooLarge')
    refuse(413, `The results of a transaction may take ${MAX_RESULT_WEIGHT} bytes. Read large trees with ?recurse.`);
  if (failures)
    return failed(failures.map((one) => ({ OpIndex: one.step, What: explain(operations[one.step]!, one) })));
  const results = () => mapped(entries!, (entry) => Lazy.object([['KV', entryView(entry)]]));
  const render = () => withFlags(request, Lazy.object(Object.entries({ Results: Lazy.list(results()), Errors: null })));
  return request.largeJson(render, 200, headers);
}

/** Consul's text for a failure. Clients match on some of them. */
function explain({ verb, key, session = '', index: expected }: KvOperation, failure: KvFailure): string {
  const { reason, index, holder = '' } = failure;
  const it = `key ${JSON.stringify(key)}`;
  switch (reason) {
    case 'session':
      return session === '' ? 'missing session' : `invalid session ${JSON.stringify(session)}`;
    case 'lockDelay':
      return `failed to lock ${it} due to lock delay`;
    case 'exists':
      return `${it} exists`;
    case 'missing':
      return `${verb === 'get' ? '' : `failed to ${verb.replace('-', ' ')}, `}${it} doesn't exist`;
    case 'index':
      if (verb === 'check-index') return `failed index check for ${it}, current modify index ${index} != ${expected}`;
      return `failed to ${verb === 'cas' ? 'set' : 'delete'} ${it}, index is stale`;
    case 'holder':
      if (verb === 'check-session')
        return `failed session check for ${it}, current session "${holder}" != "${session}"`;
      return `failed to ${verb} ${it}, lock ${verb === 'lock' ? 'is already held' : "isn't held, or is held by another session"}`;
  }
}

export function checkSize({ key, value = '' }: Pick<KvOperation, 'key' | 'value'>): void {
  const keyBytes = Buffer.byteLength(key);
  const bytes = Buffer.byteLength(value, 'base64');
  if (keyBytes > MAX_KEY_BYTES) refuse(413, `The key is too large (${keyBytes} > ${MAX_KEY_BYTES} bytes)`);
  if (bytes > MAX_VALUE_BYTES) refuse(413, `Value for key "${key}" is too large (${bytes} > ${MAX_VALUE_BYTES} bytes)`);
}

function oneOf<T extends string>(params: URLSearchParams, ...options: T[]): T | undefined {
  const given = options.filter((option) => params.has(option));
  const shown = () => given.sort().map((option) => `${option}=${params.get(option)}`);
  return given.length > 1 ? refuse(400, `Conflicting flags: ${shown().join('&')}`) : given[0];
}

function uint64(params: URLSearchParams, option: string): string {
  const given = params.get(option) ?? '0';
  if (!isUint64(given)) refuse(400, `?${option} must be an unsigned integer of 64 bits, but is "${given}".`);
  return `${BigInt(given)}`;
}

function entryView(entry: Entry): object {
  const { lockIndex, key, flags, value, session } = entry;
  const view = {
    LockIndex: lockIndex,
    Key: key,
    Flags: flags,
    Value: value || null,
    Session: session,
    ...indexesOf(entry),
  };
  if (value.length <= PIECE_LENGTH) return view;
  const Flags = Lazy.verbatim([flags]);
  const Value = Lazy.verbatim(['"', ...piecesOf(value), '"']);
  return Lazy.object(Object.entries({ ...view, Flags, Value }));
}

function* piecesOf(base64: string): Generator<string> {
  for (let at = 0; at < base64.length; at += PIECE_LENGTH) yield base64.slice(at, at + PIECE_LENGTH);
}

/** JSON with each `Flags` as a number. The pattern cannot match inside a string, where quotes are escaped. */
const withFlags = (request: ConsulRequest, value: unknown): Parts =>
  request.jsonParts(value, (plain) => request.stringify(plain).replace(/("Flags": ?)"(\d+)"/g, '$1$2'));
