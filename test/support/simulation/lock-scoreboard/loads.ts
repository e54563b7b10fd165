/** When callers come, and how long they hold the lock. */
import type { Board, CallerFactory, Use } from './board.js';
import { library } from './library.js';

export type Load = (board: Board) => unknown;

interface Work extends Use {
  /** The pause between two uses. Default: none. */
  readonly gapMs?: number;
}

export function times(count: number, load: Load): Load {
  return (board) => {
    for (let n = 0; n < count; n += 1) board.spawn(() => load(board));
  };
}

/** Processes that use the lock in a loop. */
export function workers(count: number, work: Work, create = library()): Load {
  return times(count, async (board) => {
    const caller = create(board);
    await board.sleep(board.random.between(0, 300));
    for (;;) {
      if (work.gapMs !== undefined) await board.sleep(work.gapMs);
      await board.use(caller, work);
    }
  });
}

/** Workers whose own waits are not scored. */
export const background = (count: number, work: Work, create = library()): Load =>
  workers(count, { ...work, isScored: false }, create);

/** A process that comes every 1 to 4 s, and needs the lock for 10 ms. */
export function rival(create = library(), timeoutMs = 10_000): Load {
  return async (board) => {
    const caller = create(board);
    for (;;) {
      await board.sleep(board.random.between(1_000, 4_000));
      await board.use(caller, { holdMs: 10, timeoutMs });
    }
  };
}

/** Poisson arrivals, each in a new process. */
export function arrivals(perSecond: number, use: Use, create = library()): Load {
  return async (board) => {
    for (;;) {
      await board.sleep((-Math.log(1 - board.random.unit()) * 1_000) / perSecond);
      board.spawn(() => board.use(create(board), use));
    }
  };
}

/** Poisson arrivals in one process. */
export function server(perSecond: number, use: Use, create = library()): Load {
  return (board) => {
    const caller = create(board);
    return arrivals(perSecond, use, () => caller)(board);
  };
}

export function once(use: Use, create = library()): Load {
  return (board) => board.use(create(board), use);
}

export function pause(ms: number): Load {
  return (board) => board.sleep(ms);
}

function inOrder(...loads: readonly Load[]): Load {
  return async (board) => {
    for (const load of loads) await load(board);
  };
}

/** Runs the loads in order, again and again, with 2 s between the rounds. */
export function repeat(...loads: readonly Load[]): Load {
  return async (board) => {
    for (;;) await inOrder(...loads, pause(2_000))(board);
  };
}

/** A hold of 3 s, during which a waiter names itself and then leaves. It ends 20 ms after the release. */
export function waiterThat(leaves: 'dies' | 'gives up', create: CallerFactory = library()): Load {
  const waitMs = 2_700;
  return async (board) => {
    board.spawn(async () => {
      await board.sleep(100);
      const waiter = create(board);
      board.world.after(waitMs, () => {
        waiter.host.alive = leaves !== 'dies';
      });
      await board.use(waiter, { holdMs: 10, isScored: false, ...(leaves === 'gives up' && { timeoutMs: waitMs }) });
    });
    await once({ holdMs: 3_000, isScored: false })(board);
    await board.sleep(20);
  };
}

/** A holder crashes, and each of the waiters then wants the lock once. */
export function crashBefore(...waiters: readonly CallerFactory[]): Load {
  return async (board) => {
    const holder = library()(board);
    board.spawn(() => board.use(holder, { holdMs: 1_000, isScored: false }));
    await board.sleep(500);
    holder.host.alive = false;
    await Promise.all(waiters.map((create) => board.use(create(board), { holdMs: 10 })));
  };
}

export function provisioned(writesPerSecond: number): Load {
  return (board) => {
    board.writesPerSecond = writesPerSecond;
  };
}
