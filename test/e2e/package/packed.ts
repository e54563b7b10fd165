/** The package as npm packs it, and an empty project that has installed it. */
import { cpSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { packageRoot } from '../../../lib/local/package-root.js';
import { must, run } from './checks.js';

export const ROOT = packageRoot();
export const MANIFEST = JSON.parse(readFileSync(join(ROOT, 'package.json'), 'utf8'));

export interface Packed {
  /** The tarball. */
  readonly file: string;
  /** Its size, and that of its content, in bytes. */
  readonly size: number;
  readonly unpackedSize: number;
  readonly files: readonly { readonly path: string; readonly size: number }[];
}

/** Packs what is built. */
export async function pack(folder: string): Promise<Packed> {
  if (!existsSync(join(ROOT, 'dist', 'lib', 'index.js'))) throw new Error('There is no build. First: npm run build');
  const args = ['pack', '--json', '--ignore-scripts', '--pack-destination', folder];
  const [packed] = JSON.parse(await must('npm pack', run('npm', args, ROOT)));
  return { ...packed, file: join(folder, packed.filename) };
}

/** An empty project with the package in it, and nothing else that a user did not ask for. */
export async function projectWith(folder: string, tarball: string): Promise<string> {
  const project = join(folder, 'project');
  mkdirSync(project);
  writeFileSync(join(project, 'package.json'), JSON.stringify({ name: 'project', private: true, type: 'module' }));
  cpSync(fileURLToPath(new URL('project', import.meta.url)), project, { recursive: true });
  await add(project, tarball);
  return project;
}

export const add = (project: string, ...specs: string[]): Promise<string> =>
  must(
    `npm install ${specs.join(' ')}`,
    run('npm', ['install', '--prefer-offline', '--no-audit', '--no-fund', '--loglevel=error', ...specs], project),
  );
