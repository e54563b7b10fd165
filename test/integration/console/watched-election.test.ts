/** The console's logging of an operator's actions. */
import { expect, onTestFinished, test } from 'vitest';
import type { ConsoleEvent } from '../../../lib/console/console-events.js';
import { WatchedElection } from '../../../lib/console/watched-election.js';
import { Election } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';

ignoreStalls();

test('logs a challenge once, even if the next term is observed before the response arrives', async () => {
  const { client, tableName } = await freshTable();
  const options = { name: 'billing', tableName, client, leaseMs: 600_000 };
  const leader = new Election({ ...options, id: 'ada' });
  const leadership = await leader.campaign();
  const watched = new WatchedElection(new Election({ ...options, id: 'console' }), {});
  onTestFinished(async () => {
    await leadership.resign();
    await Promise.all([leader.close(), watched.close()]);
    client.destroy();
  });
  const events: ConsoleEvent[] = [];
  watched.start((event) => events.push(event));
  await until('the leader', () => watched.tracker.current.holder === 'ada');

  const answered = watched.challenge();
  watched.tracker.termStarted({ term: 2, holder: 'ben', leaseMs: 600_000, at: Date.now() }); // As a local candidate would report it.
  await answered;

  expect(events.filter(({ is }) => is === 'challenge')).toMatchObject([
    { term: 1, text: 'console asks ada to hand over term 1' },
  ]);
});
