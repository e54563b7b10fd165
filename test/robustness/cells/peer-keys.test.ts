/** Node can deadlock if it collects garbage while it exports a key that it has just generated. */
import { spawnSync } from 'node:child_process';
import { pathToFileURL } from 'node:url';
import { expect, test } from 'vitest';
import { built } from '../../support/built.js';

/** With such frequent collections, about one export as a JWK in 3,000 freezes the process. */
const KEYS = 40_000;

test('no garbage collection freezes a gateway that makes its key', () => {
  const program = `
    import { Identity } from ${JSON.stringify(pathToFileURL(built('lib/cells/cell/peers/cipher.ts')))};
    for (let n = 0; n < ${KEYS}; n += 1) globalThis.garbage = [new Array(n % 13), new Identity()];
  `;
  const flags = ['--gc-interval=101', '--no-inline-new', '--input-type=module', '--eval', program];
  const options = { timeout: 200_000, killSignal: 'SIGKILL', encoding: 'utf8' } as const;
  expect(spawnSync(process.execPath, flags, options)).toMatchObject({ status: 0, stderr: '' });
});
