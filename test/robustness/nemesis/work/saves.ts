/**
 * Leaders consume feeds while operators change their checkpoints, and pause and resume every second feed. The checker
 * counts each message's effects.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { SeenRequest } from '../../../support/fault-proxy.js';
import { judgeFeed } from './feed-checker.js';
import { coverageOf, judgeCoverage } from './feed-coverage.js';
import type { Change, ChangeResult, FeedReport, FeedTask, Order, PausedTerm, Save } from './feed-messages.js';
import { drawChange } from './feed-operator.js';
import { FeedPauses } from './feed-pauses.js';
import { FeedTables } from './feed-tables.js';
import { Fleet } from './fleet.js';
import { judgePauses, type PauseHistory } from './pause-checker.js';
import { type WorkloadOptions, type WorkloadOutcome, waitFor } from './workload.js';

const PROGRAM = 'test/robustness/nemesis/work/feed-program.ts';
export const MAX_FEEDS = 12;
/** The longest time between two changes of a feed. */
const MAX_GAP_LEASES = 3;

const writesCheckpointOrPause = ({ body }: SeenRequest): boolean => /#checkpoint|"paused"/.test(JSON.stringify(body));

export async function runSaves(options: WorkloadOptions): Promise<WorkloadOutcome> {
  const { endpoint, leaseMs, conflicts, signal } = options;
  const feeds = Array.from({ length: options.elections }, (_, n) => `feed-${n + 1}`);
  const saves: Save[] = [];
  const changes: Change[] = [];
  const results = new Map<string, ChangeResult>();
  const confirmed: PausedTerm[] = [];
  const onReport = (report: FeedReport): void => {
    if ('save' in report) saves.push(report.save);
    else if ('paused' in report) confirmed.push(report.paused);
    else results.set(report.change.id, report.change);
  };
  const cancelledBefore = conflicts.cancelled;
  await using tables = await FeedTables.create(endpoint);
  const { tableName, effectsTable } = tables;
  await using fleet = await Fleet.start<FeedReport, Order>(options, {
    program: PROGRAM,
    taskOf: (seed): FeedTask => ({ tableName, effectsTable, feeds, leaseMs, seed }),
    onReport,
    isTargeted: writesCheckpointOrPause,
    killsItself: true,
  });

  const pauses = feeds
    .filter((_, n) => n % 2 === 1)
    .map((feed, n) => {
      const random = new SeededRandom(options.seed + 50 + n);
      return new FeedPauses(feed, tables, leaseMs, random, (order) => random.pick(fleet.slots).process.send(order));
    });
  const pausesOf = (feed: string) => pauses.find((one) => one.feed === feed);

  const awaitProgress = (of = feeds): Promise<void> => {
    const from = saves.length;
    const hasSaved = (feed: string) => saves.slice(from).some((save) => save.feed === feed && save.outcome === 'saved');
    return waitFor(`a save of ${of.join(', ')}`, () => fleet.exits.length > 0 || of.every(hasSaved), signal);
  };
  const keepChanging = async (feed: string, random: SeededRandom, stop: AbortSignal): Promise<void> => {
    for (let n = 1; ; n += 1) {
      await sleep(random.between(0, MAX_GAP_LEASES * leaseMs), undefined, { signal: stop }).catch(() => {});
      if (stop.aborted) return;
      const id = `change-${n}-${feed}`;
      const change = drawChange({ feed, id }, await tables.cursor(feed), leaseMs, random, !pausesOf(feed));
      changes.push(change);
      random.pick(fleet.slots).process.send({ change });
    }
  };

  await awaitProgress();
  const calm = new AbortController();
  const disturb = async (): Promise<Record<string, number>> => {
    const [faults] = await Promise.all([
      fleet.injectFaults().finally(() => calm.abort()),
      ...feeds.map((feed, n) => keepChanging(feed, new SeededRandom(options.seed + 10 + n), calm.signal)),
      ...pauses.map((one) => one.keepPausing(() => awaitProgress([one.feed]), calm.signal)),
    ]);
    await awaitProgress();
    return faults;
  };
  const over = new AbortController();
  const [faults] = await Promise.all([
    disturb().finally(() => over.abort()),
    ...pauses.map((one) => one.keepResuming(over.signal)),
  ]);
  await fleet.stop();

  const histories: PauseHistory[] = [];
  for (const feed of feeds) {
    const reported = changes.filter((one) => one.feed === feed).map((one) => ({ ...one, result: results.get(one.id) }));
    const stored = await tables.history(feed);
    histories.push({
      feed,
      ...stored,
      saves: saves.filter((one) => one.feed === feed),
      changes: reported,
      watched: pausesOf(feed)?.watched ?? [],
      confirmed: confirmed.filter((one) => one.feed === feed).map(({ term }) => term),
    });
  }
  const coverage = coverageOf(histories, conflicts.cancelled - cancelledBefore);
  const effects = histories.flatMap((history) => [...history.effects.values()]).reduce((sum, count) => sum + count, 0);
  const amounts = `${effects} effects, ${saves.length} saves and ${changes.length} ordered changes`;
  const situations = Object.entries(coverage).map(([situation, count]) => `${situation} ${count}`);
  return {
    summary: `${amounts} in ${feeds.length} feeds\n  exercised: ${situations.join(', ')}`,
    faults,
    violations: [
      ...fleet.exits,
      ...histories.flatMap(judgeFeed),
      ...histories.flatMap(judgePauses),
      ...judgeCoverage(coverage),
    ],
  };
}
