/** What the command of a task prints: its result, and the reason where it fails. Neither fills the memory, however much it is. */
import type { Readable } from 'node:stream';

/** Larger than any valid result, so truncated output is always rejected as too large. */
const MOST_BYTES = 65_536;
/** The length of the tail of standard error that becomes the task's error. */
const END_CHARS = 320;
/** Longer lines are forwarded in parts. */
const LINE_CHARS = 4_096;

const closing = (stream: Readable): Promise<void> => new Promise((resolve) => stream.once('close', resolve));

/** Collects standard output, in bounded memory. */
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

  /** The output as parsed JSON, or else as text without the final newline. Undefined if it is empty. */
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

/** Forwards standard error line by line, and keeps its tail. */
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

  /** The tail. */
  text(): string {
    return this.#end.replace(/^[\udc00-\udfff]/, '').trim(); // the cut may have split a surrogate pair
  }
}
