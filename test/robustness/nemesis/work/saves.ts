/** Leaders consume feeds while operators change their checkpoints. The checker counts each message's effects. */
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { SeenRequest } from '../../../support/fault-proxy.js';
import { type FeedHistory, judgeFeed } from './feed-checker.js';
import { coverageOf, judgeCoverage } from './feed-coverage.js';
import type { Change, ChangeResult, FeedReport, FeedTask, Save } from './feed-messages.js';
import { drawChange } from './feed-operator.js';
import { FeedTables } from './feed-tables.js';
import { Fleet } from './fleet.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/feed-program.ts';
export const MAX_FEEDS = 12;
/** The longest pause between two changes of a feed. */
const MAX_PAUSE_LEASES = 3;

const writesCheckpoint = ({ body }: SeenRequest): boolean => JSON.stringify(body).includes('#checkpoint');

export async function runSaves(options: WorkloadOptions): Promise<WorkloadOutcome> {
  const { endpoint, leaseMs, conflicts, signal } = options;
  const feeds = Array.from({ length: options.elections }, (_, n) => `feed-${n + 1}`);
  const saves: Save[] = [];
  const changes: Change[] = [];
  const results = new Map<string, ChangeResult>();
  const cancelledBefore = conflicts.cancelled;
  await using tables = await FeedTables.create(endpoint);
  const { tableName, effectsTable } = tables;
  await using fleet = await Fleet.start<FeedReport, Change>(options, {
    program: PROGRAM,
    taskOf: (seed): FeedTask => ({ tableName, effectsTable, feeds, leaseMs, seed }),
    onReport: (report) => ('save' in report ? saves.push(report.save) : results.set(report.change.id, report.change)),
    isTargeted: writesCheckpoint,
    killsItself: true,
  });

  const awaitProgress = (): Promise<void> => {
    const from = saves.length;
    const hasSaved = (feed: string) => saves.slice(from).some((save) => save.feed === feed && save.outcome === 'saved');
    return waitFor('a save of every feed', () => fleet.exits.length > 0 || feeds.every(hasSaved), signal);
  };
  const keepChanging = async (feed: string, random: SeededRandom, stop: AbortSignal): Promise<void> => {
    for (let n = 1; ; n += 1) {
      await sleep(random.between(0, MAX_PAUSE_LEASES * leaseMs), undefined, { signal: stop }).catch(() => {});
      if (stop.aborted) return;
      const change = drawChange({ feed, id: `change-${n}-${feed}` }, await tables.cursor(feed), leaseMs, random);
      changes.push(change);
      random.pick(fleet.slots).process.send(change);
    }
  };

  await awaitProgress();
  const calm = new AbortController();
  const [faults] = await Promise.all([
    fleet.injectFaults().finally(() => calm.abort()),
    ...feeds.map((feed, n) => keepChanging(feed, new SeededRandom(options.seed + 10 + n), calm.signal)),
  ]);
  await awaitProgress();
  await fleet.stop();

  const histories: FeedHistory[] = [];
  for (const feed of feeds) {
    const reported = changes.filter((one) => one.feed === feed).map((one) => ({ ...one, result: results.get(one.id) }));
    const stored = await tables.history(feed);
    histories.push({ feed, ...stored, saves: saves.filter((one) => one.feed === feed), changes: reported });
  }
  const coverage = coverageOf(histories, conflicts.cancelled - cancelledBefore);
  const effects = histories.flatMap((history) => [...history.effects.values()]).reduce((sum, count) => sum + count, 0);
  const amounts = `${effects} effects, ${saves.length} saves and ${changes.length} ordered changes`;
  const situations = Object.entries(coverage).map(([situation, count]) => `${situation} ${count}`);
  return {
    summary: `${amounts} in ${feeds.length} feeds\n  exercised: ${situations.join(', ')}`,
    faults,
    violations: [...fleet.exits, ...histories.flatMap(judgeFeed), ...judgeCoverage(coverage)],
  };
}
