/** `npm start`: candidates elect a leader. In a terminal the user injects the faults; otherwise the tour does. */
import { Election } from '../../lib/election/election.js';
import { OBSERVER_TIMINGS } from '../../lib/lease/timing.js';
import type { Stage } from '../stage.js';
import { runTour } from '../tour.js';
import { CandidateGroup } from './candidate-group.js';
import { showLive } from './live-view.js';
import { invariantSummary } from './summary.js';
import { ELECTION_TOUR, ElectionTourContext } from './tour.js';

/** @returns whether all invariants held */
export async function showElection(stage: Stage): Promise<boolean> {
  const { endpoint, tableName, name: election, isLive, signal } = stage;
  const { timings } = stage.options;
  const shared = { endpoint, tableName, election, timings, signal };
  const group = new CandidateGroup({ ...shared, guarded: true, allowExternalKill: isLive });
  try {
    await (isLive ? runInteractively(stage, group) : runNarrated(stage, group));
    return group.invariants.violations.length === 0;
  } finally {
    await group.close();
  }
}

async function runInteractively({ client, title, options, signal, print }: Stage, group: CandidateGroup) {
  const { openLocalConsole } = await import('../console/local-source.js');
  const page = await openLocalConsole({ group, client, title });
  try {
    await showLive({ group, candidates: options.candidates, title: page.url, signal });
    for (const line of invariantSummary(group)) print(line);
  } finally {
    await page.close();
  }
}

async function runNarrated(stage: Stage, group: CandidateGroup) {
  const { name, tableName, client, options, log, print } = stage;
  const observer = new Election({ name, tableName, client, id: 'observer', ...OBSERVER_TIMINGS });
  await runTour(ELECTION_TOUR, new ElectionTourContext(group, observer, options.candidates, log, print));
  await observer.close();
  print('');
  log('The tour passed. Run npm start in a terminal to inject these faults yourself.');
}
