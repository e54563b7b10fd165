/** Turns the compiler's output into the package's ES modules and their CommonJS copy. */
import { readdirSync, readFileSync } from 'node:fs';
import { dirname, join, posix, relative, sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { transformSync } from 'esbuild';
import { rollup } from 'rollup';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));
const { exports } = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

/** The library's entry points, such as `lib/cloud/index.js`. */
export const ENTRIES = Object.values(exports).flatMap((entry) => entry.default?.replace('./dist/', '') ?? []);

/** Programs that are started by their path, so no import leads to them. */
const PROGRAMS = [
  'bin/tenure.js',
  'lib/cli/commands/doctor/failover-program.js',
  'lib/cli/process/deadline-enforcer.js',
  'lib/zookeeper/snapshot-program.js',
  'lib/etcd/etcd-snapshot-program.js',
  'lib/registry/registry-snapshot-program.js',
  'lib/simulation/election/worker.js',
];

/** The modules of these folders have no file of their own. They are joined with those that import them. */
const UNLISTED = ['cell', 'cli', 'cloud', 'console', 'etcd', 'gateway', 'registry', 'zookeeper'].map(
  (folder) => `lib/${folder}/`,
);

/** Included in the package: it is small, and `lib/dynamo/item.ts` patches one of its classes. */
const INLINED = '@aws-sdk/util-dynamodb';

/** Rollup's warnings about modules of types alone, and about the compiler's helpers for `using`. */
const HARMLESS = ['EMPTY_BUNDLE', 'THIS_IS_UNDEFINED'];

const OUTPUT = { generatedCode: 'es2015', hoistTransitiveImports: false, minifyInternalExports: false };

const isPackage = (id) => id !== INLINED && /^[@a-z]/.test(id) && !/^[a-z]:[\\/]/i.test(id);
const pathIn = (folder, file) => relative(folder, file).replaceAll(sep, '/');

/** Replaces each `width` spaces of indentation by a tab, which makes the code a tenth smaller. */
function reindent(code, ast, width) {
  const texts = [];
  JSON.stringify(ast, (_, node) => {
    if (node?.type === 'TemplateElement') texts.push(node);
    return typeof node === 'bigint' ? undefined : node;
  });
  const isText = (at) => texts.some(({ start, end }) => start <= at && at <= end);
  const indents = new RegExp(`^(?: {${width}})+`, 'gm');
  return code.replace(indents, (indent, at) => (isText(at) ? indent : '\t'.repeat(indent.length / width)));
}

function readModules(compiled, paths, plugin) {
  const resolveId = (id) => (id === INLINED ? join(ROOT, 'node_modules', INLINED, 'dist-es/index.js') : null);
  return rollup({
    input: Object.fromEntries(paths.map((path) => [path.replace(/\.js$/, ''), join(compiled, path)])),
    external: isPackage,
    treeshake: false,
    preserveSymlinks: true,
    plugins: [{ name: 'tenure', resolveId, ...plugin }],
    onwarn({ code, message }) {
      // Any other warning, such as a cycle between chunks, means a broken package.
      if (!HARMLESS.includes(code)) throw new Error(message);
    },
  });
}

/**
 * Writes each module that an entry point, a program or a Lambda function can reach to its own path in `dist`.
 *
 * Node takes longer to load many small files than to run them, so the modules that most programs need are joined in
 * `lib/joined`. The file at such a module's path re-exports it: there is one instance, however it is imported.
 */
export async function writeEsModules(compiled, dist) {
  const functions = readdirSync(join(compiled, 'lambda'), { recursive: true })
    .filter((file) => file.endsWith('.js'))
    .map((file) => `lambda/${file.replaceAll(sep, '/')}`);
  const paths = [...ENTRIES, ...PROGRAMS, ...functions];
  let chunks;
  const bundle = await readModules(compiled, paths, {
    transform(code, id) {
      return id.startsWith(compiled) ? reindent(code, this.parse(code), 4) : null;
    },
    moduleParsed({ id }) {
      const path = pathIn(compiled, id);
      if (!path.startsWith('lib/') || UNLISTED.some((folder) => path.startsWith(folder)) || paths.includes(path))
        return;
      this.emitFile({ type: 'chunk', id, fileName: path, preserveSignature: 'strict' });
    },
    buildEnd(error) {
      if (!error) chunks = joinedChunks(compiled, (id) => this.getModuleInfo(id));
    },
    // A joined module still finds files relative to its own path.
    resolveImportMeta(property, { moduleId, chunkId }) {
      const path = pathIn(compiled, moduleId);
      if (property !== 'url' || path === chunkId) return null;
      return `new URL('${posix.relative(posix.dirname(chunkId), path)}', import.meta.url).href`;
    },
  });
  await bundle.write({
    ...OUTPUT,
    dir: dist,
    format: 'es',
    chunkFileNames: 'lib/joined/[name].js',
    manualChunks: (id) => chunks.get(id),
    onlyExplicitManualChunks: true,
  });
}

/** The name of the chunk for each module that is joined. A chunk imports only chunks that are named before it. */
function joinedChunks(compiled, infoOf) {
  const loadedBy = (...ids) => {
    const loaded = new Set(ids);
    for (const id of loaded) for (const next of infoOf(id).importedIds) loaded.add(next);
    return [...loaded];
  };
  const chunks = new Map();
  const assign = (name, paths, belongs = () => true) => {
    const roots = paths.map((path) => join(compiled, path));
    for (const id of loadedBy(...roots)) if (!isPackage(id) && !chunks.has(id) && belongs(id)) chunks.set(id, name);
  };
  // The constructs use errors and timings, and must load without the AWS SDK.
  const needsNoPackage = (id) => loadedBy(id).every((one) => one.startsWith(compiled) || one.startsWith('node:'));
  assign('plain', ['lib/index.js'], needsNoPackage);
  assign('aws', ['lib/index.js']);
  assign('more', ['lib/cluster/index.js', 'lib/workforce/index.js']);
  assign('cli', ['bin/tenure.js'], (id) => pathIn(compiled, id).startsWith('lib/cli/'));
  return chunks;
}

/**
 * Writes the library's entry points as CommonJS to `dist/cjs`, without comments. Programs, worker threads and Lambda
 * functions exist only as ES modules: here, `import.meta.url` is the URL of the module's ES counterpart.
 */
export async function writeCommonJs(compiled, dist) {
  const bundle = await readModules(compiled, ENTRIES, {
    transform(code) {
      // esbuild keeps the comments of class members unless it minifies. The second pass restores the layout.
      const bare = transformSync(code, { charset: 'utf8', minifyWhitespace: true }).code;
      const readable = transformSync(bare, { charset: 'utf8' }).code;
      return reindent(readable, this.parse(readable), 2);
    },
    resolveImportMeta(property, { moduleId, chunkId }) {
      const path = pathIn(compiled, moduleId);
      if (property !== 'url') throw new Error(`${path} uses import.meta.${property}, which CommonJS does not have.`);
      const counterpart = posix.relative(dirname(`cjs/${chunkId}`), path);
      return `require('node:url').pathToFileURL(require('node:path').join(__dirname, '${counterpart}')).href`;
    },
  });
  await bundle.write({
    ...OUTPUT,
    dir: join(dist, 'cjs'),
    format: 'cjs',
    chunkFileNames: 'lib/joined/[name].js',
    dynamicImportInCjs: false, // jest supports import() only behind a flag
  });
}
