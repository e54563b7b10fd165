/** The messages and the tables of the benchmarks of a `Once`. */
import type { Spread } from '../statistics.js';
import { ms, type Section, table, whole } from '../table.js';

export const TABLES = { tenure: 'once-tenure', powertools: 'once-powertools' } as const;
export type System = keyof typeof TABLES;

export type Command =
  /** Makes one call, and counts its requests. */
  | { readonly do: 'count'; readonly key: string }
  /** Makes several calls for one key at once. */
  | { readonly do: 'race'; readonly key: string; readonly calls: number; readonly workMs: number }
  /** Makes one call for each of many keys, and returns the size of the heap. */
  | { readonly do: 'fill'; readonly prefix: string; readonly keys: number };

export interface Requests {
  /** Requests that were sent while no other was in flight. */
  readonly roundTrips: number;
  readonly reads: number;
  readonly writes: number;
}

/** How a call has ended. Times are in epoch ms. */
export interface Ended {
  readonly at: number;
  readonly hasResult: boolean;
  /** Only the call that has run the work has it. */
  readonly workEndedAt?: number | undefined;
}

export interface OnceRow {
  readonly first: Requests;
  readonly later: Requests;
  /** From the end of the work until the last call that gets a result has it. */
  readonly lastResultMs: Spread;
  readonly failures: number;
  readonly keys: number;
  readonly bytesPerKey: number;
}

export function onceTable({ tenure, powertools }: Record<System, OnceRow>): Section {
  const requests = ({ roundTrips, reads, writes }: Requests): string => `${roundTrips} / ${reads} / ${writes}`;
  const row = (title: string, cell: (one: OnceRow) => string): string[] => [title, cell(tenure), cell(powertools)];
  return [
    'Work that runs once',
    'Twenty duplicates start together in five processes, and the work takes 200 ms. Powertools has its default ' +
      'options, with which a duplicate of running work fails instead of waiting.',
    table(
      ['', '`Once`', "Powertools' idempotency"],
      [
        row('a first call: round trips / reads / writes', ({ first }) => requests(first)),
        row('a later duplicate: the same', ({ later }) => requests(later)),
        row('calls of the twenty that fail, median', ({ failures }) => whole(failures)),
        row(
          "ms from the work's end to the last result, median / maximum",
          ({ lastResultMs }) => `${ms(lastResultMs.p50)} / ${ms(lastResultMs.max)}`,
        ),
        row(`bytes of heap for each key after the first ${whole(tenure.keys)}`, ({ bytesPerKey }) => ms(bytesPerKey)),
      ],
    ),
  ];
}

/** The requests of one call, and those that the table received for it. */
export interface Sent {
  readonly requests: number;
  readonly reads: number;
  readonly writes: number;
}

/** How several calls for one key have ended. */
export interface Calls {
  readonly calls: number;
  readonly results: number;
  readonly runs: number;
}

export interface PythonRow {
  readonly first: Sent;
  readonly later: Sent;
  readonly together: Calls;
}

export interface OnceRequests extends Record<System, PythonRow> {
  /** The most that were open at one time. */
  readonly sockets: { readonly keys: number; readonly once: number; readonly mutex: number };
}

export function onceRequestsTable({ tenure, powertools, sockets }: OnceRequests): Section {
  const sent = ({ requests, reads, writes }: Sent): string => `${requests} / ${reads} / ${writes}`;
  const row = (title: string, cell: (one: PythonRow) => string): string[] => [title, cell(tenure), cell(powertools)];
  return [
    'Requests and sockets of a `Once`',
    "Proxies count the requests of Python's decorators. Tenure's requests go to an agent, and those of Powertools go " +
      'to the table. The duplicates are threads of one process, and all of them arrive during the work.',
    table(
      ['', '`@once`', "Powertools' `@idempotent`"],
      [
        row("a first call: requests / the table's reads / writes", ({ first }) => sent(first)),
        row('a later duplicate: the same', ({ later }) => sent(later)),
        row(
          `${tenure.together.calls} duplicates at once: results / runs of the work`,
          ({ together }) => `${together.results} / ${together.runs}`,
        ),
      ],
    ),
    `A Node process that uses ${whole(sockets.keys)} keys at once has at most ${sockets.once} sockets open with a ` +
      `\`Once\`, and ${sockets.mutex} with a \`Mutex\`. The work does nothing, and no lease is renewed.`,
  ];
}
