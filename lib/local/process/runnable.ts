/** Programs run from the sources as from a build. */
import { existsSync, mkdirSync, renameSync, writeFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import { basename, dirname, join } from 'node:path';
import { packageRoot } from '../../base/package-root.js';

const made = new Map<string, string>();

/**
 * What node can run of a program: JavaScript as it is, TypeScript as one file that is made of it here, with another one for what it
 * imports late. That takes a tenth of a second, once for all processes that this one starts; translated as it is loaded, each of
 * them would take a second to start.
 */
export function runnable(program: string): string {
  if (!program.endsWith('.ts')) return program;
  const file = made.get(program) ?? bundle(program);
  made.set(program, file);
  return file;
}

function bundle(program: string): string {
  // Only sources need esbuild: the package does without.
  const { buildSync } = createRequire(import.meta.url)('esbuild') as typeof import('esbuild');
  const { outputFiles } = buildSync({
    entryPoints: [program],
    outdir: join(packageRoot(), 'node_modules', '.cache', 'tenure-programs'),
    // Named after what is in them, so that they are as good for others that are started from the same sources.
    entryNames: '[name]-[hash]',
    chunkNames: '[name]-[hash]',
    outExtension: { '.js': '.mjs' },
    write: false,
    bundle: true,
    splitting: true,
    packages: 'external',
    format: 'esm',
    platform: 'node',
    target: 'node20',
    logLevel: 'error',
  });
  for (const { path, contents } of outputFiles) {
    if (existsSync(path)) continue;
    mkdirSync(dirname(path), { recursive: true });
    const unfinished = `${path}.${process.pid}`;
    writeFileSync(unfinished, contents);
    renameSync(unfinished, path);
  }
  const isProgram = ({ path }: { path: string }) => basename(path).replace(/-[^-]*$/, '') === basename(program, '.ts');
  return outputFiles.find(isProgram)!.path;
}
