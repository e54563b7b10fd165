/** DNS answers a second from a gateway and from a real Consul, which take turns under the same load. */
import { createSocket } from 'node:dgram';
import { once } from 'node:events';
import { setTimeout as sleep } from 'node:timers/promises';
import { startConsul } from '../../test/robustness/cells/registry/consul-server.js';
import { exchange, queryOf, readResponse } from '../../test/support/cells/registry/dns.js';
import { until } from '../../test/support/until.js';
import type { Options } from '../options.js';
import { cpuMsOf } from '../setup.js';
import { spread } from '../statistics.js';
import { forAll, instancesOf, registerInConsul } from './instances.js';
import { withCells } from './registry.js';
import type { Lookups, Pair, RegistryDns } from './report.js';

const FULL = { services: 100, rounds: 5, roundMs: 2_000 };
const QUICK: typeof FULL = { services: 10, rounds: 3, roundMs: 1_000 };
/** A quick run may share its machine. */
const QUICK_LEASE_MS = 30_000;
const PER_SERVICE = 10;
const IN_FLIGHT = 50;
const NOERROR = 0;
const NXDOMAIN = 3;

interface DnsServer {
  readonly port: number;
  readonly pid: number;
}

interface Load {
  readonly queries: readonly Buffer[];
  /** Every response must have them. */
  readonly rcode: number;
  readonly answers: number;
}

/** Sends the queries in turn over UDP, for `ms`. */
async function lookups({ port, pid }: DnsServer, { queries, rcode, answers }: Load, ms: number): Promise<Lookups> {
  const socket = createSocket('udp4');
  socket.bind(0, '127.0.0.1', () => socket.connect(port, '127.0.0.1'));
  await once(socket, 'connect');
  let sent = 0;
  let received = 0;
  let wrong = 0;
  let isOver = false;
  const send = () => socket.send(queries[sent++ % queries.length]!);
  socket.on('message', (response) => {
    received += 1;
    if ((response[3]! & 15) !== rcode || response.readUInt16BE(6) !== answers) wrong += 1;
    if (!isOver) send();
  });
  const cpuMs = cpuMsOf(pid);
  const beganAt = performance.now();
  for (let n = 0; n < IN_FLIGHT; n++) send();
  await sleep(ms);
  isOver = true;
  const perSecond = (1_000 * received) / (performance.now() - beganAt);
  await until('the last responses', () => received === sent, { limitMs: 10_000 }).finally(() => socket.close());
  if (wrong > 0) throw new Error(`${wrong} of ${received} DNS responses from port ${port} were wrong.`);
  return { perSecond, cpuUs: (1_000 * (cpuMsOf(pid) - cpuMs)) / received };
}

export function registryDns(
  options: Options,
  args: readonly string[],
  log: (line: string) => void,
): Promise<RegistryDns | undefined> {
  const { services, rounds, roundMs } = options.quick ? QUICK : FULL;
  const instances = instancesOf(services, PER_SERVICE);
  const names = instances.slice(0, services).map(({ service }) => `${service}.service.consul`);
  const load = (type: string, ednsBytes: number | undefined, answers: number, prefix = ''): Load => ({
    queries: names.map((name) => queryOf(prefix + name, type, ednsBytes)),
    rcode: answers > 0 ? NOERROR : NXDOMAIN,
    answers,
  });

  /** The medians of the rounds, after one that warms both up. */
  const compare = async (sides: Pair<DnsServer>, what: Load): Promise<Pair<Lookups>> => {
    const found: Pair<Lookups>[] = [];
    for (let round = 0; round <= rounds; round++)
      found.push({
        tenure: await lookups(sides.tenure, what, roundMs),
        real: await lookups(sides.real, what, roundMs),
      });
    const median = (side: keyof Pair<Lookups>, figure: keyof Lookups) =>
      spread(found.slice(1).map((pair) => pair[side][figure]))!.p50;
    const of = (side: keyof Pair<Lookups>) => ({ perSecond: median(side, 'perSecond'), cpuUs: median(side, 'cpuUs') });
    return { real: of('real'), tenure: of('tenure') };
  };

  /** Consul's agent can answer from a cache, which is off by default. */
  const besideConsul = async (tenure: DnsServer, use_cache: boolean) => {
    log(`Consul: DNS, ${use_cache ? 'with' : 'without'} its cache ...`);
    const consul = await startConsul({ dns_config: { use_cache } });
    try {
      await forAll(instances, (one) => registerInConsul(consul.url, one));
      const sides = { real: { port: consul.dnsPort, pid: consul.pid }, tenure };
      for (const { port } of [sides.real, tenure])
        for (const name of names) {
          const count = async () => readResponse(await exchange(port, queryOf(name), 'tcp')).answers.length;
          await until(`all instances of ${name}`, async () => (await count()) === PER_SERVICE);
        }
      return {
        a: await compare(sides, load('A', undefined, 3)),
        srv: await compare(sides, load('SRV', 1_232, PER_SERVICE)),
        missing: await compare(sides, load('A', undefined, 0, 'no-')),
      };
    } finally {
      await consul.stop();
    }
  };

  return withCells(options, args, log, (cells) =>
    cells.direct(
      2,
      async ({ urls, pid, gateways }) => {
        await forAll(instances, (one) => registerInConsul(urls[0]!, one));
        const tenure = { port: gateways[0]!.dnsPort!, pid };
        return { byDefault: await besideConsul(tenure, false), cached: await besideConsul(tenure, true) };
      },
      options.quick ? QUICK_LEASE_MS : undefined,
    ),
  );
}
