/** Checks the path given to `--file` before an engine writes to it. Both engines would add their tables to any SQLite database. */
import { constants, createReadStream, existsSync } from 'node:fs';
import { access, readdir, realpath, stat } from 'node:fs/promises';
import { basename, dirname, join } from 'node:path';
import type { StartableName } from './engine.js';

/** The database that DynamoDB Local keeps in its folder. */
const DYNAMODB_LOCAL_DATABASE = 'shared-local-instance.db';
/** SQLite stores each table's definition as text. This is the table in which dynoxide lists the DynamoDB tables. */
const DYNOXIDE_SCHEMA = 'CREATE TABLE _tables (';
const SQLITE_HEADER = 'SQLite format 3\0';

export interface DataFile {
  /** Absolute, with symbolic links resolved. */
  readonly path: string;
  /** The only engine that can open it. Undefined if the path does not exist yet. */
  readonly engine?: StartableName;
}

/** @throws Error whose message completes "Cannot keep data in FILE: ..." */
export async function inspectDataFile(file: string): Promise<DataFile> {
  if (file === '') throw new Error('the path is empty');
  const exists = existsSync(file);
  if (!exists && !existsSync(dirname(file))) throw new Error(`the folder ${dirname(file)} does not exist`);
  const path = exists ? await realpath(file) : join(await realpath(dirname(file)), basename(file));
  const engine = exists ? await engineOf(path) : undefined;
  // SQLite also writes its journal next to the database.
  const database = engine === 'dynamodb-local' ? join(path, DYNAMODB_LOCAL_DATABASE) : path;
  if (!(await stat(dirname(database))).isDirectory()) throw new Error(`${dirname(file)} is not a folder`);
  for (const needed of [dirname(database), database].filter(existsSync)) {
    await access(needed, constants.R_OK | constants.W_OK).catch(() => {
      throw new Error(`${needed} is not writable`);
    });
  }
  return { path, engine };
}

async function engineOf(path: string): Promise<StartableName> {
  const stats = await stat(path);
  if (stats.isDirectory()) {
    if ((await readdir(path)).includes(DYNAMODB_LOCAL_DATABASE)) return 'dynamodb-local';
    throw new Error('it is a folder');
  }
  if (!stats.isFile()) throw new Error('it is not a regular file');
  if (stats.size === 0) return 'dynoxide';
  if (!(await contains(path, SQLITE_HEADER, SQLITE_HEADER.length - 1))) throw new Error('it is not a database');
  // After a crash, the schema may still be in the write-ahead log.
  for (const part of [path, `${path}-wal`].filter(existsSync)) {
    if (await contains(part, DYNOXIDE_SCHEMA)) return 'dynoxide';
  }
  throw new Error("it is another program's SQLite database");
}

/** @param end the offset of the last byte to search. Default: the whole file */
async function contains(path: string, text: string, end?: number): Promise<boolean> {
  let window = '';
  for await (const chunk of createReadStream(path, { encoding: 'latin1', end })) {
    window = window.slice(-text.length) + chunk;
    if (window.includes(text)) return true;
  }
  return false;
}
