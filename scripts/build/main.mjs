/** `npm run build`: writes the package's `dist`. Prints nothing on standard output, which belongs to `npm pack`. */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeCharts } from './charts.mjs';
import { compile } from './compile.mjs';
import { writeDeclarations } from './declarations.mjs';
import { writeModules } from './modules.mjs';
import { writeTemplates } from './templates.mjs';

const dist = fileURLToPath(new URL('../../dist', import.meta.url));
const declarations = mkdtempSync(join(tmpdir(), 'tenure-build-'));
try {
  rmSync(dist, { recursive: true, force: true });
  await Promise.all([
    writeModules(dist),
    compile('--declaration', '--emitDeclarationOnly', '--outDir', declarations),
    writeCharts(dist),
    writeTemplates(dist),
  ]);
  writeDeclarations(declarations, dist);
} finally {
  rmSync(declarations, { recursive: true, force: true });
}
