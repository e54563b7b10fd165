/** The first process of a rehearsal's namespaces. Its argument is the file of the plan, and it sends its parent the problems. */
import { readFileSync } from 'node:fs';
import { rehearseRealServers } from './cloud-map/real-servers.js';
import { rehearseCloudMap } from './cloud-map/rehearsal.js';
import { rehearsePartialOutage } from './partial-outage.js';
import type { Plan } from './plan.js';
import { Rehearsal } from './rehearsal.js';

process.on('disconnect', () => process.exit(1));
const plan: Plan = JSON.parse(readFileSync(process.argv[2]!, 'utf8'));
const problems = await rehearse(plan);
process.send!(problems, () => process.exit(0));

function rehearse(plan: Plan): Promise<string[]> {
  const { holders, realServer } = plan;
  if (plan.isPartial) return rehearsePartialOutage(plan);
  if (holders === undefined) return new Rehearsal(plan).run();
  return realServer ? rehearseRealServers(plan, holders, realServer) : rehearseCloudMap(plan, holders);
}
