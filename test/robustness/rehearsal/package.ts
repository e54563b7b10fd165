/** The package as users get it, and the build context that it writes. */
import { existsSync, symlinkSync } from 'node:fs';
import { join } from 'node:path';
import { whatIsMissing } from '../../../scripts/install.mjs';
import { must, run } from '../../e2e/package/checks.js';
import { freshClone, MANIFEST, pack, ROOT } from '../../e2e/package/packed.js';

/** Packs the working tree, and returns the unpacked tarball. It shares the clone's dependencies, to save two installations. */
export async function packedPackage(folder: string): Promise<string> {
  const clone = await freshClone(folder);
  for (const project of ['.', ...MANIFEST.workspaces]) {
    const modules = join(ROOT, project, 'node_modules');
    if (existsSync(modules)) symlinkSync(modules, join(clone, project, 'node_modules'));
  }
  // Otherwise `npm pack` would install them anew, through those links.
  const missing = whatIsMissing(clone);
  if (missing !== undefined) throw new Error(`The dependencies are not up to date: ${missing}. Run \`npm ci\`.`);
  await must('unpacking the tarball', run('tar', ['-xzf', (await pack(clone, folder)).file], folder));
  symlinkSync(join(ROOT, 'node_modules'), join(folder, 'node_modules'));
  return join(folder, 'package');
}

/** Runs the package's `tenure cell image`. */
export async function writeContext(built: string, context: string, umask: string): Promise<void> {
  const command = [process.execPath, join(built, MANIFEST.bin.tenure), 'cell', 'image', context];
  await must('tenure cell image', run('sh', ['-c', `umask ${umask} && exec "$@"`, 'sh', ...command], built));
}
