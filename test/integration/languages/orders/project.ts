/** A user's project that has installed the packed package, and has a program in each language. */
import { execFile } from 'node:child_process';
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { build } from 'esbuild';
import { unzipSync } from 'fflate';
import { add, emptyProject, pack, ROOT } from '../../../e2e/package/packed.js';
import { goIn } from '../../../support/go.js';
import { ensurePython } from '../../../support/python.js';

const HERE = join(ROOT, 'test/integration/languages/orders');
const PACKAGES = {
  title: 'FastAPI',
  folder: 'fastapi',
  requirements: join(HERE, 'requirements.txt'),
  modules: ['fastapi', 'uvicorn', 'boto3'],
};

/** The paths of the API's bundle, the programs, the Python interpreter and the service's folder. */
export type Project = Readonly<Record<'api' | 'go' | 'node' | 'python' | 'service', string>>;

/** Packs the working tree, unless `PACKAGE_UNDER_TEST` names a tarball. */
export async function installProject(folder: string): Promise<Project> {
  const root = emptyProject(join(folder, 'project'));
  await add(root, process.env.PACKAGE_UNDER_TEST ?? (await pack(ROOT, folder)).file);
  const shipped = (path: string) => join(root, 'node_modules/tenure', path);

  const api = join(folder, 'index.mjs'); // where it finds no node_modules
  writeFileSync(api, unzipSync(readFileSync(shipped('dist/templates/lease-api.zip')))['index.mjs']!);

  const go = join(root, 'go-lock');
  await goIn(shipped('examples/go-lock'))('build', '-buildvcs=false', '-o', go, '.');

  const node = join(root, 'rival.mjs');
  await build({ entryPoints: [join(HERE, 'rival-program.ts')], outfile: node });

  const python = await ensurePython(PACKAGES, console.log);
  const service = join(root, 'service');
  await promisify(execFile)(python, ['-m', 'pip', 'install', '--target', service, shipped('clients/python')]);
  cpSync(join(HERE, 'service.py'), join(service, 'service.py'));
  return { api, go, node, python, service };
}
