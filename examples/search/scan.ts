/** A worker's side of the search. Every process can read all files, as on EFS, so any of them can scan any part. */
import { readdir, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';

export interface Part {
  readonly index: number;
  readonly count: number;
}

/** Returns the names of this part's files that contain the word. A file's name decides its part. */
export async function scan(folder: string, word: string, { index, count }: Part): Promise<string[]> {
  const found: string[] = [];
  for (const entry of await readdir(folder, { withFileTypes: true })) {
    if (!entry.isFile() || crc32(entry.name) % count !== index) continue;
    if ((await readFile(join(folder, entry.name), 'utf8')).includes(word)) found.push(entry.name);
  }
  return found;
}
