/**
 * The charting library of the page: Observable Plot, and D3 that it stands on. Served from here, so that the page asks for
 * nothing elsewhere. A clone has them among its development dependencies; the published package carries what the page uses of them.
 */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../base/package-root.js';

/** Made by `npm run build`, beside the built file. */
const PACKED = join(dirname(fileURLToPath(import.meta.url)), 'vendor');

/** By the names that the page knows them by. */
const SCRIPTS: Readonly<Record<string, string>> = {
  'd3.min.js': 'd3/dist/d3.min.js',
  'plot.umd.min.js': '@observablehq/plot/dist/plot.umd.min.js',
};

/** Where each script is, by its name. */
export function vendorFiles(): ReadonlyMap<string, string> {
  const isPacked = existsSync(PACKED);
  return new Map(
    Object.entries(SCRIPTS).map(([name, path]) => [
      name,
      isPacked ? join(PACKED, name) : join(packageRoot(), 'node_modules', path),
    ]),
  );
}
