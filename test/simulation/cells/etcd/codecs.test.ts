/** Properties of gRPC's framing and of the JSON reader. A failure prints its seed. */
import { gzipSync } from 'node:zlib';
import { create, type DescField, type DescMessage, ScalarType, toBinary, toJsonString } from '@bufbuild/protobuf';
import * as fc from 'fast-check';
import { describe, expect, test } from 'vitest';
import type { MessageReader } from '../../../../lib/cells/etcd/wire/codec.js';
import { ERRORS, type Status } from '../../../../lib/cells/etcd/wire/errors.js';
import { encodeFrame, FrameReader } from '../../../../lib/cells/etcd/wire/grpc-codec.js';
import { measureFrame } from '../../../../lib/cells/etcd/wire/grpc-frame.js';
import { JsonReader } from '../../../../lib/cells/etcd/wire/json-codec.js';
import { measureJson } from '../../../../lib/cells/etcd/wire/json-text.js';
import { BadRequest } from '../../../../lib/cells/etcd/wire/limits.js';
import { mapLazily } from '../../../../lib/cells/etcd/wire/messages.js';
import { METHODS } from '../../../../lib/cells/etcd/wire/methods.js';
import { schemaOf } from '../../../../lib/cells/etcd/wire/schema.js';
import { runAtOnce } from '../../../../lib/cells/gateway/slices.js';
import { withArrays } from '../../../support/cells/etcd/lazy.js';
import { fuzz } from '../../../support/fuzz.js';

const MAX_MESSAGE_BYTES = 2 << 20;

const [TXN, PUT] = [schemaOf('TxnRequest'), schemaOf('PutRequest')];
const SCHEMAS = [...new Set(Object.values(METHODS).flatMap(({ request, response }) => [request, response]))];

const INT64 = fc.oneof(
  fc.bigInt(-(2n ** 63n), 2n ** 63n - 1n),
  fc.bigInt(-300n, 300n),
  fc.bigInt(2n ** 53n - 3n, 2n ** 53n + 3n),
);
const SCALARS: Partial<Record<ScalarType, fc.Arbitrary<unknown>>> = {
  [ScalarType.BOOL]: fc.boolean(),
  [ScalarType.BYTES]: fc.uint8Array({ maxLength: 200, size: 'max' }),
  [ScalarType.INT64]: INT64,
  [ScalarType.UINT64]: INT64.map((value) => BigInt.asUintN(64, value)),
  [ScalarType.UINT32]: fc.nat(2 ** 32 - 1),
  [ScalarType.STRING]: fc.string({ unit: fc.constantFrom(...'"\\{}[],:aé😀\n', '12345678901234567890') }),
};

function valueOfField(field: DescField, depth: number): fc.Arbitrary<unknown> {
  const one = field.message
    ? messageOf(field.message, depth + 1)
    : field.enum
      ? fc.integer({ min: -1, max: 6 })
      : SCALARS[field.scalar!]!;
  return field.fieldKind === 'list' ? fc.array(one, { maxLength: 2 }) : one;
}

function messageOf(schema: DescMessage, depth = 0): fc.Arbitrary<Record<string, unknown>> {
  if (depth > 4) return fc.constant({});
  const members = schema.members.map((member) => [
    member.localName,
    member.kind === 'oneof'
      ? fc.oneof(
          ...member.fields.map((field) =>
            valueOfField(field, depth).map((value) => ({ case: field.localName, value })),
          ),
        )
      : valueOfField(member, depth),
  ]);
  return fc.record(Object.fromEntries(members), { requiredKeys: [] });
}

/** Some messages of one type, with transactions preferred. */
const BODY = fc
  .oneof(
    ...SCHEMAS.map((schema) => ({
      weight: schema === TXN ? 15 : 1,
      arbitrary: fc.tuple(fc.constant(schema.name), fc.array(messageOf(schema), { minLength: 1, maxLength: 3 })),
    })),
  )
  .map(([name, messages]) => ({ name, messages }));
const schemaNamed = (name: string) => SCHEMAS.find((schema) => schema.name === name)!;
const CUTS = fc.array(fc.integer({ min: 1, max: 40 }), { maxLength: 60, size: 'max' });
const DAMAGE = fc.array(fc.tuple(fc.nat(), fc.oneof(fc.nat(255), fc.constantFrom(...Buffer.from('"\\{}[],\0')))), {
  minLength: 1,
  maxLength: 4,
});

const hex = (schema: DescMessage, message: unknown) =>
  Buffer.from(toBinary(schema, create(schema, message as Record<string, unknown>))).toString('hex');

