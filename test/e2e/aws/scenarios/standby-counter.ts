/** The deployed standby counter counts the roster's standbys, and logs the metric. */
import { Election } from '../../../../lib/index.js';
import type { StandbyCount } from '../../../../lib/serverless/standby-counter.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { linesOf } from '../logs.js';
import type { Stack } from '../stack.js';

/** Long enough for a busy machine: no lease expires, and a roster heartbeat may be 15 s late. */
const LINE = { leaseMs: 30_000, renewMs: 3_000, succession: 'seniority', rosterMs: 5_000 } as const;
const PATIENCE = { limitMs: 60_000, everyMs: 500 };

/** @param functionName the standby counter's function */
export async function standbyCounter(
  { report, cloud }: Environment,
  stack: Stack,
  functionName: string,
): Promise<void> {
  const logGroup = stack.functions.find(({ name }) => name === functionName)?.logGroup ?? '';
  const { table: tableName, election: name } = stack;
  const stand = (id: string) => {
    const election = new Election({ ...LINE, name, tableName, id, client: cloud.dynamodb });
    const standing = election.run(({ signal }) => new Promise<void>((end) => whenAborted(signal, end)));
    return { election, close: () => election.close().then(() => standing) };
  };
  const call = async () => (await cloud.invoke<StandbyCount>(functionName, {})).result;
  const first = stand('server-1');
  try {
    const alone = await until('the first to lead', async () => fits(await call(), 'server-1', 0), PATIENCE);
    report.equal('standby counter: a leader and no standby', alone, { holder: 'server-1', standbys: [] });
    const second = stand('server-2');
    const both = await until('the second to stand by', async () => fits(await call(), 'server-1', 1), PATIENCE).finally(
      () => second.close(),
    );
    report.equal('standby counter: one standby', both.standbys, ['server-2']);
    const left = await call();
    report.equal('standby counter: the standby has left', left, { holder: 'server-1', standbys: [] });
    const values = await until('the metric in the log', async () => {
      const found = (await linesOf(cloud.account, logGroup)).flatMap(({ message }) => standbysIn(message, name));
      return found.includes(0) && found.includes(1) ? found : undefined;
    });
    report.check('its log has the metric Standbys of this election: 0 and 1', values.length > 1, values);
  } finally {
    await first.close();
  }
}

const fits = (present: StandbyCount, holder: string, standbys: number): StandbyCount | undefined =>
  present.holder === holder && present.standbys.length === standbys ? present : undefined;

/** The metric's values in a log line, if it is EMF with the series by name. */
function standbysIn(message: string, election: string): number[] {
  try {
    const line = JSON.parse(message);
    const [directive] = line._aws.CloudWatchMetrics;
    const isMetric = directive.Namespace === 'Tenure' && JSON.stringify(directive.Dimensions[0]) === '["Election"]';
    return isMetric && line.Election === election ? [line.Standbys].flat() : [];
  } catch {
    return []; // another line
  }
}

function whenAborted(signal: AbortSignal, then: () => void): void {
  if (signal.aborted) then();
  else signal.addEventListener('abort', () => then(), { once: true });
}
