/** The cluster page. */

import { showClusters, showMembers, showSummary } from './cluster-view.js';
import { showDepartures } from './departures.js';
import { byId } from './format.js';
import { startPolling } from './poll.js';
import { showPools } from './pools.js';
import { initTheme } from './theme.js';

let chosen = new URLSearchParams(location.search).get('cluster');

const restartPolling = startPolling({
  address: () => ['/cluster', chosen && { name: chosen }],
  everyMs: 2_000,
  render(last, now, why) {
    const cluster = last?.cluster;
    showClusters(last?.clusters ?? [], cluster?.name, choose);
    showSummary(cluster, now, why);
    showMembers(cluster);
    showDepartures(cluster?.departures);
    showPools(cluster?.name, cluster?.pools ?? []);
  },
});

function choose(name) {
  chosen = name;
  const url = new URL(location.href);
  url.searchParams.set('cluster', name);
  history.replaceState(null, '', url);
  restartPolling();
}

initTheme(byId('theme'));
