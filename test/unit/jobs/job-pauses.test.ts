/** An operator's pause and a deployment's suspension are independent: a job runs only when neither is in effect. */
import { expect, test } from 'vitest';
import { END_SUSPENSION, PAUSE, RESUME, SUSPEND } from '../../../lib/jobs/job-control.js';
import { NO_RUN, type RunRecord } from '../../../lib/jobs/run-record.js';

const ACTIONS = { PAUSE, RESUME, SUSPEND, END_SUSPENSION };
const EFFECTS = {
  PAUSE: { isPaused: true },
  RESUME: { isPaused: false },
  SUSPEND: { isSuspended: true },
  END_SUSPENSION: { isSuspended: false },
};

test('in up to five actions, a job is stopped exactly while paused or suspended, and a repeat changes nothing', () => {
  function explore(record: RunRecord, state: { isPaused: boolean; isSuspended: boolean }, path: string[]) {
    expect(record.pausedAt !== undefined, path.join(', ')).toBe(state.isPaused || state.isSuspended);
    if (path.length === 5) return;
    for (const name of Object.keys(ACTIONS) as (keyof typeof ACTIONS)[]) {
      const next = { ...record, ...ACTIONS[name](record, 1_000 + path.length) };
      if (record.pausedAt !== undefined && name !== 'RESUME')
        expect([record.pausedAt, undefined]).toContain(next.pausedAt);
      expect(ACTIONS[name](next, 2_000), [...path, name, name].join(', ')).toBeUndefined();
      explore(next, { ...state, ...EFFECTS[name] }, [...path, name]);
    }
  }
  explore(NO_RUN, { isPaused: false, isSuspended: false }, []);
});
