/** The package's type declarations. */
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join, posix } from 'node:path';
import { ENTRIES } from './modules.mjs';

const declarationOf = (path) => path.replace(/\.js$/, '.d.ts');

/**
 * Writes the declarations that the entry points reach to `dist/cjs`, and re-exports them for the ES modules. With a single
 * set, a class has the same type by `import` and by `require`. It is CommonJS because CommonJS cannot re-export an ES module.
 */
export function writeDeclarations(compiled, dist) {
  const reached = new Set(ENTRIES);
  for (const path of reached) {
    const text = readFileSync(join(compiled, declarationOf(path)), 'utf8');
    const file = join(dist, 'cjs', declarationOf(path));
    mkdirSync(dirname(file), { recursive: true });
    writeFileSync(file, text);
    const code = text.replace(/^\s*\/?\*.*$/gm, ''); // examples in comments have imports too
    for (const [, next] of code.matchAll(/\b(?:from|import)\s*\(?["'](\.[^"']+\.js)["']/g)) {
      reached.add(posix.join(posix.dirname(path), next));
    }
  }
  for (const path of ENTRIES) {
    const shared = posix.relative(posix.dirname(path), `cjs/${path}`);
    writeFileSync(join(dist, declarationOf(path)), `export * from '${shared}';\n`);
  }
}
