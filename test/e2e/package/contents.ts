/** Checks which files the package contains, and what an import loads. */
import { existsSync, globSync } from 'node:fs';
import { join } from 'node:path';
import { buildSync } from 'esbuild';
import { type Checks, run } from './checks.js';
import { type Packed, ROOT } from './packed.js';

/** The allowed files, apart from entry points, programs and declarations, which must have a source at their path. */
const EXPECTED: readonly RegExp[] = [
  /^entries\/[\w-]+\.c?js$/,
  /^dist\/if-this-is-missing-[\w-]+\.js$/,
  /^dist\/templates\/[a-z-]+\.(zip|(terraform|cloudformation)\.json)$/,
  /^dist\/bin\/(help|version)\.txt$/,
  /^dist\/cjs\/package\.json$/,
  /^dist\/(cjs\/)?lib\/chunks\/[\w-]+\.js(\.map)?$/,
  /^(package\.json|README\.md|LICENSE|CHANGELOG\.md|CONTRIBUTING\.md|SECURITY\.md)$/,
  /^dist\/lib\/console\/vendor\/(d3\.min\.js|plot\.umd\.min\.js|d3\.LICENSE|plot\.LICENSE)$/,
  /^lib\/console\/public\/[\w-]+\.(js|css|html|svg)$/,
  /^lib\/local\/engine\/assets\/(pom\.xml|dynamodb-local\.(xml|sha256))$/,
  /^docs\/(?!site\/)([\w-]+\/)*[\w-]+\.md$/,
  /^docs\/(openapi\.json|events\/[\w-]+\.schema\.json|img\/[\w-]+\.(svg|webp))$/,
  /^examples\/([\w-]+\/)?([\w-]+\.(ts|py|sh|md|sql|tf|yaml|json)|requirements\.txt|Dockerfile)$/,
  /^examples\/go-lock\/(main\.go|lock\/lock(_test)?\.go|go\.mod|go\.sum)$/,
  /^examples\/supervisors\/(ecosystem\.config\.cjs|leader\.mjs|tenure-worker\.service)$/,
  /^examples\/ecs-service\/\.gitattributes$/, // keeps the line endings of start.sh in a copy of the folder
  /^examples\/http\/(pyproject\.toml|py\.typed)$/,
  /^clients\/python\/(pyproject\.toml|README\.md|src\/tenure\/(\w+\.py|py\.typed))$/,
];

/** The only other package that `import 'tenure'` may load: the DynamoDB client. */
const CLIENT = '@aws-sdk/client-dynamodb';

const isBuilt = (path: string): boolean => {
  const [, source] = /^dist\/(?:cjs\/)?((?:lib|lambda|bin)\/.+?)(?:\.d\.ts|\.js|\.js\.map)$/.exec(path) ?? [];
  return source !== undefined && existsSync(join(ROOT, `${source}.ts`));
};

export function checkContents(checks: Checks, { files }: Packed, clone: string): void {
  const paths = files.map(({ path }) => path);
  const strange = paths.filter((path) => !isBuilt(path) && !EXPECTED.some((expected) => expected.test(path)));
  checks.that('the package holds what it should, and nothing else', strange.join('\n'));
  const entries = [
    'dist/lib/index.js',
    'dist/bin/tenure.js',
    'dist/bin/help.txt',
    'dist/bin/version.txt',
    'dist/lib/cells/zookeeper/snapshot-program.js',
    'dist/lib/cells/etcd/etcd-snapshot-program.js',
    'dist/lib/cells/registry/registry-snapshot-program.js',
    'dist/templates/election.terraform.json',
    'dist/templates/lease-api.zip',
    'README.md',
    'LICENSE',
    ...globSync('docs/**/*.md', { cwd: clone, exclude: ['docs/site'] }),
    'clients/python/pyproject.toml',
    'clients/python/src/tenure/__init__.py',
  ];
  const missing = entries.filter((path) => !paths.includes(path));
  checks.that('nothing is missing', missing.join('\n'));
  checkLoaded(checks, clone);
}

/** Checks what `import 'tenure'` loads. `npm run bench -- --only import` measures the time. */
function checkLoaded(checks: Checks, clone: string): void {
  const { inputs } = buildSync({
    ...{ absWorkingDir: clone, entryPoints: ['dist/lib/index.js'], write: false, metafile: true },
    ...{ bundle: true, format: 'esm', platform: 'node', packages: 'external' },
  }).metafile;
  const packages = Object.values(inputs)
    .flatMap(({ imports }) => imports.filter(({ external, kind }) => external && kind === 'import-statement'))
    .map(({ path }) => path)
    .filter((path) => !path.startsWith('node:') && path !== CLIENT);
  checks.that("`import 'tenure'` loads no package but the SDK's client", packages.join('\n'));
}

/** Checks with publint and attw that the entry points and types resolve. */
export async function checkEntries(checks: Checks, { file }: Packed): Promise<void> {
  const tool = (name: string, ...args: string[]) => run(join(ROOT, 'node_modules', '.bin', name), args, ROOT);
  const [publint, attw] = [await tool('publint', file, '--strict'), await tool('attw', file)];
  checks.that('publint finds nothing', publint.code === 0 ? undefined : publint.out + publint.err);
  checks.that('the types are right (attw)', attw.code === 0 ? undefined : attw.out + attw.err);
}
