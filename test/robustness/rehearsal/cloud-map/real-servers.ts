/** The same clients and crashes on the protocol's real servers, behind the same load balancer. */
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { Subprocess } from '../../../../lib/local/process/subprocess.js';
import { sleep, until } from '../../../support/until.js';
import { ensureGoProgram } from '../../etcd/install.js';
import { ensureProgram } from '../../registry/install.js';
import { listen, unhealthyAfterMs } from '../fargate/balancer.js';
import { addTaskNetwork, HUB, inNetworkOf, openNetwork, removeTaskNetwork } from '../fargate/namespaces.js';
import { startResolver } from '../fargate/resolver.js';
import type { Plan } from '../plan.js';
import { HOST, type Holder } from './holders.js';
import { LONG_S, observedMs, Phases } from './phases.js';

/** Two of them crash. The others start first, so that the leader is not among those. */
const SERVERS = [1, 2, 3, 4, 5];

interface RealServer {
  readonly port: number;
  install(): Promise<string>;
  argumentsOf(address: string, all: readonly string[]): string[];
  /** It answers this path with success once the cluster has a leader. */
  readonly readyPath: string;
}

export const REAL_SERVERS = {
  etcd: {
    port: 2379,
    install: () => ensureGoProgram('etcd'),
    argumentsOf: (address, all) => [
      `--name=${address}`,
      `--data-dir=/run/${address}`,
      `--listen-client-urls=http://${address}:2379`,
      `--advertise-client-urls=http://${HOST}:2379`,
      `--listen-peer-urls=http://${address}:2380`,
      `--initial-advertise-peer-urls=http://${address}:2380`,
      `--initial-cluster=${all.map((one) => `${one}=http://${one}:2380`)}`,
    ],
    readyPath: '/health',
  },
  registry: {
    port: 8500,
    install: () => ensureProgram('consul'),
    argumentsOf: (address, all) => [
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
    ],
    readyPath: '/v1/catalog/nodes?consistent',
  },
} satisfies Record<string, RealServer>;

/** Only reports. Every client is connected to the server that crashes, as it is to one of the gateways in turn. */
export async function rehearseRealServers(plan: Plan, holders: readonly Holder[], program: string): Promise<string[]> {
  const { port, argumentsOf, readyPath } = REAL_SERVERS[plan.protocol as keyof typeof REAL_SERVERS];
  await openNetwork();
  const addresses = await Promise.all(SERVERS.map(addTaskNetwork));
  const start = async (number: number) => {
    const address = addresses[number - 1]!;
    const [file, ...args] = inNetworkOf(number, [program, ...argumentsOf(address, addresses)]);
    const server = new Subprocess(file!, args, { env: { CHECKPOINT_DISABLE: '1' }, maxOutputChars: 4_000 });
    await until(`server ${number}`, async () => (await fetch(`http://${address}:${port}${readyPath}`)).ok);
    return server;
  };
  await Promise.all(SERVERS.slice(2).map(start));
  const crashing = await Promise.all(SERVERS.slice(0, 2).map(start));

  let targets = addresses.slice(0, 1);
  const listener = await listen(port, port, () => targets);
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
