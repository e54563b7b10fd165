/** Read requests. They are served from the local replica, and may set watches. */
import type { Found, Identity, Query, Stat } from '../machine/types.js';
import { ERROR, OPERATION, RequestError } from '../wire/codes.js';
import { type JuteReader, type JuteWriter, MalformedPacket } from '../wire/jute.js';
import { bytesOf, writeAcl, writeStat } from '../wire/records.js';
import { setWatches, type Watcher, type Watches } from './watches.js';
import { readParts, writeLastPart, writePartHeader, writeRefusedPart } from './writes.js';

/** The connection on whose behalf a read runs. */
export interface Asker extends Watcher {
  readonly session: number;
  readonly identities: readonly Identity[];
  readonly watches: Watches;
  /** @throws RequestError if the node is missing or access is denied */
  ask(query: Query): Found;
  /** Bypasses ACL checks. Undefined if the node does not exist. */
  statOf(path: string): Stat | undefined;
}

type Read = (packet: JuteReader, asker: Asker, reply: JuteWriter) => void;

function data(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  const path = packet.text();
  const isWatched = packet.boolean();
  const found = asker.ask({ get: 'data', path });
  if (isWatched) asker.watches.watchData(path, asker);
  writeStat(reply.bytes(bytesOf(found.data)), found.stat!);
}

function children(packet: JuteReader, asker: Asker, reply: JuteWriter): Found {
  const path = packet.text();
  const isWatched = packet.boolean();
  const found = asker.ask({ get: 'children', path });
  if (isWatched) asker.watches.watchChildren(path, asker);
  reply.list(found.names!, (name) => reply.text(name));
  return found;
}

/** Sets the watch even if the node does not exist. */
function exists(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  const path = packet.text();
  const isWatched = packet.boolean();
  try {
    const { stat } = asker.ask({ get: 'stat', path });
    if (isWatched) asker.watches.watchData(path, asker);
    writeStat(reply, stat!);
  } catch (error) {
    if (isWatched && error instanceof RequestError && error.code === 'NONODE') {
      asker.watches.watchData(path, asker);
    }
    throw error;
  }
}

/** Each part has its own result or error. */
function several(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  readParts(packet, (operation) => {
    const read = { [OPERATION.getData]: data, [OPERATION.getChildren]: children }[operation];
    if (read === undefined) throw new MalformedPacket(`expected an operation of a multiRead, found ${operation}`);
    try {
      reply.attempt(() => {
        writePartHeader(reply, operation);
        read(packet, asker, reply);
      });
    } catch (error) {
      if (!(error instanceof RequestError)) throw error;
      writeRefusedPart(reply, ERROR[error.code]);
    }
  });
  writeLastPart(reply);
}

function acl(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  const found = asker.ask({ get: 'acl', path: packet.text() });
  writeAcl(reply, found.acl!);
  writeStat(reply, found.stat!);
}

function ephemerals(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  const prefix = (packet.textOrNull() ?? '').trim();
  const { names } = asker.ask({ get: 'ephemerals', session: asker.session, prefix });
  reply.list(names!, (path) => reply.text(path));
}

function whoAmI(_packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  reply.list(asker.identities, ({ scheme, id }) => {
    reply.text(scheme).text(scheme === 'digest' ? id.slice(0, id.indexOf(':')) : id);
  });
}

function addWatch(packet: JuteReader, asker: Asker, reply: JuteWriter): void {
  asker.watches.add(packet.text(), asker, packet.int());
  reply.int(0);
}

const ofWatch =
  (find: 'has' | 'remove'): Read =>
  (packet, asker) => {
    if (!asker.watches[find](packet.text(), asker, packet.int())) throw new RequestError('NOWATCHER');
  };

export const READS: Readonly<Record<number, Read>> = {
  [OPERATION.ping]: () => {},
  [OPERATION.exists]: exists,
  [OPERATION.getData]: data,
  [OPERATION.getAcl]: acl,
  [OPERATION.getChildren]: children,
  [OPERATION.getChildren2]: (packet, asker, reply) => writeStat(reply, children(packet, asker, reply).stat!),
  [OPERATION.getAllChildrenNumber]: (packet, asker, reply) =>
    reply.int(asker.ask({ get: 'count', path: packet.text() }).count!),
  [OPERATION.getEphemerals]: ephemerals,
  [OPERATION.multiRead]: several,
  [OPERATION.whoAmI]: whoAmI,
  [OPERATION.addWatch]: addWatch,
  [OPERATION.checkWatches]: ofWatch('has'),
  [OPERATION.removeWatches]: ofWatch('remove'),
  [OPERATION.setWatches]: (packet, asker) => setWatches(packet, asker, false),
  [OPERATION.setWatches2]: (packet, asker) => setWatches(packet, asker, true),
  [OPERATION.reconfig]: () => {
    throw new RequestError('RECONFIGDISABLED');
  },
};