function piecesOf(measure: typeof measureFrame, schema: DescMessage, message: object): Buffer[] {
  const { bytes, pieces } = runAtOnce(measure(schema, message));
  const all = [...pieces];
  expect(Buffer.concat(all).length).toBe(bytes);
  return all;
}

const encodeJson = (schema: DescMessage, message: object) =>
  String(Buffer.concat(piecesOf(measureJson, schema, message)));

/** Reads a body in chunks of the given sizes. Only `BadRequest` may be thrown. */
function read(reader: MessageReader, schema: DescMessage, body: Buffer, cuts: readonly number[] = []) {
  const messages: string[] = [];
  let status: Status | undefined;
  try {
    let at = 0;
    for (const size of [...cuts, body.length]) {
      const iterator = reader.read(body.subarray(at, at + size), schema);
      for (const { message } of { [Symbol.iterator]: () => iterator }) messages.push(hex(schema, message));
      at += size;
    }
    reader.end();
  } catch (error) {
    if (!(error instanceof BadRequest)) throw error;
    status = error.status;
  }
  return { messages, status };
}

const nested = (depth: number): object =>
  depth === 0 ? {} : { success: [{ request: { case: 'requestTxn', value: nested(depth - 1) } }] };

describe.each([
  { name: 'gRPC', reader: () => new FrameReader(), encode: encodeFrame },
  {
    name: 'JSON',
    reader: () => new JsonReader(),
    encode: (schema: DescMessage, message: object) => Buffer.from(encodeJson(schema, message)),
  },
])('$name', ({ reader, encode }) => {
  test('messages survive any division into chunks', async () => {
    await fc.assert(
      fc.property(BODY, CUTS, ({ name, messages }, cuts) => {
        const schema = schemaNamed(name);
        const body = Buffer.concat(messages.map((message) => encode(schema, message)));
        expect(read(reader(), schema, body, cuts)).toEqual({ messages: messages.map((one) => hex(schema, one)) });
      }),
      { numRuns: 300 },
    );
  });

  test('a body that ends inside a message is an error, after the complete messages', async () => {
    await fc.assert(
      fc.property(messageOf(TXN), fc.nat(), CUTS, (message, length, cuts) => {
        const whole = encode(TXN, message);
        const { messages, status } = read(
          reader(),
          TXN,
          Buffer.concat([whole, whole.subarray(0, 1 + (length % (whole.length - 1)))]),
          cuts,
        );
        expect([messages, status === undefined]).toEqual([[hex(TXN, message)], false]);
      }),
    );
  });

  test('a damaged body gives valid messages or a status, the same in any chunks', async () => {
    await fuzz(
      [BODY, DAMAGE, CUTS],
      ({ name, messages }, damage, cuts) => {
        const schema = schemaNamed(name);
        const body = Buffer.concat(messages.map((message) => encode(schema, message)));
        for (const [at, byte] of damage) body[at % body.length] = byte;
        const [whole, chunked] = [read(reader(), schema, body), read(reader(), schema, body, cuts)];
        expect([chunked.messages, chunked.status?.code]).toEqual([whole.messages, whole.status?.code]);
        return whole.messages.length > 0;
      },
      { numRuns: 500 },
    );
  });

  test("a transaction may be nested as deeply as in etcd, and a far deeper or wider one gets etcd's error", () => {
    expect(read(reader(), TXN, encode(TXN, nested(128))).status).toBeUndefined();
    expect(read(reader(), TXN, encode(TXN, nested(250))).status).toBe(ERRORS.tooManyOps);
    expect(read(reader(), TXN, encode(TXN, { compare: Array(50_001).fill({}) })).status).toBe(ERRORS.tooManyOps);
  });

  test('a message may have 2 MiB', () => {
    const put = (bytes: number) => read(reader(), PUT, encode(PUT, { value: new Uint8Array(bytes - 4) }), [100]).status;
    expect(put(MAX_MESSAGE_BYTES)).toBeUndefined();
    expect(put(MAX_MESSAGE_BYTES + 1)).toEqual({
      code: 8,
      message: 'grpc: received message larger than max (2097153 vs. 2097152)',
    });
  });
});

const frame = (body: Buffer, flag = 0) => {
  const prefix = Buffer.from([flag, 0, 0, 0, 0]);
  prefix.writeUInt32BE(body.length, 1);
  return Buffer.concat([prefix, body]);
};

test("frames hold the library's encoding", async () => {
  await fc.assert(
    fc.property(BODY, ({ name, messages: [message] }) => {
      const schema = schemaNamed(name);
      expect(encodeFrame(schema, message!).toString('hex')).toBe(
        frame(Buffer.from(hex(schema, message), 'hex')).toString('hex'),
      );
    }),
    { numRuns: 300 },
  );
});

