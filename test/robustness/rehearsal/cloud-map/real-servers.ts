/** The same clients and crashes on real Consul servers, behind the same load balancer. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { sleep, until } from '../../../support/until.js';
import { listen, unhealthyAfterMs } from '../fargate/balancer.js';
import { addTaskNetwork, HUB, inNetworkOf, openNetwork, removeTaskNetwork } from '../fargate/namespaces.js';
import { startResolver } from '../fargate/resolver.js';
import type { Plan } from '../plan.js';
import { HOST, type Holder } from './holders.js';
import { LONG_S, observedMs, Phases } from './phases.js';

/** Two of them crash. The others start first, so that the leader is not among those. */
const SERVERS = [1, 2, 3, 4, 5];

const PORT = 8500;
/** A server answers this with success once the cluster has a leader. */
const READY_PATH = '/v1/catalog/nodes?consistent';

const argumentsOf = (address: string, all: readonly string[]): string[] => [
  'agent',
  '-server',
  '-bootstrap-expect=3',
  `-node=${address.replaceAll('.', '-')}`,
  `-data-dir=/run/${address}`,
  `-bind=${address}`,
  `-client=${address}`,
  `-retry-join=${all.at(-1)}`,
  '-retry-interval=1s',
  '-hcl=disable_update_check=true',
];

/** Only reports. Every client is connected to the server that crashes, as it is to one of the gateways in turn. */
export async function rehearseRealServers(plan: Plan, holders: readonly Holder[], program: string): Promise<string[]> {
  await openNetwork();
  const addresses = await Promise.all(SERVERS.map(addTaskNetwork));
  const start = async (number: number) => {
    const address = addresses[number - 1]!;
    const [file, ...args] = inNetworkOf(number, [program, ...argumentsOf(address, addresses)]);
    const server = new Subprocess(file!, args, { env: { CHECKPOINT_DISABLE: '1' }, maxOutputChars: 4_000 });
    await until(`server ${number}`, async () => (await fetch(`http://${address}:${PORT}${READY_PATH}`)).ok);
    return server;
  };
  await Promise.all(SERVERS.slice(2).map(start));
  const crashing = await Promise.all(SERVERS.slice(0, 2).map(start));

  let targets = addresses.slice(0, 1);
  const listener = await listen(PORT, PORT, () => targets);
  await startResolver(HOST, 60, new SeededRandom(plan.seed), () => [HUB]);
  const phases = new Phases(holders.filter(({ isEureka }) => !isEureka));
  for (const [n, what] of (['process', 'host'] as const).entries()) {
    const crash = async () => {
      const observed = sleep(observedMs(LONG_S));
      targets = addresses.slice(n, n + 2);
      listener.onSilent(addresses[n]!);
      if (what === 'process') await crashing[n]!.end();
      await removeTaskNetwork(n + 1);
      await crashing[n]!.end();
      await sleep(unhealthyAfterMs(plan.deployment.targetGroups[0]!));
      targets = targets.slice(1);
      listener.onUnhealthy(addresses[n]!);
      await observed;
    };
    await phases.run(`${what} dies`, crash, () => false);
  }
  return phases.finish();
}
