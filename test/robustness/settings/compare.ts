/** `npm run compare -- settings`: real servers and gateways with other settings than the defaults, with an old client, or without a quorum. */
import { isDeepStrictEqual } from 'node:util';
import { type Answers, permissions, staleReads } from './consul.js';
import { raisedLimits, singleMemberCommands } from './etcd.js';
import { ensembleRoles } from './zookeeper.js';

export const SCENARIOS: Readonly<Record<string, () => Promise<readonly [real: Answers, ours: Answers]>>> = {
  "etcd's raised limits": raisedLimits,
  "etcdctl's commands that call one member": singleMemberCommands,
  "the roles in ZooKeeper's ensemble": ensembleRoles,
  "limited tokens, against Consul's ACL policies": permissions,
  'an index that is too high, and reads without a leader': staleReads,
};

export async function compareSettings(): Promise<number> {
  let differences = 0;
  for (const [title, run] of Object.entries(SCENARIOS)) {
    const [real, ours] = await run();
    const differing = Object.keys(real).filter((request) => !isDeepStrictEqual(real[request], ours[request]));
    for (const request of differing)
      console.log(`${request}: ${real[request]} from the server, but ${ours[request]} here`);
    console.log(`${title}: ${differing.length} differences in ${Object.keys(real).length} requests.`);
    differences += differing.length;
  }
  return differences === 0 ? 0 : 1;
}
