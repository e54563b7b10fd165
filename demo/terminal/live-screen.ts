/** The common part of the live views: periodic redrawing, an event log and key bindings. */
import { anySet } from '../../lib/base/latch.js';
import { QUIT_KEYS } from './keyboard.js';
import type { TerminalTraits, TimedText } from './layout.js';
import { TerminalScreen } from './screen.js';

/** Often enough for a bar to shrink smoothly. */
const REDRAW_EVERY_MS = 100;
const MAX_EVENTS = 200;

export class LiveScreen {
  /** Oldest first. */
  readonly events: TimedText[] = [];
  readonly #quit = new AbortController();
  readonly #screen: TerminalScreen;

  /** @param keys the key bindings. `q`, Ctrl-C and Ctrl-D always quit */
  constructor(
    private readonly layOut: (terminal: TerminalTraits) => readonly string[],
    keys: Readonly<Record<string, () => void>> = {},
  ) {
    const onKey = (key: string) => (QUIT_KEYS.includes(key) ? this.#quit.abort() : keys[key]?.());
    const draw = () => this.#draw();
    this.#screen = new TerminalScreen(process.stdin, process.stdout, onKey, draw);
  }

  /** Appends to the event log. */
  note(text: string): void {
    const time = new Date().toTimeString().slice(0, 8);
    this.events.push({ time, text });
    this.events.splice(0, this.events.length - MAX_EVENTS);
  }

  /**
   * Shows the view until the user quits, or the signal aborts.
   * @param begin called when the screen is open; if it rejects, so does this
   * @throws the reason of `signal`
   */
  async run(signal: AbortSignal, begin: () => Promise<void> | void): Promise<void> {
    this.#screen.open();
    const redraw = setInterval(() => this.#draw(), REDRAW_EVERY_MS);
    try {
      const failed = new Promise<never>((_, reject) => void Promise.resolve(begin()).catch(reject));
      await Promise.race([anySet(this.#quit.signal, signal), failed]);
    } finally {
      clearInterval(redraw);
      this.#screen.close();
    }
    signal.throwIfAborted();
  }

  #draw(): void {
    this.#screen.show(this.layOut(this.#screen.traits));
  }
}
