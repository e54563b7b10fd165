/** Installs a tool that only some checks need into `.engines`, on first use. */
import { existsSync } from 'node:fs';
import { mkdir, mkdtemp, rename, rm } from 'node:fs/promises';
import { dirname, join } from 'node:path';
import { packageRoot } from '../../lib/base/package-root.js';

/** The folder appears by a rename, so an interrupted installation never looks complete. */
export async function installOnce(name: string, fill: (folder: string) => Promise<unknown>): Promise<string> {
  const folder = join(packageRoot(), '.engines', name);
  if (existsSync(folder)) return folder;
  await mkdir(dirname(folder), { recursive: true });
  const unfinished = await mkdtemp(`${folder}-unfinished-`);
  try {
    await fill(unfinished);
    if (!existsSync(folder)) await rename(unfinished, folder);
  } finally {
    await rm(unfinished, { recursive: true, force: true });
  }
  return folder;
}
