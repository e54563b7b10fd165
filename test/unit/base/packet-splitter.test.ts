/** Packets with a length prefix, however TCP divides them. */
import { expect, test } from 'vitest';
import { BadLength, PacketSplitter } from '../../../lib/base/packet-splitter.js';

const MAX = 100_000;

function prefix(length) {
  const bytes = Buffer.alloc(4);
  bytes.writeInt32BE(length);
  return bytes;
}

test.each([1, 3, 1_024, 1_500, 2 * MAX])('chunks of %i bytes give the packets that were sent', (size) => {
  const packets = [1, 4, 1_024, 1_025, MAX, 2].map((length) => Buffer.alloc(length, `packet of ${length}`));
  const stream = Buffer.concat(packets.flatMap((packet) => [prefix(packet.length), packet]));
  const splitter = new PacketSplitter(MAX);
  const received = [];
  for (let at = 0; at < stream.length; at += size) received.push(...splitter.split(stream.subarray(at, at + size)));
  expect(received.map(String)).toEqual(packets.map(String));
});

test.each([-1, 0, MAX + 1])('a length of %i is refused, after the packet before it', (length) => {
  const packets = new PacketSplitter(MAX).split(Buffer.concat([prefix(2), Buffer.from('ok'), prefix(length)]));
  expect(String(packets.next().value)).toBe('ok');
  expect(() => packets.next()).toThrow(BadLength);
});
