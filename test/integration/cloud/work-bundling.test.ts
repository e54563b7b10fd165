/** Work that loads in a `NodejsFunction` loads in Tenure's functions, and `work.bundling` takes the same options. */
import { execFileSync } from 'node:child_process';
import { mkdirSync, mkdtempSync, readFileSync, rmSync, symlinkSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Stack } from 'aws-cdk-lib';
import { OutputFormat } from 'aws-cdk-lib/aws-lambda-nodejs';
import { afterAll, expect, onTestFinished, test } from 'vitest';
import { ServerlessElection, TenureCluster, type WorkBundling } from '../../../lib/cloud/index.js';
import { bundleOf } from '../../../lib/cloud/shared/bundling.js';
import { makeApp, makeStack, Synthesised } from './template.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
// CDK bundles only below the lock file, and esbuild applies no tsconfig.json in `node_modules`.
mkdirSync(join(ROOT, 'cdk.out'), { recursive: true });
const own = mkdtempSync(join(ROOT, 'cdk.out/work-'));
const made = [own];
afterAll(() => {
  for (const folder of made) rmSync(folder, { recursive: true, force: true });
});

function write(name: string, content: string): string {
  const path = join(own, name);
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, content);
  return path;
}

/** Bundles work that prints `seen` while it loads, and loads it in a new process. */
function load(kind: 'heartbeater' | 'worker', source: string, bundling?: WorkBundling) {
  const exports = 'export async function lead() {} export async function work() {}';
  const entry = write(`work-${made.length}.ts`, `${source}; console.log(JSON.stringify(seen)); ${exports}`);
  const app = makeApp({ bundling: true });
  const stack = new Stack(app, 'Stack');
  const work = { entry, bundling };
  if (kind === 'worker')
    new TenureCluster(stack, 'Shop', { cluster: 'shop' }).addPool('sums').addLambdaWorker({ work });
  else new ServerlessElection(stack, 'Mail', { election: 'mail', candidates: 1, notices: 'off', work });
  const { directory } = app.synth();
  made.push(directory);
  const { resources } = new Synthesised(stack);
  const path = Object.keys(resources).find((one) => /\/(Worker|Heartbeater)\/Function$/.test(one))!;
  const { S3Key } = resources[path]!.Properties.Code as { S3Key: string };
  const folder = join(directory, `asset.${S3Key.replace(/\.zip$/, '')}`);
  const file = join(folder, bundling?.format === OutputFormat.CJS ? 'index.js' : 'index.mjs');
  const names = { TENURE_ELECTION: 'mail', TENURE_CLUSTER: 'shop', TENURE_POOL: 'sums' };
  const env = { ...process.env, ...names, TENURE_TABLE: 'leases', TENURE_WORK_TABLE: 'tasks', AWS_REGION: 'eu-west-1' };
  const printed = execFileSync(process.execPath, [file], { env, encoding: 'utf8', stdio: ['ignore', 'pipe', 'pipe'] });
  return { seen: JSON.parse(printed), folder, file };
}

write('package.json', '{}');
write('node_modules/paths/index.js', "module.exports = [__dirname, __filename, require('node:path').sep];");
write(
  'declares.mjs',
  `import { createRequire } from 'node:module';
   const __dirname = await Promise.resolve('mine'), __filename = 'mine too', require = createRequire(import.meta.url);
   export default [__dirname, __filename, require('node:os').EOL];`,
);

test.each([
  ['heartbeater', undefined],
  ['worker', { minify: false }],
] as const)('the work of a %s has the names of CommonJS, unless it declares them itself', (kind, bundling) => {
  const source = `
    import paths from 'paths';
    import declared from './declares.mjs';
    const seen = { own: [__dirname, __filename], isMain: require.main === module, paths, declared }`;
  const { seen, folder, file } = load(kind, source, bundling);
  expect(seen).toEqual({
    own: [folder, file],
    isMain: false,
    paths: [folder, file, '/'],
    declared: ['mine', 'mine too', '\n'],
  });
});

test('the options are merged with those of Tenure', () => {
  write('greeting.txt', 'hello');
  const source = `
    import greeting from './greeting.txt';
    import layer from 'from-a-layer';
    import sum from 'aliased';
    import mapped from '@app/mapped';
    const seen = [greeting, layer, sum, mapped, STAGE, fromBanner, TENURE_IN_FUNCTION]`;
  write('mapped.ts', "export default 'mapped';");
  write('layer/index.js', "module.exports = 'layer';");
  const { seen } = load('heartbeater', source, {
    format: undefined,
    loader: { '.txt': 'text' },
    externalModules: ['from-a-layer'],
    define: { STAGE: '"production"' },
    // The banner that most users of ES modules already have.
    banner: "import { createRequire } from 'module'; const require = createRequire(import.meta.url), fromBanner = 1;",
    esbuildArgs: { '--alias': `aliased=${write('sum.ts', 'export default 1 + 2;')}` },
    tsconfig: write('tsconfig.json', JSON.stringify({ compilerOptions: { paths: { '@app/*': ['./*'] } } })),
    commandHooks: {
      beforeBundling: () => [],
      beforeInstall: () => [],
      afterBundling: (_, out) => [`mkdir ${out}/node_modules`, `cp -r ${own}/layer ${out}/node_modules/from-a-layer`],
    },
  });
  expect(seen).toEqual(['hello', 'layer', 3, 'mapped', 'production', 1, true]);
});

