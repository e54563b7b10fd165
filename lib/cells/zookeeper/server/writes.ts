/** Write requests: decodes them into state machine commands, and encodes the results. */
import { advisedForCell } from '../../../base/advised-command.js';
import { CELL_FULL } from '../machine/cell-quota.js';
import type { Create, Multi, MultiResult, NodeKind, OperationResult, Result, TreeOperation } from '../machine/types.js';
import { ERROR, LimitError, OPERATION, RequestError } from '../wire/codes.js';
import { type JuteReader, type JuteWriter, MalformedPacket } from '../wire/jute.js';
import { dataOf, readAcl, writeStat } from '../wire/records.js';

interface Write {
  readonly read: (packet: JuteReader) => TreeOperation;
  readonly encode: (reply: JuteWriter, done: OperationResult) => void;
}

/** ZooKeeper's `CreateMode`, indexed by its flag value. */
const CREATE_MODES: readonly (readonly [NodeKind, isSequential: boolean])[] = [
  ['persistent', false],
  ['ephemeral', false],
  ['persistent', true],
  ['ephemeral', true],
  ['container', false],
  ['ttl', false],
  ['ttl', true],
];

function readCreate(packet: JuteReader): Create {
  const path = packet.text();
  const data = dataOf(packet.bytes());
  const acl = readAcl(packet);
  const mode = CREATE_MODES[packet.int()];
  if (mode === undefined) throw new RequestError('BADARGUMENTS');
  const [kind, sequential] = mode;
  return { do: 'create', path, data, acl, kind, sequential };
}

const encodePath: Write['encode'] = (reply, { path }) => reply.text(path!);
const encodeStat: Write['encode'] = (reply, { stat }) => writeStat(reply, stat!);
const encodePathAndStat: Write['encode'] = (reply, { path, stat }) => writeStat(reply.text(path!), stat!);
const encodeNothing = (): void => {};

const WRITES: Readonly<Record<number, Write>> = {
  [OPERATION.create]: { read: readCreate, encode: encodePath },
  [OPERATION.create2]: { read: readCreate, encode: encodePathAndStat },
  [OPERATION.createContainer]: { read: readCreate, encode: encodePathAndStat },
  [OPERATION.createTtl]: {
    read: (packet) => ({ ...readCreate(packet), ttlMs: packet.long() }),
    encode: encodePathAndStat,
  },
  [OPERATION.delete]: {
    read: (packet) => ({ do: 'delete', path: packet.text(), version: packet.int() }),
    encode: encodeNothing,
  },
  [OPERATION.setData]: {
    read: (packet) => ({ do: 'set', path: packet.text(), data: dataOf(packet.bytes()), version: packet.int() }),
    encode: encodeStat,
  },
  [OPERATION.setAcl]: {
    read: (packet) => ({ do: 'setAcl', path: packet.text(), acl: readAcl(packet), version: packet.int() }),
    encode: encodeStat,
  },
};

/** Valid only inside a `multi`. */
const CHECK: Write = {
  read: (packet) => ({ do: 'check', path: packet.text(), version: packet.int() }),
  encode: encodeNothing,
};

export function isWrite(operation: number): boolean {
  return operation === OPERATION.multi || operation in WRITES;
}

/** A decoded command, with the encoder of its response. */
export interface WriteRequest {
  readonly command: TreeOperation | Multi;
  /** @throws RequestError if the command was rejected */
  readonly encode: (reply: JuteWriter, result: Result) => void;
}

const cellFull = (): LimitError =>
  new LimitError(
    'SYSTEMERROR',
    'quota',
    `the cell is full. Delete nodes, or raise the quota with ${advisedForCell('quota')}`,
  );

export function readWrite(operation: number, packet: JuteReader): WriteRequest {
  if (operation === OPERATION.multi) return readMulti(packet);
  const { read, encode } = WRITES[operation]!;
  return {
    command: read(packet),
    encode: (reply, result) => {
      const { error } = result as Exclude<Result, MultiResult>;
      if (result === CELL_FULL) throw cellFull();
      if (error !== undefined) throw new RequestError(error);
      encode(reply, result as OperationResult);
    },
  };
}

/** Decodes the parts of a `multi` up to the terminating header. `read` receives the opcode of each. */
export function readParts<T>(packet: JuteReader, read: (operation: number) => T): T[] {
  const parts: T[] = [];
  for (;;) {
    const operation = packet.int();
    const isLast = packet.boolean();
    packet.int();
    if (isLast) return parts;
    parts.push(read(operation));
  }
}

export function writePartHeader(reply: JuteWriter, operation: number, error = 0): void {
  reply.int(operation).boolean(false).int(error);
}

export function writeLastPart(reply: JuteWriter): void {
  reply.int(-1).boolean(true).int(-1);
}

export function writeRefusedPart(reply: JuteWriter, error: number): void {
  writePartHeader(reply, -1, error);
  reply.int(error);
}

function readMulti(packet: JuteReader): WriteRequest {
  const parts = readParts(packet, (operation) => {
    const write = operation === OPERATION.check ? CHECK : WRITES[operation];
    if (write === undefined || operation === OPERATION.setAcl) {
      throw new MalformedPacket(`expected an operation of a multi, found ${operation}`);
    }
    return { operation, command: write.read(packet), encode: write.encode };
  });
  return {
    command: { do: 'multi', operations: parts.map(({ command }) => command) },
    encode: (reply, result) => {
      const { results } = result as MultiResult;
      if (results.includes(CELL_FULL)) throw cellFull();
      const isRefused = results.some(({ error }) => error !== undefined);
      for (const [i, done] of results.entries()) {
        // If one operation fails, none is applied. Those before it report error 0.
        if (isRefused) writeRefusedPart(reply, done.error === undefined ? 0 : ERROR[done.error]);
        else {
          const { operation, encode } = parts[i]!;
          writePartHeader(reply, encode === encodePathAndStat ? OPERATION.create2 : operation);
          encode(reply, done as OperationResult);
        }
      }
      writeLastPart(reply);
    },
  };
}
