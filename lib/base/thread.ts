/** Worker threads that start both from source and from a build. */
import { extname } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { Worker, type WorkerOptions } from 'node:worker_threads';

/** The URL of the running bundle. Defined only in the gateway's image, which has all its programs in one folder. */
declare const TENURE_BUNDLE_URL: string | undefined;

/**
 * The path of a program in the same folder as a module, with the same extension: `.ts` in source, `.js` in the package,
 * `.mjs` in the image.
 * @param module the module's `import.meta.url`
 */
export function programBeside(module: string, name: string): string {
  const beside = typeof TENURE_BUNDLE_URL === 'string' ? TENURE_BUNDLE_URL : module;
  return fileURLToPath(new URL(`./${name}${extname(beside)}`, beside));
}

/** Starts a worker thread. Threads do not inherit the TypeScript loader, so a `.ts` program registers its own. */
export function startThread(program: string, options: WorkerOptions): Worker {
  if (!program.endsWith('.ts')) return new Worker(program, options);
  const loader = JSON.stringify(import.meta.resolve('tsx/esm/api'));
  const sources = JSON.stringify(pathToFileURL(program).href);
  const start = `import(${loader}).then(({ register }) => (register(), import(${sources})))`;
  return new Worker(start, { ...options, eval: true });
}
