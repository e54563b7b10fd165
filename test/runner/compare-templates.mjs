/** `node test/runner/compare-templates.mjs COMMIT`: prints the templates that differ from that commit's, or `same`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { writeTemplates } from '../../scripts/build/templates.mjs';
import { ensureInstalled } from '../../scripts/install.mjs';
import { ROOT } from './steps.mjs';
import { comparableTemplates } from './templates.mjs';

// A run is planned before anything is installed.
await ensureInstalled(ROOT);
const { tsImport } = await import('tsx/esm/api');
const { buildRelease } = await tsImport('../compat/builds.ts', import.meta.url);
const { root } = await buildRelease(process.argv[2]);

const dist = mkdtempSync(join(tmpdir(), 'tenure-templates-'));
try {
  await writeTemplates(dist);
  const before = comparableTemplates(root, join(root, 'dist', 'templates'));
  const now = comparableTemplates(ROOT, join(dist, 'templates'));
  const differing = Object.keys({ ...before, ...now }).filter((name) => before[name] !== now[name]);
  console.log(differing.join('\n') || 'same');
} finally {
  rmSync(dist, { recursive: true, force: true });
}
