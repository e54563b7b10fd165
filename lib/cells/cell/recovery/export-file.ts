/**
 * The file of `tenure cell export`. It is stored data: a line of JSON that describes it, the parts of a snapshot as lines of JSON in
 * gzip, and the 32 bytes of the SHA-256 of all that comes before them.
 */
import { createHash } from 'node:crypto';
import { pipeline, Readable } from 'node:stream';
import { createGunzip, createGzip } from 'node:zlib';
import * as z from 'zod/mini';
import { isTenureError, show, TenureError } from '../../../base/errors.js';
import { splitLines } from '../../../base/lines.js';
import type { Machine, MachineTypes } from '../machine.js';
import { ReplicatedState } from '../state/replicated-state.js';

const FORMAT = 1;
/** Every format starts with this text, and ends with the checksum. */
const MAGIC = '{"tenure":"cell export",';
const CHECKSUM_BYTES = 32;
export const MAX_HEADER_BYTES = 4_096;

const HEADER = z.object({
  format: z.literal(FORMAT),
  machine: z.string(),
  cell: z.string(),
  at: z.number(),
  // Release 0.4 writes neither.
  incarnation: z.optional(z.string()),
  isEmpty: z.optional(z.boolean()),
});

/** `at` is the time of the state, in epoch ms. */
export type ExportHeader = Omit<z.infer<typeof HEADER>, 'format'>;

export async function* writeExport(header: ExportHeader, parts: Iterable<unknown>): AsyncGenerator<Uint8Array> {
  function* lines() {
    for (const part of parts) yield `${JSON.stringify(part)}\n`;
  }
  const first = Buffer.from(`${MAGIC}${JSON.stringify({ format: FORMAT, ...header }).slice(1)}\n`);
  const hash = createHash('sha256').update(first);
  yield first;
  for await (const piece of pipeline(Readable.from(lines(), { objectMode: false }), createGzip(), () => {})) {
    hash.update(piece);
    yield piece;
  }
  yield hash.digest();
}

/** A file that can be read several times. */
export interface StoredFile {
  readonly name: string;
  readonly size: number;
  /** The bytes from `start` to before `end`. */
  read(start: number, end: number): AsyncIterable<Uint8Array>;
}

export interface CheckedExport {
  readonly header: ExportHeader;
  /** @throws TenureError `NewerFormat` for a version that the machine lacks, or `MalformedRecord` */
  load<M extends MachineTypes>(machine: Machine<M>): Promise<ReplicatedState<M>>;
}

/**
 * Verifies the checksum before it interprets anything.
 * @throws TenureError `MalformedRecord` or `NewerFormat`
 */
export async function checkExport(file: StoredFile): Promise<CheckedExport> {
  const title = `file ${show(file.name)}`;
  const refusal = (what: string, cause?: unknown) =>
    new TenureError('MalformedRecord', `The ${title} ${what} Nothing was written.`, { cause });
  const bytes = async (start: number, end: number) =>
    Buffer.concat(await Readable.from(file.read(start, end)).toArray());
  if (file.size === 0) throw refusal('is empty. Export the cell again.');
  const start = await bytes(0, Math.min(file.size, MAX_HEADER_BYTES));
  if (!startsAsExport(start)) {
    throw refusal(
      `does not start as an export of a cell does, with ${MAGIC} but with ${show(start.toString('latin1', 0, MAGIC.length))}. ` +
        'Name an unchanged file that `tenure cell export` wrote without --format.',
    );
  }
  const end = file.size - CHECKSUM_BYTES;
  const hash = createHash('sha256');
  if (end > 0) for await (const piece of file.read(0, end)) hash.update(piece);
  if (end <= 0 || !hash.digest().equals(await bytes(end, file.size)))
    throw refusal(
      'is truncated or altered: its checksum is wrong. Copy it again in binary mode, or use another export.',
    );

  const malformed = (cause: unknown) =>
    isTenureError(cause)
      ? cause
      : refusal(`has the right checksum, but cannot be read: ${(cause as Error).message}. Use another export.`, cause);
  const body = start.indexOf('\n') + 1;
  let header: ExportHeader;
  try {
    header = headerIn(title, start.toString('utf8', 0, body));
  } catch (error) {
    throw malformed(error);
  }
  return {
    header,
    async load(machine) {
      const replicated = new ReplicatedState(title, machine);
      try {
        // With `compose()`, an early end of the input would be an uncaught exception. Here the loop gets every error.
        const text = pipeline(Readable.from(file.read(body, end)), createGunzip(), () => {});
        for await (const line of splitLines(text)) replicated.restore(JSON.parse(line));
      } catch (error) {
        throw malformed(error);
      }
      return replicated;
    },
  };
}

export const startsAsExport = (start: Buffer): boolean => MAGIC.startsWith(start.toString('latin1', 0, MAGIC.length));

/** The header at the start of a file, without verifying it. Undefined if there is none that this release can read. */
export function peekHeader(start: Buffer): ExportHeader | undefined {
  try {
    return headerIn('file', start.toString('utf8', 0, start.indexOf('\n')));
  } catch {
    return undefined;
  }
}

function headerIn(title: string, line: string): ExportHeader {
  const found = JSON.parse(line);
  if (found.format > FORMAT) {
    const message = `The ${title} has format ${found.format}, but this release reads only format ${FORMAT}. Update Tenure.`;
    throw new TenureError('NewerFormat', message);
  }
  const { data, error } = HEADER.safeParse(found);
  if (error) throw new Error(`its first line has no valid ${error.issues[0]!.path.join('.')}`);
  return data;
}
