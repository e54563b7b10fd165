/**
 * `npm run compare [zookeeper|etcd|consul|consul-dns|eureka|settings] [OPTION ...]`: sends the same seeded requests to
 * the real server and to gateways.
 *
 * The real servers are configured, but not patched.
 *
 * - `zookeeper`: one standalone ZooKeeper 3.9.
 * - `etcd`: etcd 3.7.5, over gRPC and JSON.
 * - `consul`, `consul-dns`: Consul 1.7.3.
 * - `eureka`: Eureka 2.0.6 with its caches off.
 * - `settings`: etcd with raised limits, a ZooKeeper ensemble, and Consul with ACLs or without a quorum.
 *
 * Responses and events must be equal, with three exceptions. ZooKeeper's timestamps are not compared. ZooKeeper's zxids
 * and session ids are compared only by their order. Consul's indexes are compared by how they move. `settings` compares
 * which requests succeed or wait, and what the servers report.
 */
import '../support/no-aws.js';
import { compareWithEtcd } from './cells/etcd/compare/main.js';
import { compareWithConsul } from './cells/registry/consul/compare/main.js';
import { compareWithConsulDns } from './cells/registry/consul/dns/compare.js';
import { compareWithEureka } from './cells/registry/eureka/compare/main.js';
import { compareWithZooKeeper } from './cells/zookeeper/real/main.js';
import { compareSettings } from './settings/compare.js';

const SYSTEMS: Readonly<Record<string, (args: string[]) => Promise<number>>> = {
  zookeeper: compareWithZooKeeper,
  etcd: compareWithEtcd,
  consul: compareWithConsul,
  'consul-dns': compareWithConsulDns,
  eureka: compareWithEureka,
  settings: compareSettings,
};

const args = process.argv.slice(2);
const name = args[0]?.startsWith('-') === false ? args.shift()! : 'zookeeper';
if (!Object.hasOwn(SYSTEMS, name)) {
  console.error(`There is no comparison with ${name}. Choose one of: ${Object.keys(SYSTEMS).join(', ')}.`);
  process.exit(2);
}
process.exit(await SYSTEMS[name]!(args));
