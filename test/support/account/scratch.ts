/** Temporary folders, which are deleted when the process exits. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** Makes a temporary path once, and again if it is gone: test files share a process, and each removes its temporary files. */
export function reusedPath(make: () => string): () => string {
  let path: string | undefined;
  return () => {
    if (path === undefined || !existsSync(path)) path = make();
    return path;
  };
}

const root = reusedPath(() => {
  const made = mkdtempSync(join(tmpdir(), 'tenure-account-'));
  process.on('exit', () => rmSync(made, { recursive: true, force: true }));
  return made;
});

export const scratchFolder = (): string => mkdtempSync(join(root(), 'part-'));
