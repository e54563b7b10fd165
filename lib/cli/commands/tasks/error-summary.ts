/** Finds the reason for a command's failure in its standard error, in bounded memory. */
import { stripVTControlCharacters } from 'node:util';
import { truncateText } from '../../../base/plain-text.js';

/** With the exit code in front, these fit into a task's `error` and its `failure`. */
const SHORT_CHARS = 360;
const LONG_CHARS = 960;
/** How many lines before a stack trace its message may start. */
const MESSAGE_LINES = 50;

/** The first line of a stack trace that follows its message: Node, Java, .NET, Ruby, Go, Rust and PHP. */
const TRACE = /^(\s+at .*(:\d+|\))|\s+from \S+:\d+|goroutine \d+ .*:$|stack backtrace:|Stack trace:)/;
/** Python prints the message after the trace. */
const TRACEBACK = /^Traceback \(most recent call last\):/;
/** The other lines of a trace, and what the runtimes print after it. */
const IN_TRACE = /^(\s|$|[}\]]$|#\d+ |[^\s(]+\(.*\)$|created by |exit status \d+$|Node\.js v\d)/;
/** A line in a trace that names a further error. */
const CAUSE = /^(\s*Caused by: |\s+\[cause\]: |\s+\w*Error( \[\w+\])?: )/;
/** The first line of a message, which may have several. */
const HEADING = /^([\w.$]*(Error|Exception)\b|Unhandled exception|panic: |fatal error: |thread '.*panicked)/;

export class ErrorSummary {
  /** The message of the last stack trace, with its causes. */
  #message = '';
  /** The last lines since that trace. */
  #lines: string[] = [];
  #trace: 'after its message' | 'before its message' | undefined;

  add(line: string): void {
    const plain = stripVTControlCharacters(line).trimEnd();
    if (TRACEBACK.test(plain)) this.#startTrace('before its message', []);
    else if (this.#trace === undefined && TRACE.test(plain)) this.#startTrace('after its message', this.#lastMessage());
    else if (this.#trace === 'after its message' && CAUSE.test(plain)) this.#extendMessage(plain.trim());
    else if (this.#trace === undefined || !(IN_TRACE.test(plain) || TRACE.test(plain))) {
      if (this.#trace === 'before its message') this.#extendMessage(plain);
      else if (plain !== '') this.#lines = [...this.#lines.slice(1 - MESSAGE_LINES), line.trimEnd()];
      this.#trace = undefined;
    }
  }

  /** The message of the last stack trace, and the end of what followed. Either may be the reason, so both get room. */
  text(): string {
    const rest = this.#lines.join('\n');
    if (rest === '') return this.#message;
    const message = truncateText(this.#message, Math.max(SHORT_CHARS / 2, SHORT_CHARS - rest.length));
    const tail = rest.slice(message.length - SHORT_CHARS).replace(/^[\udc00-\udfff]/, ''); // half a surrogate pair
    return `${message}\n${tail}`.trim();
  }

  #lastMessage(): string[] {
    const lines = this.#lines.map((line) => stripVTControlCharacters(line));
    // Without a heading the index is -1, which selects the last line.
    return lines.slice(lines.findLastIndex((line) => HEADING.test(line)));
  }

  #startTrace(trace: 'after its message' | 'before its message', message: readonly string[]): void {
    this.#trace = trace;
    this.#message = '';
    this.#lines = [];
    for (const line of message) this.#extendMessage(line);
  }

  #extendMessage(line: string): void {
    this.#message = truncateText(`${this.#message}\n${line}`.trim(), LONG_CHARS);
  }
}
