import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { repairAuthority } from '../../../../lib/cells/etcd/wire/authority.js';
import { fuzz } from '../../../support/fuzz.js';

function headers(block: Buffer, flags = 4): Buffer {
  const header = Buffer.of(0, 0, 0, 1, flags, 0, 0, 0, 1);
  header.writeUIntBE(block.length, 0, 3);
  return Buffer.concat([header, block]);
}
const hex = (text: string) => Buffer.from(text, 'hex');
const plain = (text: string) => Buffer.concat([Buffer.of(text.length), Buffer.from(text)]);
const huffman = (code: string) => Buffer.concat([Buffer.of(0x80 | (code.length / 2)), hex(code)]);
/** A table size update, two indexed fields and a path come first, and another field follows. */
const request = (authority: Buffer, name = hex('41')) =>
  Buffer.concat([hex('3fe11f838644'), plain('/a/b'), name, authority, hex('5f'), plain('application/grpc')]);

/** Space to `~` without the backslash, in the Huffman code of RFC 7541. */
const PRINTABLE =
  '53f8fe7febff2afc7fafebfbf9ff7f4b2ec002265a6dc75e7ee7dfffc83feffcffd4376f5fc187163c997367d1' +
  'a756bd9b776fe1c797e73fdffdfff3ffc8bffe8e324859669cdd3ad14d47afb5884dbdfc79f5effff7fcfff7ffbf';

test.each([
  ['a URL', plain('http://etcd:2379'), 'http:--etcd:2379'],
  ['a list in Huffman code', huffman('ffa35464987451ea0ffd8ee07ee3b82ffe7f'), '-initially=[a:1;b:2]'],
  [
    'every printable character',
    huffman(PRINTABLE),
    "-!--$%&'()*+,-.-0123456789:;-=---ABCDEFGHIJKLMNOPQRSTUVWXYZ[]-_-abcdefghijklmnopqrstuvwxyz---~",
  ],
])('%s keeps its length, and loses its invalid characters', (_, authority, repaired) => {
  for (const name of [hex('41'), hex('01'), hex('11'), Buffer.concat([hex('00'), plain(':authority')])])
    expect(repairAuthority(headers(request(authority, name)))).toEqual(headers(request(plain(repaired), name)));
});

test('padding, priority and a long value are kept', () => {
  const framed = (char: string) => {
    const value = Buffer.concat([hex('7fad01'), Buffer.alloc(300, char)]);
    return headers(Buffer.concat([hex('020000000010'), request(value), hex('0000')]), 0x2c);
  };
  expect(repairAuthority(framed('/'))).toEqual(framed('-'));
});

test('a valid authority, one that is cut off and another kind of frame are not touched', () => {
  const data = headers(request(plain('http://a'))).fill(0, 3, 4);
  for (const frame of [headers(request(huffman('f1e3c2e5f23a6ba0ab90f4ff'))), headers(hex('41092f2f')), data])
    expect(repairAuthority(frame)).toBe(frame);
});

test('any bytes give a frame of the stated length, which needs no further repair', async () => {
  const block = fc.tuple(fc.constantFrom('', '41', '4183', '4103', '00'), fc.uint8Array());
  await fuzz(
    [block, fc.constantFrom(4, 0x0c, 0x24, 0x2c)],
    ([start, rest], flags) => {
      const frame = headers(Buffer.concat([hex(start), rest]), flags);
      const repaired = repairAuthority(frame);
      expect(repaired.readUIntBE(0, 3)).toBe(repaired.length - 9);
      expect(repairAuthority(repaired)).toBe(repaired);
      return repaired !== frame;
    },
    { numRuns: 2_000 },
  );
});
