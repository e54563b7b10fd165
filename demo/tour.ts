/** Runs a narrated tour. Each step waits for the events that it describes, and throws if they do not happen. */

export interface Narrator {
  /** Prints an event with its time. */
  readonly log: (line: string) => void;
  /** Prints a heading or a row of a table as it is. */
  readonly print: (line: string) => void;
}

export interface Tour<Context> {
  readonly steps: readonly { readonly title: string; run(context: Context): Promise<void> }[];
  readonly summary: { readonly title: string; lines(context: Context): Promise<string[]> };
}

/** The start of an event's line, with the time since the tour began. */
export const timePrefix = (elapsedMs: number): string => `[${(elapsedMs / 1000).toFixed(1).padStart(5)} s] `;

/** @returns the lines of the summary, which it has also printed */
export async function runTour<Context extends Pick<Narrator, 'print'>>(
  tour: Tour<Context>,
  context: Context,
): Promise<string[]> {
  const printHeading = (title: string) => {
    context.print('');
    context.print(title);
  };
  for (const [index, { title, run }] of tour.steps.entries()) {
    printHeading(`${index + 1}. ${title}`);
    await run(context);
  }
  printHeading(tour.summary.title);
  const lines = await tour.summary.lines(context);
  for (const line of lines) context.print(line);
  return lines;
}
