/** Text for a terminal's size, in colours or without: what all live views have in common. Pure; `terminal-screen.ts` shows it. */
import { beginning, visible } from '../../base/plain-text.js';

export interface TerminalTraits {
  readonly columns: number;
  readonly rows: number;
  readonly colour: boolean;
  /** Whether the terminal can be trusted with more than ASCII. */
  readonly unicode: boolean;
}

/** Codes of SGR. `util.styleText` is not in every Node that this runs on, and asks the environment itself. */
const SGR = { bold: 1, red: 31, green: 32, yellow: 33, gray: 90 } as const;

export type Style = keyof typeof SGR;

/** A piece of a line: it is cut by what is seen, and coloured after that. */
type Piece = string | readonly [Style, string];

export type Line = readonly Piece[];

/** Something that happened, and at what time of day. */
export interface TimedText {
  readonly time: string;
  readonly text: string;
}

/** With fewer lines left for events than this, blank ones go first. */
const MIN_EVENTS = 5;
const MAX_BAR_WIDTH = 50;
/** Beside a bar: its name and its number. */
const BAR_LABEL_WIDTH = 30;

/** A view, from the top down. */
export interface View {
  readonly blocks: readonly Line[];
  /** What happened, the latest last: as many as there is room for. */
  readonly events: readonly TimedText[];
  /** Stands in the place of the events. */
  readonly help?: readonly Line[] | undefined;
  /** The last line: it stays in sight, whatever else has to go. */
  readonly keys: string;
}

/** @returns at most `rows` lines of at most `columns` seen characters each */
export function linesOf({ blocks, events, help, keys }: View, terminal: TerminalTraits): string[] {
  const { rows } = terminal;
  const isTight = blocks.length + (help?.length ?? MIN_EVENTS) + 2 > rows;
  const above = (isTight ? blocks.filter((line) => line.length > 0) : blocks).slice(0, Math.max(0, rows - 1));
  const below: Line[] = isTight ? [[['bold', keys]]] : [[], [['bold', keys]]];
  const room = Math.max(0, rows - above.length - below.length);
  const last = room > 0 ? events.slice(-room) : [];
  const log = help?.slice(0, room) ?? last.map(({ time, text }): Line => [['gray', time], `  ${text}`]);
  return [...above, ...log, ...below].map((line) => draw(line, terminal));
}

/** How long a bar is on this terminal, in characters. */
export const barWidth = ({ columns }: TerminalTraits): number =>
  Math.max(5, Math.min(MAX_BAR_WIDTH, columns - BAR_LABEL_WIDTH));

/** A bar that is full to this part, from 0 to 1. */
export function bar(part: number, style: Style, terminal: TerminalTraits): Line {
  const width = barWidth(terminal);
  const full = Math.round(Math.min(1, Math.max(0, part)) * width);
  const [on, off] = terminal.unicode ? ['\u2588', '\u2591'] : ['#', '.'];
  return [[style, on.repeat(full)], off.repeat(width - full)];
}

/** A number as people read it: `1,000`. */
export const count = (n: number): string => n.toLocaleString('en-US');

function draw(line: Line, { columns, colour }: TerminalTraits): string {
  let room = columns;
  let text = '';
  for (const piece of line) {
    const [style, words] = typeof piece === 'string' ? [undefined, piece] : piece;
    const seen = beginning(visible(words), room);
    room -= seen.length;
    text += colour && style !== undefined && seen !== '' ? `\x1b[${SGR[style]}m${seen}\x1b[0m` : seen;
  }
  return text;
}
