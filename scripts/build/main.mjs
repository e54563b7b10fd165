/**
 * `npm run build`: writes the package's `dist`. Prints nothing on standard output, which belongs to `npm pack`.
 *
 * - `dist/lib`, `dist/bin`, `dist/lambda`: an ES module for each entry point, function and program, at the path of its
 *   source. The build finds a program by its `programBeside()` call.
 * - `dist/bin/*.txt`: the command's version and help.
 * - `dist/lib/chunks`: all other modules, each in exactly one file. `scripts/build/chunks.mjs` joins them so that no
 *   entry point loads a package that it does not need.
 * - `dist/cjs`: the library as CommonJS, bundled in the same way, and the type declarations of both copies. It has its
 *   own copy of Hono, which Jest cannot `require`.
 * - `dist/templates`: the folders of `tenure template`. `scripts/templates` synthesises them from the constructs, and
 *   translates them to Terraform. A resource or property that `resources.ts` does not list fails the build.
 * - `entries`: the entry points and the command, which are committed. They load `dist`, or say what to do in an install
 *   that was not built.
 *
 * In a chunk, `import.meta.url` is still the URL that the module would have by itself. A user's bundler may drop an
 * unused top-level constant from a chunk, together with the call that computes it.
 *
 * Stack traces have the functions' real names. The source maps omit the sources' text, to keep the install small.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { writeAnswers } from './answers.mjs';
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
  writeAnswers(dist);
} finally {
  rmSync(declarations, { recursive: true, force: true });
}
