/** Formats numbers and Markdown tables. */

export const ms = (value: number | undefined): string => (value === undefined ? '' : whole(Math.round(value)));
export const whole = (value: number): string => value.toLocaleString('en-GB');

export function table(head: readonly string[], body: readonly (readonly string[])[]): string {
  return [head, head.map(() => '---'), ...body].map((cells) => `| ${cells.join(' | ')} |`).join('\n');
}

/** A title, followed by its paragraphs. */
export type Section = readonly [string, ...string[]];
