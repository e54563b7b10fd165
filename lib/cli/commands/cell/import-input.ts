/** Opens the file or pipe that `tenure cell import` reads, and recognises the backups of other servers. */

import { createReadStream } from 'node:fs';
import { access, constants, stat } from 'node:fs/promises';
import { Readable } from 'node:stream';
import { buffer } from 'node:stream/consumers';
import { advisedForCell } from '../../../base/advised-command.js';
import { show, TenureError } from '../../../base/errors.js';
import { MAX_HEADER_BYTES, type StoredFile, startsAsExport } from '../../../cells/cell/recovery/export-file.js';
import { usage } from '../../failure.js';
import { PIPE } from '../../output/binary-output.js';

const FOREIGN_FILES = [
  {
    offset: 16,
    magic: 'edda0ced',
    what: 'is a snapshot or a database of etcd',
    advice: () =>
      'Restore it with `etcdutl snapshot restore FILE --data-dir DIR` (for a member/snap/db, add --skip-hash-check), start ' +
      `\`etcd --data-dir DIR\`, and run ${advisedForCell('import http://127.0.0.1:2379 --cut-over')}.`,
  },
  {
    offset: 0,
    magic: '5a4b534e',
    what: 'is a snapshot of ZooKeeper',
    advice: () =>
      `Start a ZooKeeper on its data directory, and run ${advisedForCell('import 127.0.0.1:2181 --cut-over')}.`,
  },
  {
    offset: 0,
    magic: '1f8b',
    what: 'is compressed with gzip',
    advice: () =>
      'If it holds an export, pipe it through gunzip. If it is a snapshot of Consul, restore it there, and run ' +
      `${advisedForCell('import http://127.0.0.1:8500 --from consul')}.`,
  },
];

export async function openInput(name: string): Promise<StoredFile> {
  const file = name === PIPE ? await fromStandardInput() : await fromPath(name);
  const start = file.size === 0 ? Buffer.alloc(0) : await buffer(file.read(0, Math.min(file.size, MAX_HEADER_BYTES)));
  const foreign = FOREIGN_FILES.find(({ offset, magic }) => start.toString('hex', offset).startsWith(magic));
  if (foreign === undefined) return file;
  const message = `The file ${show(name)} ${foreign.what}, which cannot be imported directly. Nothing was written.`;
  throw new TenureError('MalformedRecord', `${message} ${foreign.advice()}`);
}

function fromStandardInput(): Promise<StoredFile> {
  if (process.stdin.isTTY)
    throw usage('Standard input is a terminal. Pipe an exported file into it, or name the file.');
  return fromPipe(PIPE, process.stdin);
}

async function fromPath(name: string): Promise<StoredFile> {
  const found = await access(name, constants.R_OK)
    .then(() => stat(name))
    .catch(({ code }: NodeJS.ErrnoException) => {
      throw usage(
        code === 'ENOENT'
          ? `Expected a host and a port, such as zk1:2181, a URL, such as http://etcd1:2379, or an exported file, but found ${name}, and there is no such file.`
          : `The file ${show(name)} cannot be read (${code}). Only the user who exported it can, unless you change its mode.`,
      );
    });
  if (found.isFIFO()) return fromPipe(name, createReadStream(name));
  if (!found.isFile()) throw usage(`Expected a regular file, a pipe or -, but ${show(name)} is none of them.`);
  return { name, size: found.size, read: (start, end) => createReadStream(name, { start, end: end - 1 }) };
}

/** Holds it in memory, because the checksum is at the end. That takes less than the state itself. */
async function fromPipe(name: string, pipe: AsyncIterable<Buffer>): Promise<StoredFile> {
  const pieces: Buffer[] = [];
  let size = 0;
  for await (const piece of pipe) {
    const hasHeader = size >= MAX_HEADER_BYTES;
    pieces.push(piece);
    size += piece.length;
    // What is no export may have no end.
    if (!hasHeader && size >= MAX_HEADER_BYTES && !startsAsExport(Buffer.concat(pieces))) break;
  }
  const bytes = Buffer.concat(pieces);
  return { name, size, read: (start, end) => Readable.from([bytes.subarray(start, end)]) };
}
