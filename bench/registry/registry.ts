/** Compares gateways with a real Consul and a real Eureka on the same machine. Each measurement gets new servers. */
import { startEngine } from '../../lib/local/engine/engine.js';
import { startConsul } from '../../test/robustness/cells/registry/consul-server.js';
import { startEureka } from '../../test/robustness/cells/registry/eureka-server.js';
import { type Cell, Cells, type Server } from '../cells.js';
import type { Options } from '../options.js';
import { bundle, FASTEST_ENGINE } from '../setup.js';
import { spread } from '../statistics.js';
import { eurekaPath, forAll, instancesOf, registerInConsul, registerInEureka } from './instances.js';
import { healthPath, lookups, untilListed, wakeUps } from './reads.js';
import type { BesideRegistries, Lookups, Pair } from './report.js';

/** The JVM compiles for much longer than the other servers, so Eureka has `javaWarmUpMs` more. */
const FULL = { services: 100, rounds: 3, roundMs: 2_000, javaWarmUpMs: 30_000, queries: 5_000, changes: 40 };
const QUICK: typeof FULL = { services: 10, rounds: 1, roundMs: 500, javaWarmUpMs: 1_000, queries: 500, changes: 10 };
const PER_SERVICE = 10;

/** With the optimising compiler, which the tests switch off. */
const FAST_JAVA = ['-Xmx1g'];
/** Tomcat would close a connection after 100 requests. */
const KEEP_ALIVE = { 'server.tomcat.max-keep-alive-requests': -1 };

async function onReal<T>(
  starting: Promise<{ url: string; pid: number; stop(): Promise<void> }>,
  use: (server: Server) => Promise<T>,
): Promise<T> {
  const { url, pid, stop } = await starting;
  return use({ urls: [url], pid }).finally(stop);
}

const eurekaOf = ({ gateways, pid }: Cell): Server => ({
  urls: gateways.map(({ eurekaPort }) => `http://127.0.0.1:${eurekaPort}`),
  pid,
});

export async function registry({ quick, engine: asked }: Options): Promise<BesideRegistries> {
  const { services, rounds, roundMs, javaWarmUpMs, queries, changes } = quick ? QUICK : FULL;
  const instances = instancesOf(services, PER_SERVICE);
  const oneOfEach = instances.slice(0, services);

  /** The servers take turns, so that a change in the machine's speed affects both. As many rounds again warm them up. */
  const compareLookups = async (sides: Pair<Server>, paths: readonly string[], realWarmUpMs = 0) => {
    for (const { urls } of [sides.real, sides.tenure])
      for (const [n, path] of paths.entries()) await untilListed(urls[0] + path, oneOfEach[n]!, PER_SERVICE);
    await lookups(sides.real, paths, realWarmUpMs);
    const found: Pair<Lookups>[] = [];
    for (let round = -rounds; round < rounds; round++) {
      const tenure = await lookups(sides.tenure, paths, roundMs);
      const real = await lookups(sides.real, paths, roundMs);
      if (round >= 0) found.push({ real, tenure });
    }
    const median = (side: keyof Pair<Lookups>): Lookups => ({
      perSecond: spread(found.map((pair) => pair[side].perSecond))!.p50,
      cpuUs: spread(found.map((pair) => pair[side].cpuUs))!.p50,
    });
    return { real: median('real'), tenure: median('tenure') };
  };

  const besideConsul = async (real: Server, tenure: Server) => {
    for (const { urls } of [real, tenure]) await forAll(instances, (one) => registerInConsul(urls[0]!, one));
    const consul = await compareLookups({ real, tenure }, oneOfEach.map(healthPath));
    const ms = {
      tenure: await wakeUps(tenure, oneOfEach, queries, changes),
      real: await wakeUps(real, oneOfEach, queries, changes),
    };
    return { consul, wakeUps: { queries, woken: queries / services, ms } };
  };

  const besideEureka = async (real: Server, tenure: Server) => {
    for (const { urls } of [real, tenure]) await forAll(instances, (one) => registerInEureka(urls[0]!, one));
    return compareLookups({ real, tenure }, oneOfEach.map(eurekaPath), javaWarmUpMs);
  };

  const program = await bundle('registry/registry-gateway-program');
  await bundle('../lib/cells/registry/registry-snapshot-program'); // a gateway looks for it beside its own program
  const engine = await startEngine({ engine: asked, prefer: FASTEST_ENGINE, onProgress: console.log });
  const cells = new Cells(engine, program);
  try {
    const found = await onReal(startConsul(), (real) => cells.direct(2, (cell) => besideConsul(real, cell)));
    const eureka = await onReal(startEureka(KEEP_ALIVE, FAST_JAVA), (real) =>
      cells.direct(2, (cell) => besideEureka(real, eurekaOf(cell))),
    );
    return { ...found, eureka };
  } finally {
    await engine.stop();
  }
}