write('node_modules/sloppy/index.js', 'undeclared = -7; with (Math) module.exports = abs(undeclared);');
write('node_modules/dual/package.json', JSON.stringify({ main: 'main.js', module: 'module.js' }));
write('node_modules/dual/main.js', 'module.exports = () => -7;');
write('node_modules/dual/module.js', 'export default () => -7;');

test('a CommonJS file gets the `main` of a package that also has a `module`', () => {
  write('caller.cjs', "module.exports = require('dual')();");
  expect(load('heartbeater', "import seen from './caller.cjs'").seen).toBe(-7);
});

test('as CommonJS, packages need not be in strict mode', () => {
  expect(load('heartbeater', "import seen from 'sloppy'", { format: OutputFormat.CJS }).seen).toBe(7);
});

test("the versions of `nodeModules` come from the work's own package", () => {
  write('app/package.json', '{}');
  const handler = join(ROOT, 'lambda/worker.ts');
  const { entry } = bundleOf(makeStack(), handler, write('app/src/work.ts', ''), { nodeModules: ['zod'] });
  expect(dirname(entry)).toBe(join(own, 'app/node_modules/.cache/tenure'));
  expect(join(dirname(entry), /"(.*)"/.exec(readFileSync(entry, 'utf8'))![1]!)).toBe(handler);
});

test('an app whose node_modules is a link gets the same resources and handlers as one that has the package inside', () => {
  const resourcesOf = () => {
    const app = makeApp({ bundling: true });
    const stack = new Stack(app, 'Stack');
    new ServerlessElection(stack, 'Mail', { election: 'mail', candidates: 1, notices: 'off', work: { entry } });
    made.push(app.synth().directory);
    return Object.entries(new Synthesised(stack).json.Resources).map(([id, { Properties }]) => {
      const hash = Properties?.Code?.S3Key?.replace('.zip', '');
      const bundle = hash && readFileSync(join(made.at(-1)!, `asset.${hash}`, 'index.mjs'), 'utf8');
      return { id, exportsHandler: bundle && /export ?\{[^}]*\bhandler\b/.test(bundle) };
    });
  };
  const entry = write('worktree/work.ts', 'export function lead() {}');
  const inside = resourcesOf();
  expect(inside).toContainEqual({ id: expect.any(String), exportsHandler: true });
  expect(bundleOf(makeStack(), join(ROOT, 'lambda/work.ts'), undefined).entry).toBe(join(ROOT, 'lambda/work.ts'));
  write('worktree/package-lock.json', '{}');
  symlinkSync(join(ROOT, 'node_modules'), join(own, 'worktree/node_modules'));
  const before = process.cwd();
  process.chdir(join(own, 'worktree'));
  onTestFinished(() => process.chdir(before));
  expect(resourcesOf()).toEqual(inside);
});

test('a linked package needs no write to node_modules', () => {
  write('frozen/package-lock.json', '{}');
  write('frozen/node_modules/.cache', 'a file, so that even root cannot make the folder');
  const before = process.cwd();
  process.chdir(join(own, 'frozen'));
  onTestFinished(() => process.chdir(before));
  const { entry } = bundleOf(makeStack(), join(ROOT, 'lambda/work.ts'), undefined);
  expect(entry.startsWith(join(own, 'frozen'))).toBe(true);
  expect(join(dirname(entry), /"(.*)"/.exec(readFileSync(entry, 'utf8'))![1]!)).toBe(join(ROOT, 'lambda/work.ts'));
});

test('in Docker, the work is found in the mounted project', () => {
  const { bundling } = bundleOf(makeStack(), 'entry.ts', join(ROOT, 'lambda/work.ts'), { forceDockerBundling: true });
  expect(bundling.esbuildArgs).toEqual({ '--line-limit': '500', '--alias:tenure-work': '/asset-input/lambda/work.ts' });
});

test("the user's line limit overrides Tenure's", () => {
  const given = { esbuildArgs: { '--line-limit': '0' } };
  const { bundling } = bundleOf(makeStack(), 'entry.ts', join(ROOT, 'lambda/work.ts'), given);
  expect(bundling.esbuildArgs).toMatchObject({ '--line-limit': '0' });
});

test('a command hook finds each placeholder, because no line limit splits the strings', () => {
  const versions = Array.from({ length: 200 }, (_, step) => `step ${step} of release __VERSION__`);
  const commandHooks = {
    beforeBundling: () => [],
    beforeInstall: () => [],
    afterBundling: (_: string, out: string) => [`sed -i.old s/__VERSION__/1.2.3/g ${out}/index.mjs`],
  };
  const { seen } = load('heartbeater', `const seen = ${JSON.stringify(versions)}`, { commandHooks });
  expect(seen).toEqual(versions.map((text) => text.replace('__VERSION__', '1.2.3')));

  const given = { commandHooks, esbuildArgs: { '--line-limit': '80' } };
  const { bundling } = bundleOf(makeStack(), 'entry.ts', join(ROOT, 'lambda/work.ts'), given);
  expect(bundling.esbuildArgs).toMatchObject({ '--line-limit': '80' });
});

test('`preCompilation` is refused, with what to do instead', () => {
  const bundling = { preCompilation: true } as WorkBundling;
  expect(() => bundleOf(makeStack(), 'entry.ts', 'work.ts', bundling)).toThrow('Run `tsc` before synthesis');
});
