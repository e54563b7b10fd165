/**
 * Locates Observable Plot and D3. The console serves them itself, so the page makes no external requests. A clone has
 * them as development dependencies, and the published package bundles the parts that the page uses.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../base/package-root.js';

/** Created by `npm run build`, next to the built file. */
const PACKED = join(dirname(fileURLToPath(import.meta.url)), 'vendor');

/** Keyed by the names that the page requests. */
const SCRIPTS: Readonly<Record<string, string>> = {
  'd3.min.js': 'd3/dist/d3.min.js',
  'plot.umd.min.js': '@observablehq/plot/dist/plot.umd.min.js',
};

/** Maps each script's name to its path. */
export function vendorFiles(): ReadonlyMap<string, string> {
  const isPacked = existsSync(PACKED);
  return new Map(
    Object.entries(SCRIPTS).map(([name, path]) => [
      name,
      isPacked ? join(PACKED, name) : join(packageRoot(), 'node_modules', path),
    ]),
  );
}
