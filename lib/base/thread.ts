/** Worker threads, from the sources as from a build. */
import { extname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/**
 * The path of a program beside a module, and built as that is: `.ts` in the sources, `.js` in the package.
 * @param module its `import.meta.url`
 */
export function programBeside(module: string, name: string): string {
  return fileURLToPath(new URL(`./${name}${extname(module)}`, module));
}

/** A thread does not inherit its parent's way to read TypeScript: run from the sources, it registers a loader of its own. */
export function startThread(program: string, options: WorkerOptions): Worker {
  if (!program.endsWith('.ts')) return new Worker(program, options);
  const loader = JSON.stringify(import.meta.resolve('tsx/esm/api'));
  const sources = JSON.stringify(pathToFileURL(program).href);
  const start = `import(${loader}).then(({ register }) => (register(), import(${sources})))`;
  return new Worker(start, { ...options, eval: true });
}
