/** Lanes without tasks: parts of something else, each with one owner at a time. */

import { sleep } from '../../base/clock.js';
import { show, TenureError } from '../../base/errors.js';
import { anySignal } from '../../base/latch.js';
import { Fence } from '../../election/fence.js';
import { asTenureError } from '../../election/request.js';
import { electionPlace } from '../../lease/key.js';
import type { PoolContext } from '../context.js';
import type { HeldLane } from './held-lane.js';

/** One lane, as its owner is given it. */
export interface OwnedLane {
  /** From 0. */
  readonly number: number;
  /** Rises from owner to owner: any system that can compare refuses what is lower than it has seen. */
  readonly token: number;
  /** Aborts when the lane is to be given back: stop then. It moves on when the work has ended. */
  readonly signal: AbortSignal;
  /** Makes your own writes safe, as `leadership.fence` does for a leader. Its term is the token. */
  readonly fence: Fence;
  /** How long this process surely has the lane without hearing from the table again, in ms. */
  remainingMs(): number;
}

/** What the owner of a lane does. When it returns or throws before `lane.signal` aborts, it is called again. */
export type LaneWork = (lane: OwnedLane) => unknown;

/** Works on one lane for as long as this process has it. */
export async function workOn(context: PoolContext, lane: HeldLane, worker: string, work: LaneWork): Promise<void> {
  const { cluster, pool } = context;
  const { clock, pollMs, emitter, tableName } = cluster;
  const { number, token, askedBack } = lane;
  const election = `lane.${cluster.name}.${pool}.${number}`;
  const fence = new Fence({ tableName, election, term: token, attempt: worker, multiRegion: false });
  const { signal, release } = anySignal(askedBack);
  while (!askedBack.isSet) {
    try {
      await context.laneTurns.run(async () => askedBack.isSet || raise(context, election, token, worker));
      if (!askedBack.isSet) await work({ number, token, signal, fence, remainingMs: () => lane.remainingMs() });
    } catch (cause) {
      if (!askedBack.isSet)
        emitter.emit('error', asTenureError(cause, `The work on lane ${number} of pool ${show(pool)}`));
    }
    await sleep(clock, pollMs, askedBack);
  }
  release();
}

/** Before the work begins, so that no write of an earlier owner passes `fence.check()` any more. */
async function raise({ cluster }: PoolContext, election: string, term: number, attempt: string): Promise<void> {
  const store = cluster.leaseAt(electionPlace(election));
  const { applied, record } = await store.raise({ term, attempt, mark: cluster.chance.attempt() });
  if (applied || (record?.term === term && record.attempt === attempt)) return;
  throw new TenureError('FenceBlocked', `The fence is at token ${record?.term} already, which is later than ${term}.`);
}
