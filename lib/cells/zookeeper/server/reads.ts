/** Read requests. They are served from the local replica, and may set watches. */

import { eachInSlices, runAtOnce, type Sliced, sortInSlices } from '../../gateway/slices.js';
import type { Identity, Query, QueryResult, Stat } from '../machine/types.js';
import { ERROR, LimitError, OPERATION, RequestError } from '../wire/codes.js';
import { type JuteReader, JuteWriter, MalformedPacket } from '../wire/jute.js';
import { bytesOf, writeAcl, writeStat } from '../wire/records.js';
import { type EncodedCache, Encoding } from './encoded-cache.js';
import { type RestoringClient, setWatches } from './watches.js';
import { readParts, writeLastPart, writePartHeader, writeRefusedPart } from './writes.js';

/** The connection on whose behalf a read runs. */
export interface ReadClient extends RestoringClient {
  readonly session: number;
  readonly identities: readonly Identity[];
  readonly cache: EncodedCache;
  /** @throws RequestError if the node is missing or access is denied */
  query(query: Query): QueryResult;
}

/** The rest of a response. The read has taken what it needs from the tree, so this may run later. */
interface Rest {
  /** About how many bytes it has to encode. */
  readonly size: number;
  write(reply: JuteWriter): Sliced<void> | undefined;
}

// biome-ignore lint/suspicious/noConfusingVoidType: most reads write their whole response themselves
export type Read = (packet: JuteReader, client: ReadClient, reply: JuteWriter) => Rest | void;

/** A response up to these sizes is cheap to encode. Larger ones are cached. */
const LIGHT_DATA_BYTES = 16 << 10;
const LIGHT_CHILDREN = 100;
/** A rest up to this size is written at once. */
export const SLICE_BYTES = 64 << 10;
/** The size of a name or a stat, with its part of the lists that hold it. */
const ITEM_BYTES = 64;

/** Whether a read is cheap and has a small response, judging by its node as it is now. */
export function isLightRead(operation: number, packet: JuteReader, client: ReadClient): boolean {
  switch (operation) {
    case OPERATION.getData:
      return (client.statOf(packet.text())?.dataLength ?? 0) <= LIGHT_DATA_BYTES;
    case OPERATION.getChildren:
    case OPERATION.getChildren2:
      return (client.statOf(packet.text())?.numChildren ?? 0) <= LIGHT_CHILDREN;
    case OPERATION.multiRead:
    case OPERATION.getEphemerals:
    case OPERATION.getAcl:
      return false;
    default:
      return true;
  }
}

/** Whether a read may have a rest that is written in slices, judging by its node as it is now. */
export function isLongRead(operation: number, packet: JuteReader, client: ReadClient): boolean {
  if (operation !== OPERATION.getChildren && operation !== OPERATION.getChildren2)
    return operation === OPERATION.multiRead || operation === OPERATION.getEphemerals;
  return (client.statOf(packet.text())?.numChildren ?? 0) * ITEM_BYTES > SLICE_BYTES;
}

/** Returns the fields that `write` writes, without a length prefix. */
function* fieldsOf(write: (fields: JuteWriter) => Sliced<void> | JuteWriter): Sliced<Buffer> {
  const fields = new JuteWriter();
  const rest = write(fields);
  if (!(rest instanceof JuteWriter)) yield* rest;
  return fields.packet().subarray(4);
}

function* writeSorted(to: JuteWriter, names: readonly string[]): Sliced<void> {
  const sorted = yield* sortInSlices(names, (a, b) => (a < b ? -1 : 1));
  to.int(sorted.length);
  yield* eachInSlices(sorted, (name) => to.text(name));
}

/** Fields of a node, and then its stat if there is one. */
const restOf = (encoding: Encoding, stat?: Stat): Rest => ({
  size: ITEM_BYTES + (encoding.isDone ? 0 : encoding.size),
  write: (reply) => writeEncoded(reply, encoding, stat),
});

function* writeEncoded(reply: JuteWriter, encoding: Encoding, stat: Stat | undefined): Sliced<void> {
  reply.encoded(yield* encoding.bytes());
  if (stat !== undefined) writeStat(reply, stat);
}

function data(path: string, isWatched: boolean, client: ReadClient): Rest {
  const found = client.query({ get: 'data', path });
  if (isWatched) client.watches.watchData(path, client);
  const { mzxid, version, dataLength } = found.stat!;
  const write = (to: JuteWriter) => to.bytes(bytesOf(found.data));
  if (dataLength > LIGHT_DATA_BYTES) {
    const start = () => new Encoding(dataLength, fieldsOf(write));
    return restOf(client.cache.get(`data ${path}`, `${mzxid} ${version}`, start), found.stat);
  }
  return { size: ITEM_BYTES + dataLength, write: (reply) => void writeStat(write(reply), found.stat!) };
}

function children(path: string, isWatched: boolean, client: ReadClient, withStat = false): Rest {
  const { stat, names } = client.query({ get: 'children', path });
  if (isWatched) client.watches.watchChildren(path, client);
  const { pzxid, cversion, numChildren } = stat!;
  const start = () => {
    const copy = [...names!];
    return new Encoding(
      numChildren * ITEM_BYTES,
      fieldsOf((to) => writeSorted(to, copy)),
    );
  };
  const isLight = numChildren <= LIGHT_CHILDREN;
  const encoding = isLight ? start() : client.cache.get(`children ${path}`, `${pzxid} ${cversion}`, start);
  return restOf(encoding, withStat ? stat : undefined);
}

