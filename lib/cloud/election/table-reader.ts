/** A small function that reads an election's items once a minute, and emits a metric. */

import type { Function as Handler } from 'aws-cdk-lib/aws-lambda';
import type { Duration } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { tableEnvironment } from '../shared/environment.js';
import { makeFunction, NO_RETRIES } from '../shared/function.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { checkTableReach } from '../shared/table-reach.js';
import { checkDrift } from '../shared/timings.js';

export interface TableReaderProps extends FunctionSettings {
  readonly election: string;
  readonly table: ILeaseTable;
  readonly drift?: number;
}

interface ReaderKind {
  readonly file: 'standby-counter' | 'leader-check' | 'job-check';
  /** The suffix of its name. */
  readonly part: string;
  /** Its purpose, such as `counts the standbys`. */
  readonly purpose: string;
  readonly timeout: Duration;
  readonly losesEvents: string;
}

/** Creates the function, which may read the lease and run records, and write nothing. The caller schedules it. */
export function makeTableReader(scope: Construct, id: string, props: TableReaderProps, kind: ReaderKind): Handler {
  const { election, table, drift } = props;
  const { part, purpose, ...own } = kind;
  const reader = makeFunction(scope, id, {
    ...settingsOf(props),
    ...own,
    part: `${election}-${part}`,
    description: `Tenure, election ${election}: ${purpose} once a minute`,
    environment: { ...tableEnvironment(table, checkDrift(scope, drift)), [ENVIRONMENT.election]: election },
    memorySize: 128,
    async: NO_RETRIES,
  });
  checkTableReach(reader, table);
  table.grantObserve(reader, election);
  return reader;
}
