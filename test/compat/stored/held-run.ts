/** A job's `run` item as release 0.8 stores it while its function runs. Only a deployed job writes one. Never change it. */
import type { Item } from '../../../lib/dynamo/item.js';

export const FIRING_AT = 1_767_225_600_000;
/** In the year 2100, so that the hold applies whenever the test runs. */
export const HELD_UNTIL = 4_102_444_800_000;

const run = { periodAt: FIRING_AT, outcome: 'running', try: 1, term: 1, host: 'invoker', startedAt: FIRING_AT + 900 };

export const HELD_RUN: Item = {
  format: { N: '1' },
  periodAt: { N: `${FIRING_AT}` },
  tries: { N: '1' },
  state: { S: 'started' },
  term: { N: '1' },
  mark: { S: 'stored' },
  history: { S: JSON.stringify([run]) },
  heldUntil: { N: `${HELD_UNTIL}` },
};
