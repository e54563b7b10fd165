/**
 * Bundles the simulation with the shipping code for its workers; for a known-bad variant, with one place of the code
 * changed on the way. The switches exist in that build alone: the code that ships has none.
 */
import { mkdir, mkdtemp, readFile, rm } from 'node:fs/promises';
import { join, parse } from 'node:path';
import { fileURLToPath, pathToFileURL } from 'node:url';
import { build } from 'esbuild';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));

/** One change to one file: `find` stands there exactly once. */
export interface Patch {
  /** Relative to the repository. */
  readonly file: string;
  readonly find: string;
  readonly replace: string;
}

export interface Bundle {
  readonly file: string;
  remove(): Promise<void>;
}

/**
 * The files that these patches change, as they are then.
 * @throws Error for a patch whose place is not there, or there more than once: the code has moved on, the patch must too
 */
export async function patched(patches: readonly Patch[]): Promise<ReadonlyMap<string, string>> {
  const texts = new Map<string, string>();
  for (const { file: name, find, replace } of patches) {
    const path = join(ROOT, name);
    const text = texts.get(path) ?? (await readFile(path, 'utf8'));
    const places = text.split(find).length - 1;
    if (places !== 1) throw new Error(`In ${name}, this text stands ${places} times instead of once: ${find}`);
    texts.set(
      path,
      text.replace(find, () => replace),
    );
  }
  return texts;
}

/** Within the repository, so that packages are found; and where nobody looks. */
async function freshFolder(): Promise<{ folder: string; remove(): Promise<void> }> {
  const cache = join(ROOT, 'node_modules', '.cache');
  await mkdir(cache, { recursive: true });
  const folder = await mkdtemp(join(cache, 'tenure-simulation-'));
  return { folder, remove: () => rm(folder, { recursive: true, force: true }) };
}

const FOR_NODE = {
  outExtension: { '.js': '.mjs' },
  bundle: true,
  platform: 'node',
  format: 'esm',
  target: 'node20',
  logLevel: 'error',
} as const;

const exactly = (text: string): RegExp => new RegExp(`^${text.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')}$`);

/** Packages, joined into a few files: of each name, the file to import. */
export interface Packages {
  readonly files: ReadonlyMap<string, string>;
  remove(): Promise<void>;
}

/** For many bundles that each run for a moment. As they are installed, the SDK and zod take longer to load than most scenarios to play. */
export async function joinPackages(names: readonly string[]): Promise<Packages> {
  const { folder, remove } = await freshFolder();
  await build({
    ...FOR_NODE,
    entryPoints: names.map((name, n) => ({ in: name, out: String(n) })),
    absWorkingDir: ROOT,
    outdir: folder,
    splitting: true, // what they share is there once
    mainFields: ['module', 'main'],
    minifyWhitespace: true,
  });
  return { files: new Map(names.map((name, n) => [name, join(folder, `${n}.mjs`)])), remove };
}

/**
 * @param entry the module to bundle, relative to the repository
 * @param threads the programs of its threads, which it looks for beside itself
 * @param packages are imported in place of those that are installed
 * @throws Error as {@link patched}
 */
export async function bundle(
  entry: string,
  patches: readonly Patch[] = [],
  threads: readonly string[] = [],
  packages?: Packages,
): Promise<Bundle> {
  const texts = await patched(patches);
  const { folder, remove } = await freshFolder();
  await build({
    ...FOR_NODE,
    entryPoints: [entry, ...threads].map((path) => join(ROOT, path)),
    outdir: folder,
    entryNames: '[name]',
    packages: 'external',
    plugins: [
      {
        name: 'patches',
        setup({ onLoad, onResolve }) {
          for (const [path, contents] of texts) onLoad({ filter: exactly(path) }, () => ({ contents, loader: 'ts' }));
          for (const [name, path] of packages?.files ?? []) {
            onResolve({ filter: exactly(name) }, () => ({ path: pathToFileURL(path).href, external: true }));
          }
        },
      },
    ],
  });
  return { file: join(folder, `${parse(entry).name}.mjs`), remove };
}

/**
 * Imports a module as a bundle. The test runner reaches each imported name through a getter, which slows worlds down.
 * @param entry relative to the repository
 */
export async function importBundled<Module>(entry: string): Promise<Module> {
  const built = await bundle(entry);
  try {
    return await import(pathToFileURL(built.file).href);
  } finally {
    await built.remove();
  }
}
