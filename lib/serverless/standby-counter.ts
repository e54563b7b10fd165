/**
 * Counts the standbys on the roster. A separate function does this, because a candidate cannot report its own absence.
 */
import type { Election } from '../election/election.js';
import type { MetricSink } from './meter.js';

/** The leader and the standbys on the roster. */
export interface StandbyCount {
  /** The holder on record, alive or not. Absent if there is no leader, or the leader is not on the roster. */
  readonly holder?: string;
  /** The standbys in order of succession. Each has renewed its entry within three roster periods. */
  readonly standbys: readonly string[];
}

/**
 * Reads the roster and emits the number of standbys. It compares its wall clock with theirs, so the number is wrong if
 * the clocks differ by three roster periods (90 s by default).
 *
 * @throws TenureError `RequestFailed` and others. Nothing is emitted then, and the missing data fires the alarm
 */
export async function countStandbys(election: Election, sink: MetricSink): Promise<StandbyCount> {
  const roster = await election.roster();
  const holder = roster.find(({ leads }) => leads)?.id;
  const standbys = roster.filter(({ leads, present }) => present && !leads).map(({ id }) => id);
  sink.add('Standbys', standbys.length);
  sink.flush();
  return { ...(holder !== undefined && { holder }), standbys };
}
