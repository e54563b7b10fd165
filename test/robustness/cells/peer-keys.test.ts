/** Node can deadlock if it collects garbage while it exports a key that it has just generated. */
import { spawnSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { built } from '../../support/built.js';

const KEYS = 40_000;

test.each([7, 53, 101])('making keys does not freeze, with a collection every %i allocations', (interval) => {
  // Garbage of varying size moves the collections to every point of the export.
  const program = `
    import { Identity } from ${JSON.stringify(pathToFileURL(built('lib/cells/cell/peers/cipher.ts')))};
    for (let n = 0; n < ${KEYS}; n += 1) globalThis.garbage = new Array(new Identity().publicKey.charCodeAt(0) % 16);
  `;
  const flags = [`--gc-interval=${interval}`, '--no-inline-new', '--input-type=module', '--eval', program];
  const options = { timeout: 200_000, killSignal: 'SIGKILL', encoding: 'utf8' } as const;
  expect(spawnSync(process.execPath, flags, options)).toMatchObject({ status: 0, stderr: '' });
});
