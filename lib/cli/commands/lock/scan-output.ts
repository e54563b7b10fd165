/** Prints the rows of a scan as they arrive, as a table or as JSON, and then how much the scan has read. */
import type { TenureError } from '../../../base/errors.js';
import type { ScanTally } from '../../../dynamo/scan.js';
import type { CommandCall } from '../../command.js';
import { EXIT } from '../../failure.js';
import { clearProgress, withProgress } from '../../output/progress.js';
import { asTable } from '../../output/style.js';
import { jsonText, outputDrained, writeOut } from '../../output/terminal.js';

/** So many rows are kept in memory, to be sorted and aligned. */
const BATCH_ROWS = 1_000;

interface Listing<Row> {
  scan(tally: ScanTally, onMalformed: (error: TenureError) => void): AsyncIterable<Row>;
  /** The name of one row, for the summary. */
  readonly noun: string;
  compare(a: Row, b: Row): number;
  readonly head: readonly string[];
  cellsOf(row: Row): string[];
}

/** @returns the exit code */
export async function printScan<Row>(
  { connection, options, print, note, style }: CommandCall<object>,
  { scan, noun, compare, head, cellsOf }: Listing<Row>,
): Promise<number> {
  const tally: ScanTally = { items: 0, readUnits: 0 };
  let listed = 0;
  let exitCode: number = EXIT.done;
  const rows = scan(tally, ({ message }) => {
    clearProgress();
    note(`tenure: ${message}`);
    exitCode = EXIT.failed;
  });
  const printAll = async (): Promise<void> => {
    for await (const batch of inBatches(rows)) {
      batch.sort(compare);
      clearProgress();
      if (options.json) writeOut(`${listed === 0 ? '[' : ','}${batch.map(jsonText).join(',')}\n`);
      else for (const line of asTable(head, batch.map(cellsOf), style).slice(listed === 0 ? 0 : 1)) print(line);
      listed += batch.length;
      await outputDrained();
    }
  };
  await withProgress(() => `Scanning: ${amountRead(tally)} so far`, printAll);
  // After a failure the array stays open, so that no program takes a part of the list for the whole.
  if (options.json) writeOut(listed === 0 ? '[]\n' : ']\n');
  note(`Scanned ${amountRead(tally)} in ${connection.title}, and found ${counted(listed, noun)}.`);
  return exitCode;
}

async function* inBatches<Row>(rows: AsyncIterable<Row>): AsyncGenerator<Row[]> {
  const batch: Row[] = [];
  for await (const row of rows) {
    batch.push(row);
    if (batch.length === BATCH_ROWS) yield batch.splice(0);
  }
  if (batch.length > 0) yield batch;
}

/** A local engine may report no read units. */
const amountRead = ({ items, readUnits }: ScanTally): string =>
  `${counted(items, 'item')}${readUnits > 0 ? ` (${counted(readUnits, 'read unit')})` : ''}`;

const counted = (count: number, noun: string): string =>
  `${count.toLocaleString('en-US')} ${noun}${count === 1 ? '' : 's'}`;
