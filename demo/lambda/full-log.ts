/** The full log of the Lambda tour, in a file that outlives it. The entries look like those of `tenure dev --work`. */
import { appendFileSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type LogEntry, linesOf, sourceWidth } from '../../lib/cli/commands/local/functions/log.js';
import { timePrefix } from '../tour.js';

export class FullLog {
  readonly entries: LogEntry[] = [];
  readonly path = join(mkdtempSync(join(tmpdir(), 'tenure-tour-')), 'full.log');
  readonly #startedAt = Date.now();

  constructor(private readonly election: string) {
    writeFileSync(this.path, '');
  }

  add(entry: LogEntry): void {
    this.entries.push(entry);
    for (const line of linesOf(entry, sourceWidth(this.election))) {
      appendFileSync(this.path, `${this.prefixOf(entry.at)}${line}\n`);
    }
  }

  /** The time since the start. The story uses it too, so that its lines can be found in the file. */
  prefixOf(at: number): string {
    return timePrefix(at - this.#startedAt);
  }
}
