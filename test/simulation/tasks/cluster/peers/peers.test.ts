/** Peers in virtual time: failure detection, its independence from leases, and the handling of arbitrary bytes. */

import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { openUdp } from '../../../../../lib/base/udp.js';
import type { Message } from '../../../../../lib/tasks/cluster/peers/message.js';
import { DatagramCodec, MAX_DATAGRAM_BYTES, MAX_RUMORS, peerKey } from '../../../../../lib/tasks/cluster/peers/wire.js';
import { measure } from '../../../../support/simulation/tasks/cluster/peers/measure.js';
import { PEERS_SCENARIOS } from '../../../../support/simulation/tasks/cluster/peers/scenarios.js';

test.each(Object.values(PEERS_SCENARIOS))('$title', async ({ play }) => {
  expect(await play()).toEqual([]);
});

test('a crash is detected as quickly as the SWIM paper predicts, at any cluster size', async () => {
  const setting = { loss: 0.05, groups: 10, quietSeconds: 10 };
  const few = await measure({ ...setting, members: 10, deaths: 1 });
  const many = await measure({ ...setting, members: 60, groups: 3, deaths: 4 });
  for (const { found, falseReports, leftOut, sent } of [few, many]) {
    expect(found.first).toBeLessThan(3.5);
    expect(found.all).toBeLessThan(8);
    expect(leftOut).toBeLessThan(0.02);
    expect(falseReports).toBe(0);
    expect(sent).toBeLessThan(5);
  }
});

const [ME, OTHER] = [peerKey('me'), peerKey('other')];
const mailOf = (key: string) => {
  const dropped = { malformed: 0, foreign: 0, repeated: 0 };
  return Object.assign(new DatagramCodec(key, 'a secret of this cluster', dropped), { counts: dropped });
};
const key = fc.string({ minLength: 1 }).map(peerKey);
const rumor = fc.record({
  about: key,
  is: fc.constantFrom('there', 'suspected'),
  refuted: fc.nat({ max: 0xffff_fffe }),
  by: key,
});
const message: fc.Arbitrary<Message> = fc
  .record({
    what: fc.constantFrom('ping', 'ack', 'ask', 'nack'),
    probe: fc.nat({ max: 0xffff_ffff }),
    target: key,
    rumors: fc.array(rumor, { maxLength: MAX_RUMORS, size: 'max' }),
  })
  .map(({ target, ...rest }) => ({ ...rest, target: rest.what === 'ask' ? target : undefined }));

test('a datagram round-trips, fits into one packet, and is accepted once', async () => {
  await fc.assert(
    fc.property(message, (sent) => {
      const [me, other] = [mailOf(ME), mailOf(OTHER)];
      const bytes = other.seal(ME, sent);
      expect(bytes.length).toBeLessThanOrEqual(MAX_DATAGRAM_BYTES);
      expect(me.open(bytes)).toEqual({ from: OTHER, message: sent });
      expect(me.open(bytes)).toBeUndefined();
      expect(me.counts).toEqual({ malformed: 0, foreign: 0, repeated: 1 });
    }),
  );
});

test('arbitrary bytes are counted and dropped without throwing', async () => {
  const me = mailOf(ME);
  let sent = 0;
  const drops = (bytes: Uint8Array) => {
    sent += 1;
    expect(me.open(Buffer.from(bytes))).toBeUndefined();
  };
  await fc.assert(fc.property(fc.uint8Array({ maxLength: 2_000, size: 'max' }), drops));
  const changed = fc.tuple(message, fc.nat(), fc.integer({ min: 1, max: 255 }), fc.boolean());
  await fc.assert(
    fc.property(changed, ([one, at, by, isCut]) => {
      const bytes = mailOf(OTHER).seal(ME, one);
      if (isCut) return drops(bytes.subarray(0, at % bytes.length));
      bytes[at % bytes.length]! ^= by;
      drops(bytes);
    }),
  );
  const { malformed, foreign, repeated } = me.counts;
  expect(malformed + foreign).toBe(sent);
  expect(repeated).toBe(0);
  const intact: Message = { what: 'ping', probe: 1, target: undefined, rumors: [] };
  expect(me.open(mailOf(OTHER).seal(ME, intact))).toEqual({ from: OTHER, message: intact });
});

test('replying to port 0, a possible source of forged datagrams, does not throw', async ({ onTestFinished }) => {
  const socket = await openUdp({}, () => {});
  onTestFinished(() => socket.close());
  expect(() => socket.send(Buffer.from('ack'), '127.0.0.1:0')).not.toThrow();
});
