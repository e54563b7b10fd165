/**
 * The doctor's report. It is meant to be pasted into a bug report, so it names tables, Regions and the subject, but no
 * account, identity, address or stored value.
 */
import { plainTableName } from '../../../dynamo/table-name.js';
import type { Style } from '../../output/style.js';
import { countOf, type Finding, type Status } from './findings.js';
import type { WrittenItem } from './scratch.js';
import type { Subject } from './subject.js';

/** The output of `--json`. */
export interface Report {
  readonly tenure: string;
  readonly runtime: string;
  /** The Region, or what kind of endpoint was used instead. */
  readonly place: string;
  readonly subject: Pick<Subject, 'roles' | 'leaseMs'> & { readonly kind: string; readonly name: string };
  readonly checks: readonly Finding[];
  readonly written: readonly WrittenItem[];
  readonly ok: boolean;
}

/** An ARN contains the account. */
export const withoutAccount = <T extends { readonly table: string }>(entry: T): T => ({
  ...entry,
  table: plainTableName(entry.table),
});

export const headLine = ({ tenure, runtime, place, subject }: Omit<Report, 'checks' | 'written' | 'ok'>): string =>
  `tenure ${tenure} (${runtime}) checks ${subject.kind} ${subject.name} ${place}`;

const COLOURS = { passed: 'green', warning: 'yellow', failed: 'red', unchecked: 'dim' } as const;
const STATUS_WIDTH = 'unchecked'.length;
const ID_WIDTH = 'table.deletion-protection'.length;

/** @param showsTable whether there is more than one table */
export function findingLine({ id, table, status, found, remedy }: Finding, style: Style, showsTable: boolean): string {
  const text = `${showsTable ? `${table}: ` : ''}${found}${remedy === undefined ? '' : `. ${remedy}`}`;
  return `${style[COLOURS[status]](status.padEnd(STATUS_WIDTH))}  ${id.padEnd(ID_WIDTH)}  ${text}`;
}

export function closingLines({ checks, written }: Report): string[] {
  const places = Map.groupBy(written, ({ pk, table }) => `partition ${pk} of table ${table}`);
  const writes = [...places].map(([place, items]) => {
    const left = items.filter(({ deleted }) => !deleted).length;
    const fate =
      left === 0
        ? 'All were deleted.'
        : `${left} could not be deleted. Nothing reads them, and a TTL on expiresAt removes them after an hour.`;
    return `Wrote ${countOf(items.length, 'item')} to ${place}, with sort keys that begin with doctor#. ${fate}`;
  });
  const count = (status: Status) => checks.filter((finding) => finding.status === status).length;
  return [
    ...(writes.length > 0 ? writes : ['Wrote nothing.']),
    `${count('passed')} passed, ${countOf(count('warning'), 'warning')}, ${count('failed')} failed, ${count('unchecked')} unchecked`,
  ];
}
