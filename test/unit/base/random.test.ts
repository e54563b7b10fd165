/** Clones of a process share the state of Node's generator, so their tokens must come from the kernel. */
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { defaultId } from '../../../lib/election/candidate-id.js';

// Windows has no /dev/urandom.
test.skipIf(process.platform === 'win32')('ids and tokens are read from the kernel when they are used', () => {
  let reads = 0;
  const read = vi.spyOn(fs, 'readSync').mockImplementation((_, bytes) => (bytes as Buffer).fill(++reads).length);
  syncBuiltinESMExports();
  try {
    expect(systemRandom.attempt()).toBe(Buffer.alloc(12, 1).toString('base64url'));
    expect(systemRandom.attempt()).toBe(Buffer.alloc(12, 2).toString('base64url'));
    expect(defaultId()).toMatch(/-03030303$/);
  } finally {
    read.mockRestore();
    syncBuiltinESMExports();
  }
});
