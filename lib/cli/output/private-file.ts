/** Writes a file that only its owner can read, and that has its name only when it is complete. */
import { type FileHandle, open, rename, rm, stat } from 'node:fs/promises';
import { dirname } from 'node:path';
import { show } from '../../base/errors.js';
import { systemRandom } from '../../base/random.js';
import { Failure, usage } from '../failure.js';

/** @throws Failure if writing to `path` would fail, or destroy something */
export async function checkTarget(path: string, overwrite: boolean): Promise<void> {
  const [found, folder] = await Promise.all([path, dirname(path)].map((one) => stat(one).catch(() => undefined)));
  if (path === '-' || path === '' || found?.isFile() === false)
    throw usage(`Expected the name of a regular file, but found ${show(path)}.`);
  if (!folder?.isDirectory()) throw usage(`There is no folder ${show(dirname(path))}. Create it, or name another.`);
  if (found && !overwrite) throw usage(`The file ${show(path)} exists. Name a new one, or add --overwrite.`);
}

export async function writePrivateFile(path: string, pieces: AsyncIterable<Uint8Array>): Promise<void> {
  const temporary = `${path}.${systemRandom.id()}.part`;
  let handle: FileHandle | undefined;
  try {
    handle = await open(temporary, 'wx', 0o600);
    for await (const piece of pieces) await handle.appendFile(piece);
    await handle.sync();
    await handle.close();
    await rename(temporary, path);
  } catch (error) {
    await handle?.close();
    if (handle) await rm(temporary, { force: true });
    const { syscall, message } = error as NodeJS.ErrnoException;
    throw syscall === undefined ? error : new Failure(`The file ${show(path)} was not written: ${message}.`);
  }
}
