/** The package's `dist` for the tests, without its CommonJS copy. */
import { createHash } from 'node:crypto';
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync } from 'node:fs';
import { rename } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join, relative } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeCharts } from '../../scripts/build/charts.mjs';
import { writeModules } from '../../scripts/build/modules.mjs';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

async function writeDist(dist: string): Promise<void> {
  await Promise.all([writeModules(dist, { commonJs: false }), writeCharts(dist)]);
}

/** Runs `npm run build`, and keeps the same part of its result for the tests, so that they do not bundle again. */
export async function buildWholePackage(): Promise<void> {
  await import('../../scripts/build/main.mjs');
  const built = join(ROOT, 'dist');
  const isUsed = (path: string) => !/^(cjs|templates)$|\.d\.ts$/.test(relative(built, path));
  await cachedDist(async (dist) => cpSync(built, dist, { recursive: true, filter: isUsed }));
}

/** Bundling takes several seconds, so the result is kept until a file that it depends on changes. */
export async function cachedDist(write = writeDist): Promise<string> {
  const sources = ['bin', 'lambda', 'lib', 'scripts/build'].flatMap((folder) =>
    readdirSync(join(ROOT, folder), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map(({ parentPath, name }) => join(parentPath, name)),
  );
  const settings = ['package.json', 'package-lock.json', 'tsconfig.json', 'tsconfig.build.json'];
  const hash = createHash('sha256');
  for (const file of [...sources.sort(), ...settings.map((name) => join(ROOT, name))])
    hash.update(file).update(readFileSync(file));
  const key = hash.digest('hex');
  const cache = join(ROOT, 'node_modules/.cache/tenure-dist');
  const kept = join(cache, key);
  if (existsSync(kept)) return kept;
  const folder = mkdtempSync(join(tmpdir(), 'tenure-bundle-'));
  const dist = join(folder, 'dist');
  await write(dist);
  mkdirSync(cache, { recursive: true });
  for (const old of readdirSync(cache).filter((name) => !name.startsWith(key)))
    rmSync(join(cache, old), { recursive: true, force: true });
  // Another run may be doing the same, and must never see half of the files.
  const copy = mkdtempSync(`${kept}-`);
  cpSync(dist, copy, { recursive: true });
  await rename(copy, kept).catch(() => rmSync(copy, { recursive: true }));
  rmSync(folder, { recursive: true });
  return kept;
}
