/** Decides whether a candidate's metrics go to the log, and under which table. Each series that it writes is billed. */
import type { Election } from '../election/election.js';
import { variablesOf } from '../election/environment.js';
import { seriesOf } from './metric-line.js';
import { makeSink, type OwnSink } from './telemetry.js';

const NO_SINK: OwnSink = { add: () => {}, flush: () => {} };

/** Writes to the log. A process may campaign in several tables, and `TENURE_TABLE` is only that of `TENURE_ELECTION`. */
export function logSinkOf(election: Election): OwnSink {
  const { text } = variablesOf(process.env);
  const declared = election.name === text('election') ? text('table') : undefined;
  return makeSink(election.name, seriesOf(declared ?? election.internals?.tableName));
}

/** Writes to the log only if the environment names the election: no alarm reads one that the code makes up, as for a tenant. */
export const defaultSinkOf = (election: Election): OwnSink =>
  isMonitored(election.name) ? logSinkOf(election) : NO_SINK;

function isMonitored(election: string): boolean {
  const { text } = variablesOf(process.env);
  if (election === text('election')) return true;
  const listed = text('metricElections')?.split(',');
  // Whoever chose the series has asked for metrics.
  if (listed === undefined) return text('metricSeries') !== undefined;
  return listed.some((name) => [election, '*'].includes(name.trim()));
}