/** Sets the watch even if the node does not exist. */
function exists(packet: JuteReader, client: ReadClient, reply: JuteWriter): void {
  const path = packet.text();
  const isWatched = packet.boolean();
  try {
    const { stat } = client.query({ get: 'stat', path });
    if (isWatched) client.watches.watchData(path, client);
    writeStat(reply, stat!);
  } catch (error) {
    if (isWatched && error instanceof RequestError && error.code === 'NONODE') {
      client.watches.watchData(path, client);
    }
    throw error;
  }
}

/** Each part has its own result or error. */
function multiRead(packet: JuteReader, client: ReadClient): Rest {
  /** A request can name one node thousands of times. */
  const known = new Map<string, Rest | RequestError>();
  let size = 0;
  const parts = readParts(packet, (operation) => {
    if (operation !== OPERATION.getData && operation !== OPERATION.getChildren)
      throw new MalformedPacket(`expected an operation of a multiRead, found ${operation}`);
    const path = packet.text();
    const isWatched = packet.boolean();
    const key = `${operation} ${isWatched} ${path}`;
    let result = known.get(key);
    try {
      result ??= (operation === OPERATION.getData ? data : children)(path, isWatched, client);
    } catch (error) {
      if (!(error instanceof RequestError) || error instanceof LimitError) throw error;
      result = error;
    }
    known.set(key, result);
    size += sizeOfPart(result);
    return { operation, result };
  });
  return { size, write: (reply) => writeParts(reply, parts) };
}

function* writeParts(
  reply: JuteWriter,
  parts: readonly { operation: number; result: Rest | RequestError }[],
): Sliced<void> {
  let inSlice = 0;
  for (const { operation, result } of parts) {
    if (result instanceof RequestError) writeRefusedPart(reply, ERROR[result.code]);
    else {
      writePartHeader(reply, operation);
      yield* result.write(reply) ?? [];
    }
    inSlice += sizeOfPart(result);
    if (inSlice < SLICE_BYTES) continue;
    inSlice = 0;
    yield;
  }
  writeLastPart(reply);
}

const sizeOfPart = (result: Rest | RequestError): number => (result instanceof RequestError ? ITEM_BYTES : result.size);

function acl(packet: JuteReader, client: ReadClient, reply: JuteWriter): void {
  const found = client.query({ get: 'acl', path: packet.text() });
  writeAcl(reply, found.acl!);
  writeStat(reply, found.stat!);
}

function ephemerals(packet: JuteReader, client: ReadClient): Rest {
  const prefix = (packet.textOrNull() ?? '').trim();
  const all = [...client.query({ get: 'ephemerals', session: client.session }).names!];
  return { size: all.length * ITEM_BYTES, write: (reply) => writeWithPrefix(reply, all, prefix) };
}

function* writeWithPrefix(reply: JuteWriter, all: readonly string[], prefix: string): Sliced<void> {
  const paths: string[] = [];
  yield* eachInSlices(all, (path) => path.startsWith(prefix) && paths.push(path));
  yield* writeSorted(reply, paths);
}

function whoAmI(_packet: JuteReader, client: ReadClient, reply: JuteWriter): void {
  reply.list(client.identities, ({ scheme, id }) => {
    reply.text(scheme).text(scheme === 'digest' ? id.slice(0, id.indexOf(':')) : id);
  });
}

function addWatch(packet: JuteReader, client: ReadClient, reply: JuteWriter): void {
  client.watches.add(packet.text(), client, packet.int());
  reply.int(0);
}

const ofWatch =
  (find: 'has' | 'remove'): Read =>
  (packet, client) => {
    if (!client.watches[find](packet.text(), client, packet.int())) throw new RequestError('NOWATCHER');
  };

export const READS: Readonly<Record<number, Read>> = {
  [OPERATION.ping]: () => {},
  [OPERATION.exists]: exists,
  [OPERATION.getData]: (packet, client) => data(packet.text(), packet.boolean(), client),
  [OPERATION.getAcl]: acl,
  [OPERATION.getChildren]: (packet, client) => children(packet.text(), packet.boolean(), client),
  [OPERATION.getChildren2]: (packet, client) => children(packet.text(), packet.boolean(), client, true),
  [OPERATION.getAllChildrenNumber]: (packet, client, reply) =>
    void reply.int(client.query({ get: 'count', path: packet.text() }).count!),
  [OPERATION.getEphemerals]: ephemerals,
  [OPERATION.multiRead]: multiRead,
  [OPERATION.whoAmI]: whoAmI,
  [OPERATION.addWatch]: addWatch,
  [OPERATION.checkWatches]: ofWatch('has'),
  [OPERATION.removeWatches]: ofWatch('remove'),
  [OPERATION.setWatches]: (packet, client) => runAtOnce(setWatches(packet, client, false)),
  [OPERATION.setWatches2]: (packet, client) => runAtOnce(setWatches(packet, client, true)),
  [OPERATION.reconfig]: () => {
    throw new RequestError('RECONFIGDISABLED');
  },
};
