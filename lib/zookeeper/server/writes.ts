/** Write requests: decodes them into state machine commands, and encodes the results. */
import type { Create, Done, Multi, MultiResult, NodeKind, Operation, Result } from '../machine/types.js';
import { ERROR, OPERATION, RequestError } from '../wire/codes.js';
import { type JuteReader, type JuteWriter, MalformedPacket } from '../wire/jute.js';
import { dataOf, readAcl, writeStat } from '../wire/records.js';

interface Write {
  readonly read: (packet: JuteReader) => Operation;
  readonly answer: (reply: JuteWriter, done: Done) => void;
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

const answerPath: Write['answer'] = (reply, { path }) => reply.text(path!);
const answerStat: Write['answer'] = (reply, { stat }) => writeStat(reply, stat!);
const answerPathAndStat: Write['answer'] = (reply, { path, stat }) => writeStat(reply.text(path!), stat!);
const answerNothing = (): void => {};

const WRITES: Readonly<Record<number, Write>> = {
  [OPERATION.create]: { read: readCreate, answer: answerPath },
  [OPERATION.create2]: { read: readCreate, answer: answerPathAndStat },
  [OPERATION.createContainer]: { read: readCreate, answer: answerPathAndStat },
  [OPERATION.createTtl]: {
    read: (packet) => ({ ...readCreate(packet), ttlMs: packet.long() }),
    answer: answerPathAndStat,
  },
  [OPERATION.delete]: {
    read: (packet) => ({ do: 'delete', path: packet.text(), version: packet.int() }),
    answer: answerNothing,
  },
  [OPERATION.setData]: {
    read: (packet) => ({ do: 'set', path: packet.text(), data: dataOf(packet.bytes()), version: packet.int() }),
    answer: answerStat,
  },
  [OPERATION.setAcl]: {
    read: (packet) => ({ do: 'setAcl', path: packet.text(), acl: readAcl(packet), version: packet.int() }),
    answer: answerStat,
  },
};

/** Valid only inside a `multi`. */
const CHECK: Write = {
  read: (packet) => ({ do: 'check', path: packet.text(), version: packet.int() }),
  answer: answerNothing,
};

export function isWrite(operation: number): boolean {
  return operation === OPERATION.multi || operation in WRITES;
}

/** A decoded command, with the encoder of its response. */
export interface WriteRequest {
  readonly command: Operation | Multi;
  /** @throws RequestError if the command was rejected */
  readonly answer: (reply: JuteWriter, result: Result) => void;
}

export function readWrite(operation: number, packet: JuteReader): WriteRequest {
  if (operation === OPERATION.multi) return readMulti(packet);
  const { read, answer } = WRITES[operation]!;
  return {
    command: read(packet),
    answer: (reply, result) => {
      const { error } = result as Exclude<Result, MultiResult>;
      if (error !== undefined) throw new RequestError(error);
      answer(reply, result as Done);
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
    return { operation, command: write.read(packet), answer: write.answer };
  });
  return {
    command: { do: 'multi', operations: parts.map(({ command }) => command) },
    answer: (reply, result) => {
      const { results } = result as MultiResult;
      const isRefused = results.some(({ error }) => error !== undefined);
      for (const [i, done] of results.entries()) {
        // If one operation fails, none is applied. Those before it report error 0.
        if (isRefused) writeRefusedPart(reply, done.error === undefined ? 0 : ERROR[done.error]);
        else {
          const { operation, answer } = parts[i]!;
          writePartHeader(reply, answer === answerPathAndStat ? OPERATION.create2 : operation);
          answer(reply, done as Done);
        }
      }
      writeLastPart(reply);
    },
  };
}
