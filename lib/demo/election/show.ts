/** What `npm start` shows: candidates that elect a leader. On a terminal the user acts on them, else a tour does. */
import { OUTSIDE } from '../../election/options.js';
import { Election } from '../../index.js';
import type { LocalPage, Stage } from '../stage.js';
import { CandidateGroup } from './candidate-group.js';
import { showLive } from './live-view.js';
import { verdict } from './summary.js';
import { GuidedTour } from './tour.js';

/** @returns whether all invariants held */
export async function showElection(stage: Stage): Promise<boolean> {
  const { engine, client, tableName, name: election, isLive, say, signal, options, title, openPages } = stage;
  const { timings, candidates } = options;
  const { endpoint } = engine;
  const shared = { endpoint, tableName, election, timings, signal };
  const group = new CandidateGroup({ ...shared, guarded: true, strangersMayKill: isLive });
  let page: LocalPage | undefined;
  try {
    if (isLive) {
      page = await openPages.ofElection({ group, client, title });
      await showLive({ group, candidates, title: page.url, signal });
      for (const line of verdict(group)) console.log(line);
    } else {
      const onlooker = new Election({ name: election, tableName, client, id: 'onlooker', ...OUTSIDE });
      await new GuidedTour({ group, onlooker, candidates, say, print: console.log }).run();
      await onlooker.close();
      console.log('');
      say('All went as it should. On a terminal, npm start lets you do all this by hand.');
    }
    return group.invariants.violations.length === 0;
  } finally {
    await page?.close();
    await group.close();
  }
}