test("the frame of a response holds the library's encoding", async () => {
  const responses = [...new Set(Object.values(METHODS).map(({ response }) => response))];
  const bodies = responses.map((schema) => fc.tuple(fc.constant(schema.name), messageOf(schema)));
  await fc.assert(
    fc.property(fc.oneof(...bodies), ([name, message]) => {
      const schema = schemaNamed(name);
      expect(Buffer.concat(piecesOf(measureFrame, schema, message))).toEqual(encodeFrame(schema, message));
    }),
    { numRuns: 1_000 },
  );
});

test('lazy lists, also nested ones, are encoded in small pieces that add up to the whole message', () => {
  const schema = METHODS.txn.response;
  const kvs = mapLazily([...Array(2_000).keys()], (n) => ({
    key: Buffer.from(`${n}`),
    value: Buffer.alloc(n % 200, n),
  }));
  const range = { response: { case: 'responseRange', value: { kvs, count: 2_000n } } };
  const message = { responses: [range, { response: { case: 'responseTxn', value: { responses: [range, range] } } }] };
  const whole = create(schema, withArrays<object>(message));
  const [frames, texts] = [piecesOf(measureFrame, schema, message), piecesOf(measureJson, schema, message)];
  expect(Buffer.concat(frames).equals(encodeFrame(schema, whole))).toBe(true);
  expect(String(Buffer.concat(texts))).toBe(toJsonString(schema, whole, { useProtoFieldName: true }));
  expect(Math.max(...[...frames, ...texts].map(({ length }) => length))).toBeLessThan(66_000);
});

test("JSON is the library's encoding", async () => {
  await fc.assert(
    fc.property(BODY, ({ name, messages: [message] }) => {
      const schema = schemaNamed(name);
      expect(encodeJson(schema, message!)).toBe(
        toJsonString(schema, create(schema, message), { useProtoFieldName: true }),
      );
    }),
    { numRuns: 500 },
  );
});

test('gRPC: unknown fields are skipped, and a field must have its wire type and end within its message', () => {
  const txn = (body: string) => read(new FrameReader(), TXN, frame(Buffer.from(body, 'hex')));
  expect(txn('78017a01ff')).toEqual({ messages: [''] });
  for (const body of ['0800', '0a021a0161', '0a010801', '7b7c']) expect(txn(body).status?.code, body).toBe(13);
});

test('gRPC: a compressed message may not expand beyond the limit', () => {
  expect(read(new FrameReader(true), PUT, frame(gzipSync(Buffer.alloc(MAX_MESSAGE_BYTES + 1)), 1)).status?.code).toBe(
    8,
  );
  expect(read(new FrameReader(true), PUT, frame(Buffer.from('not gzip'), 1)).status?.code).toBe(13);
  expect(read(new FrameReader(false), PUT, frame(gzipSync(''), 1)).status?.code).toBe(13);
});

test('JSON: both styles of names, enums as numbers, white space and bare integers give the same message', async () => {
  await fc.assert(
    fc.property(
      messageOf(TXN),
      fc.boolean(),
      fc.boolean(),
      fc.nat(2),
      (message, useProtoFieldName, enumAsInteger, prettySpaces) => {
        const text = toJsonString(TXN, create(TXN, message), { useProtoFieldName, enumAsInteger, prettySpaces });
        const bare = text.replace(/("(?:lease|limit|version|\w*[rR]evision)": ?)"(-?\d+)"/g, '$1$2');
        expect(read(new JsonReader(), TXN, Buffer.from(` ${bare}\n`))).toEqual({ messages: [hex(TXN, message)] });
      },
    ),
  );
});

test('JSON: any value in an unknown field is ignored, and in a known field gives a message or a status', async () => {
  await fuzz(
    [fc.jsonValue(), fc.constantFrom(...PUT.fields.map(({ name }) => name))],
    (value, name) => {
      const put = (fields: object) => read(new JsonReader(), PUT, Buffer.from(JSON.stringify(fields)));
      expect(put({ other: value, lease: 1 })).toEqual({ messages: ['1801'] });
      const { messages, status } = put({ [name]: value });
      expect([messages.length, status?.code]).toEqual(status ? [0, 3] : [1, undefined]);
      return status === undefined;
    },
    { examples: [[1, 'lease']] },
  );
});

test.each([
  '{"lease":""}',
  '{"lease":"0x10"}',
  '{"lease":1.5}',
  '{"lease":9223372036854775808}',
  '{"key":12345678901234567890}',
  '{"key":"*"}',
  '{"key":"aw==",}',
  '{]',
  '[]',
  'x',
])('JSON: %s is refused', (body) => {
  expect(read(new JsonReader(), PUT, Buffer.from(body)).status?.code).toBe(3);
});
