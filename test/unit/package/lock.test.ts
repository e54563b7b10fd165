/** The lock file: each package has its hash, and no registry of somebody's own is written down. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';

interface Entry {
  readonly integrity?: string;
  readonly resolved?: string;
  /** A folder of this repository. */
  readonly link?: boolean;
  /** Within the archive of another package, whose hash covers it. */
  readonly inBundle?: boolean;
}

const { packages } = JSON.parse(readFileSync(new URL('../../../package-lock.json', import.meta.url), 'utf8')) as {
  packages: Record<string, Entry>;
};
const fetched = Object.entries(packages).filter(
  ([place, { link, inBundle }]) => place.includes('node_modules/') && !link && !inBundle,
);

/** dynoxide's binaries for other platforms are pinned only by version so far. Remove each from here once it has its hash. */
const WITHOUT_HASH = ['darwin-arm64', 'darwin-x64', 'linux-arm64', 'win32-x64'].map(
  (platform) => `node_modules/@dynoxide/${platform}`,
);

test('every other package that is fetched has its hash', () => {
  expect(fetched.length).toBeGreaterThan(100);
  // `npm install --package-lock-only` fills in what is missing, once the entries without a hash are deleted.
  expect(fetched.filter(([, { integrity }]) => !integrity?.startsWith('sha512-')).map(([place]) => place)).toEqual(
    WITHOUT_HASH,
  );
});

test('no registry is named', () => {
  expect(fetched.filter(([, { resolved }]) => resolved !== undefined).map(([place]) => place)).toEqual([]);
});
