/** Installs Lambda's own runtime once, into `.engines`: AWS's runtime interface emulator, and its client on Node 26. */
import { execFile } from 'node:child_process';
import { readFile, writeFile } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { isOnPath } from '../../../lib/local/engine/dynamodb-local.js';
import { ensureConda, missingConda } from '../conda.js';
import { canRunContainers, NO_CONTAINERS } from '../container.js';
import { missingGo } from '../go.js';
import { installOnce } from '../install-once.js';
import { ensurePython } from '../python.js';

const run = promisify(execFile);

const EMULATOR = 'github.com/aws/aws-lambda-runtime-interface-emulator/cmd/aws-lambda-rie';
const EMULATOR_VERSION = 'v0.0.0-20261030222936-bef5c4ba774d';
const CLIENT_VERSION = '4.0.2';
const ADDON_API_VERSION = '8.9.2';
const NODE_VERSION = '26.10.0';
const NODE_FOLDER = `lambda-node-${NODE_VERSION}`;
const CLIENT_PACKAGE = 'node_modules/aws-lambda-ric';

/** The paths of the programs. */
export interface Runtime {
  readonly emulator: string;
  readonly node: string;
  readonly client: string;
  /** An interpreter with AWS's client for Python. Only {@link installPythonClient} provides it. */
  readonly python?: string;
}

/** Why the runtime cannot be installed or run here; undefined if it can. */
export function missingRuntime(): string | undefined {
  if (!canRunContainers()) return NO_CONTAINERS;
  const tool = ['g++', 'xz'].find((name) => !isOnPath(name));
  return missingGo() ?? missingConda(NODE_FOLDER) ?? (tool && `there is no ${tool} on the PATH`);
}

export async function installRuntime(): Promise<Runtime> {
  const [emulator, programs] = await Promise.all([
    installOnce(`lambda-emulator-${EMULATOR_VERSION}`, buildEmulator),
    // Unlike npm's build of Node, this one comes with its headers.
    ensureConda(NODE_FOLDER, [`nodejs=${NODE_VERSION}`, 'libcurl']),
  ]);
  const name = `lambda-client-${CLIENT_VERSION}-${NODE_VERSION}`;
  const client = await installOnce(name, (folder) => buildClient(folder, dirname(programs)));
  return {
    emulator: join(emulator, 'aws-lambda-rie'),
    node: join(programs, 'node'),
    client: join(client, CLIENT_PACKAGE, 'index.mjs'),
  };
}

/** @returns the path of its interpreter */
export function installPythonClient(): Promise<string> {
  const requirements = fileURLToPath(new URL('requirements.txt', import.meta.url));
  const title = "Lambda's runtime client for Python";
  return ensurePython({ title, folder: 'lambda-python', requirements, modules: ['awslambdaric'] }, console.log);
}

const buildEmulator = (folder: string) =>
  run('go', ['install', `${EMULATOR}@${EMULATOR_VERSION}`], { cwd: folder, env: { ...process.env, GOBIN: folder } });

/**
 * The client's install script takes minutes to build curl, so this compiles its addon against a ready libcurl instead.
 * @param prefix has the headers and libraries of Node and libcurl
 */
async function buildClient(folder: string, prefix: string): Promise<void> {
  const dependencies = { 'aws-lambda-ric': CLIENT_VERSION, 'node-addon-api': ADDON_API_VERSION };
  await writeFile(join(folder, 'package.json'), JSON.stringify({ private: true, dependencies }));
  await run('npm', ['install', '--prefix', folder, '--ignore-scripts', '--no-audit', '--no-fund'], { cwd: folder });
  const cwd = join(folder, CLIENT_PACKAGE);
  await run('tar', ['xJf', 'deps/aws-lambda-cpp.tar.xz', '--no-same-owner', '-C', 'deps'], { cwd });
  // CMake would fill in the library's version, which only its user agent shows.
  const version = await readFile(join(cwd, 'deps/src/version.cpp.in'), 'utf8');
  await writeFile(join(cwd, 'deps/src/version.cpp'), version.replace(/@\w+@/g, '0'));
  const sources = [
    'src/native/rapid-client.cc',
    ...['runtime', 'logging', 'version'].map((one) => `deps/src/${one}.cpp`),
  ];
  const headers = ['deps/include', '../node-addon-api', join(prefix, 'include/node'), join(prefix, 'include')];
  const flags = ['-std=c++23', '-shared', '-fPIC', '-DAWS_LAMBDA_LOG=0', ...headers.map((path) => `-I${path}`)];
  const libraries = [join(prefix, 'lib/libcurl.so'), `-Wl,-rpath,${join(prefix, 'lib')}`];
  await run('g++', [...flags, ...sources, ...libraries, '-o', 'rapid-client.node'], { cwd });
}
