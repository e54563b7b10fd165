/** The manual's `leaderOnly()` handler behind a queue. A batch takes a second, so that invocations overlap. */
import { setTimeout as wait } from 'node:timers/promises';
import { Election } from 'tenure';
import { leaderOnly } from 'tenure/lambda';
import { lead } from './work.js';

export const handler = leaderOnly(Election.fromEnvironment(), async (_batch, leadership) => {
  await wait(1_000);
  await lead(leadership);
});
