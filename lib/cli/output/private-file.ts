/** Writes a file that only its owner can read, and that has its name only when it is complete. */
import { type FileHandle, open, readlink, realpath, rename, rm, stat } from 'node:fs/promises';
import { basename, dirname, isAbsolute, join } from 'node:path';
import { show } from '../../base/errors.js';
import { systemRandom } from '../../base/random.js';
import { Failure, usage } from '../failure.js';

/** As many as Linux follows. */
const MAX_LINKS = 40;

/** The file that a path leads to, through any symbolic links. It need not exist. */
export async function targetOf(path: string): Promise<string> {
  let target = path;
  for (let links = 0; links <= MAX_LINKS; links += 1) {
    const folder = await realpath(dirname(target)).catch(() => dirname(target));
    const next = await readlink(target).catch(() => undefined);
    if (next === undefined) return join(folder, basename(target));
    // `join` would shorten a `..` that follows a link.
    target = isAbsolute(next) ? next : `${folder}/${next}`;
  }
  throw usage(`The symbolic link ${show(path)} leads in a circle. Name another file.`);
}

/** @throws Failure if writing to `path` would fail, or destroy something */
export async function checkTarget(path: string, overwrite: boolean): Promise<void> {
  const parent = dirname(await targetOf(path));
  const [found, folder] = await Promise.all([path, parent].map((one) => stat(one).catch(() => undefined)));
  if (path === '' || path.endsWith('/') || found?.isFile() === false)
    throw usage(`Expected the name of a regular file, but found ${show(path)}.`);
  if (!folder?.isDirectory()) throw usage(`There is no folder ${show(parent)}. Create it, or name another.`);
  if (found && !overwrite) throw usage(`The file ${show(path)} exists. Name a new one, or add --overwrite.`);
}

/** @param beforeReplacing gets the file that may exist, and the complete new one */
export async function writePrivateFile(
  path: string,
  pieces: AsyncIterable<Uint8Array>,
  beforeReplacing?: (target: string, temporary: string) => Promise<void>,
): Promise<void> {
  const target = await targetOf(path);
  const temporary = `${target}.${systemRandom.id()}.part`;
  let handle: FileHandle | undefined;
  try {
    handle = await open(temporary, 'wx', 0o600);
    for await (const piece of pieces) await handle.appendFile(piece);
    await handle.sync();
    await handle.close();
    await beforeReplacing?.(target, temporary);
    await rename(temporary, target);
  } catch (error) {
    await handle?.close();
    if (handle) await rm(temporary, { force: true });
    const { syscall, message } = error as NodeJS.ErrnoException;
    throw syscall === undefined ? error : new Failure(`The file ${show(path)} was not written: ${message}.`);
  }
}
