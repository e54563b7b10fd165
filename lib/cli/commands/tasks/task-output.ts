/** What the command of a task prints: its result, and the reason where it fails. Neither fills the memory, however much it is. */
import type { Readable } from 'node:stream';

/** More than any result may have: what is cut here is refused as too large. */
const MOST_BYTES = 65_536;
/** So much of the end of standard error is the error of the task. */
const END_CHARS = 320;
/** A longer line is noted in parts. */
const LINE_CHARS = 4_096;

const closing = (stream: Readable): Promise<void> => new Promise((resolve) => stream.once('close', resolve));

/** Standard output. */
export class Output {
  readonly closed: Promise<void>;
  readonly #parts: Buffer[] = [];
  #bytes = 0;

  constructor(stream: Readable) {
    this.closed = closing(stream);
    stream.on('data', (part: Buffer) => {
      if (this.#bytes < MOST_BYTES) this.#parts.push(part);
      this.#bytes += part.length;
    });
  }

  /** JSON as its value, anything else as a text without its last line feed; undefined for nothing. */
  value(): unknown {
    const text = Buffer.concat(this.#parts).toString('utf8');
    if (text.trim() === '') return undefined;
    try {
      return JSON.parse(text);
    } catch {
      return text.replace(/\r?\n$/, '');
    }
  }
}

/** Standard error: passed on line by line, and its end kept. */
export class ErrorOutput {
  readonly closed: Promise<void>;
  #end = '';
  #line = '';

  constructor(stream: Readable, note: (line: string) => void) {
    this.closed = closing(stream);
    stream.setEncoding('utf8').on('data', (part: string) => {
      this.#end = (this.#end + part).slice(-END_CHARS);
      const lines = (this.#line + part).split('\n');
      this.#line = lines.pop()!;
      if (this.#line.length > LINE_CHARS) {
        lines.push(this.#line);
        this.#line = '';
      }
      for (const line of lines) note(line);
    });
    stream.once('close', () => this.#line !== '' && note(this.#line));
  }

  /** The end of it. */
  text(): string {
    return this.#end.replace(/^[\udc00-\udfff]/, '').trim(); // the cut may have split a surrogate pair
  }
}
