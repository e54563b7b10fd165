/** Clones of a process share the state of Node's generator, so their tokens must come from the kernel. */

import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import { expect, test, vi } from 'vitest';
import { systemRandom } from '../../../lib/base/random.js';
import { defaultId } from '../../../lib/candidate/candidate-id.js';
import { onlyIf } from '../../support/skips.js';

// Windows has no /dev/urandom.
const ON_UNIX = onlyIf(process.platform !== 'win32', 'Unix');

test('ids and tokens are read from the kernel when they are used', ON_UNIX, () => {
  let reads = 0;
  const read = vi.spyOn(fs, 'readSync').mockImplementation((_, bytes) => (bytes as Buffer).fill(++reads).length);
  syncBuiltinESMExports();
  try {
    expect(systemRandom.id()).toBe(Buffer.alloc(12, 1).toString('base64url'));
    expect(systemRandom.id()).toBe(Buffer.alloc(12, 2).toString('base64url'));
    expect(defaultId()).toMatch(/-03030303$/);
  } finally {
    read.mockRestore();
    syncBuiltinESMExports();
  }
});
