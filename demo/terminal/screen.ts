/** Draws on the terminal's alternate screen, and restores the terminal on every exit except SIGKILL. */
import type { ReadStream, WriteStream } from 'node:tty';
import { readKeys } from './keyboard.js';
import type { TerminalTraits } from './layout.js';

const OPEN = '\x1b[?1049h\x1b[?25l\x1b[?7l\x1b[2J';
const CLOSE = '\x1b[?7h\x1b[?25h\x1b[?1049l';
const HOME = '\x1b[H';
const REST_OF_LINE = '\x1b[K';
const REST_OF_SCREEN = '\x1b[J';

export class TerminalScreen {
  #isOpen = false;
  readonly #close = () => this.close();
  #stopReading: (() => void) | undefined;

  constructor(
    private readonly input: ReadStream,
    private readonly output: WriteStream,
    private readonly onKey: (key: string) => void,
    private readonly onResize: () => void,
  ) {}

  open(): void {
    this.#isOpen = true;
    // Covers uncaught exceptions and process.exit().
    process.once('exit', this.#close);
    this.output.write(OPEN);
    this.output.on('resize', this.onResize);
    this.#stopReading = readKeys(this.input, this.onKey);
  }

  /** Idempotent. */
  close(): void {
    if (!this.#isOpen) return;
    this.#isOpen = false;
    process.off('exit', this.#close);
    this.output.off('resize', this.onResize);
    this.#stopReading?.();
    this.output.write(CLOSE);
  }

  /** Overwrites the screen in one write, without clearing it first, to avoid flicker. */
  show(lines: readonly string[]): void {
    if (!this.#isOpen) return;
    const text = lines.map((line) => line + REST_OF_LINE).join('\r\n');
    this.output.write(HOME + text + REST_OF_SCREEN);
  }

  get traits(): TerminalTraits {
    const { columns = 80, rows = 24 } = this.output;
    return { columns, rows, ...terminalPreferences() };
  }
}

/** Reads the support for colour and Unicode from the environment. */
export function terminalPreferences(env: NodeJS.ProcessEnv = process.env): Pick<TerminalTraits, 'colour' | 'unicode'> {
  const locale = env.LC_ALL || env.LC_CTYPE || env.LANG || '';
  return { colour: !env.NO_COLOR, unicode: /utf-?8/i.test(locale) };
}
