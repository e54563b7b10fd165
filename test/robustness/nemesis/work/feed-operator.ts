/** Orders skips, replays and resets. Two changes of a feed may overlap, because none waits for the one before. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import type { Change, Cursor, Step } from './feed-messages.js';

/** How many messages a change moves the cursor that it has seen. The leader moves on, so skips go further. */
const DISTANCES = [-10, -3, -1, 5, 20, 40];
const RESETS = 0.3;
const EXPECTING = 0.5;
const KILLED = 0.3;
/** Most changes send a challenge, but fewer than half get further, so the later steps are drawn more often. */
const FATAL_STEPS: readonly Step[] = [
  'challenge',
  'raise',
  'raise',
  'raise',
  'saveCheckpoint',
  'saveCheckpoint',
  'saveCheckpoint',
  'saveCheckpoint',
];

/**
 * @param seen the feed's checkpoint a moment ago
 * @param mayReset false for a feed that gets paused. A reset stores no id, so in a pause nothing would show its author
 */
export function drawChange(
  { feed, id }: Pick<Change, 'feed' | 'id'>,
  seen: Cursor | undefined,
  leaseMs: number,
  random: SeededRandom,
  mayReset: boolean,
): Change {
  const at = Math.max(0, (seen?.at ?? 0) + random.pick(DISTANCES));
  return {
    feed,
    id,
    value: mayReset && random.withProbability(RESETS) ? undefined : { at, by: id },
    expect: random.withProbability(EXPECTING) ? seen : undefined,
    timeoutMs: Math.ceil(random.between(0.5, 5) * leaseMs),
    killedAfter: random.withProbability(KILLED) ? random.pick(FATAL_STEPS) : undefined,
  };
}
