/** The compressed streams of snapshots and exports, when either end gives up. */
import { createHash } from 'node:crypto';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { setTimeout as sleep } from 'node:timers/promises';
import { describe, expect, onTestFinished, test, vi } from 'vitest';
import { writeExport } from '../../../../lib/cells/cell/recovery/export-file.js';
import { pack } from '../../../../lib/cells/cell/snapshot/dynamodb.js';

const noise = (bytes: number) => createHash('shake256', { outputLength: bytes }).digest('hex');

describe.each([
  ['a snapshot', (parts: Iterable<unknown>) => pack(Readable.from(parts)).pieces],
  ['an export', (parts: Iterable<unknown>) => writeExport({ machine: 'registry', cell: 'shop', at: 0 }, parts)],
])('%s', (_, piecesOf) => {
  test('that is abandoned throws no uncaught exception', async () => {
    const onUncaught = vi.fn();
    process.on('uncaughtExceptionMonitor', onUncaught);
    onTestFinished(() => void process.off('uncaughtExceptionMonitor', onUncaught));
    // It matters how far the compression, in another thread, has run ahead of the reader.
    for (const bytes of [20_000, 40_000, 60_000, 150_000, 200_000, 250_000]) {
      for (const count of [1, 2]) {
        const pieces = piecesOf([noise(bytes)])[Symbol.asyncIterator]();
        for (let n = 0; n < count; n += 1) await pieces.next();
        await sleep(40);
        await pieces.return!(undefined);
      }
    }
    await sleep(0);
    expect(onUncaught).not.toHaveBeenCalled();
  });

  test('fails with the error of its parts, and does not just end', async () => {
    function* parts() {
      yield noise(200_000);
      throw new Error('no more parts');
    }
    await expect(buffer(piecesOf(parts()))).rejects.toThrow('no more parts');
  });
});
