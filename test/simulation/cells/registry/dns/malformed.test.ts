/** Any bytes get a well-formed response or none, and any registration leaves the answers well-formed. fast-check prints the seed of a failure. */
import packet from 'dns-packet';
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { queryOf, readResponse } from '../../../../support/cells/registry/dns.js';
import { fuzz } from '../../../../support/fuzz.js';
import { dnsOn, numberedNode } from '../../../../unit/cells/registry/dns/registry.js';

const RUNS = { seed: Number(process.env.TENURE_SEED ?? 1), numRuns: Number(process.env.FUZZ_RUNS ?? 2_000) };
const TYPES = ['A', 'AAAA', 'SRV', 'ANY', 'TXT', 'SOA', 'NS', 'PTR', 'CNAME'];

const { register, responder, ask } = dnsOn();
for (let n = 0; n < 50; n++) register(numberedNode(n));

const header = (questions: number, additionals = 0, flags = 0) => [
  0,
  7,
  flags,
  0,
  0,
  questions,
  0,
  0,
  0,
  0,
  0,
  additionals,
];
const QUESTION = [...queryOf('web.service.consul').subarray(12)];

/** @returns whether the query was valid, and so was answered */
function checkResponse(query: Buffer): boolean {
  const response = responder.respond(query, 'udp') as Buffer | undefined;
  if (query.length < 12 || query[2]! & 0x80) {
    expect(response).toBeUndefined();
    return false;
  }
  const { id, type, rcode, additionals } = packet.decode(response!) as packet.Packet & { rcode: string };
  expect([id, type, packet.decode.bytes]).toEqual([query.readUInt16BE(0), 'response', response!.length]);
  const ednsBytes = additionals!.find((record) => record.type === 'OPT')?.udpPayloadSize ?? 0;
  // An error is of no use for amplification.
  const isAnswered = rcode === 'NOERROR' || rcode === 'NXDOMAIN';
  expect(response!.length).toBeLessThanOrEqual(isAnswered ? Math.max(512, ednsBytes) : query.length + 11);
  expect(responder.respond(response!, 'udp')).toBeUndefined();
  return isAnswered;
}

test('random bytes, also after a valid header or question', async () => {
  const start = fc.constantFrom<number[]>(
    [],
    header(1),
    [...header(1, 1), ...QUESTION],
    [...header(1, 2), ...QUESTION, 0, 0],
  );
  const bytes = fc
    .tuple(start, fc.uint8Array({ maxLength: 300 }))
    .map((parts) => Buffer.from(parts.flatMap((part) => [...part])));
  await fuzz([bytes], checkResponse, { ...RUNS, examples: [[Buffer.from([...header(1), ...QUESTION])]] });
});

test('valid queries with changed, missing and further bytes', async () => {
  const names = fc.constantFrom(
    'web.service.consul',
    '_web._tcp.dc1.consul',
    'n1.node.consul',
    '1.0.0.10.in-addr.arpa',
  );
  const valid = fc.tuple(names, fc.constantFrom(...TYPES), fc.constantFrom(undefined, 1_232));
  const byte = fc.oneof(fc.constantFrom(0, 1, 12, 46, 63, 64, 0xc0, 0xff), fc.nat(255));
  const edits = fc.array(fc.tuple(fc.nat(60), fc.nat(2), fc.array(byte, { maxLength: 2 })), { maxLength: 3 });
  await fuzz(
    [valid, edits],
    (query, changes) => {
      const bytes = [...queryOf(...query)];
      for (const [at, removed, added] of changes) bytes.splice(at, removed, ...added);
      return checkResponse(Buffer.from(bytes));
    },
    RUNS,
  );
  expect(ask('web.service.consul').answers).toHaveLength(3);
});

test.for<[string, number[], string]>([
  ['a name that points to itself', [...header(1), 0xc0, 12, 0, 1, 0, 1], 'FORMERR'],
  ['a name that points into the header', [...header(1), 1, 97, 0xc0, 0, 0, 1, 0, 1], 'FORMERR'],
  ['a record whose name loops', [...header(1, 1), ...QUESTION, 1, 97, 0xc0, 36, ...Array(10).fill(0)], 'FORMERR'],
  ['a name of 320 bytes', [...header(1), ...Array(160).fill([1, 97]).flat(), 0, 0, 1, 0, 1], 'FORMERR'],
  ['no question', header(0), 'FORMERR'],
  ['two questions', [...header(2), ...QUESTION, ...QUESTION], 'FORMERR'],
  ['half a question', [...header(1), ...QUESTION.slice(0, -2)], 'FORMERR'],
  ['5,000 bytes', [...header(1), ...QUESTION, ...Array(5_000).fill(0)], 'FORMERR'],
  ['an update', [...header(1, 0, 5 << 3), ...QUESTION], 'NOTIMP'],
  ['the class CHAOS', [...header(1), ...QUESTION.slice(0, -1), 3], 'REFUSED'],
])('%s gets $2', ([, bytes, rcode]) => {
  expect(readResponse(responder.respond(Buffer.from(bytes), 'udp') as Buffer)).toMatchObject({ rcode, answers: [] });
});

test('any node name, address, port and metadata', async () => {
  const text = fc.oneof(
    fc.string(),
    fc.string({ unit: 'binary' }),
    fc.domain(),
    fc.constantFrom('.', 'a..b', 'x'.repeat(300)),
  );
  const special = fc.constantFrom('', 'fe80::1%eth0', '::ffff:1.2.3.4', 'web.service.consul', 'n.node.consul');
  const address = fc.oneof(text, fc.ipV4(), fc.ipV6(), special);
  const node = fc.record({
    name: fc.oneof(text, fc.constant('n')),
    address,
    meta: fc.dictionary(text, text, { maxKeys: 2 }),
  });
  const instance = fc.tuple(node, fc.record({ address, port: fc.oneof(fc.nat(65_535), fc.integer()) }));
  await fuzz(
    [fc.array(instance, { minLength: 1, maxLength: 3 })],
    (instances) => {
      const dns = dnsOn();
      for (const one of instances) dns.register(...one);
      for (const name of ['web.service.consul', 'n.node.consul'])
        for (const type of TYPES) {
          const response = dns.responder.respond(queryOf(name, type), 'udp') as Buffer;
          expect(readResponse(response).rcode).toMatch(/NOERROR|NXDOMAIN/);
          expect(packet.decode.bytes).toBe(response.length);
        }
      return dns.ask('web.service.consul', 'SRV').answers.length > 0;
    },
    {
      ...RUNS,
      numRuns: Math.ceil(RUNS.numRuns / 40),
      examples: [
        [
          [
            [
              { name: 'n', address: '10.0.0.1', meta: {} },
              { address: '', port: 80 },
            ],
          ],
        ],
      ],
    },
  );
});
