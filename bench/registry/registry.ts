/** Compares gateways with a real Consul and a real Eureka on the same machine. Each measurement gets new servers. */
import { startEngine } from '../../lib/local/engine/engine.js';
import { startConsul } from '../../test/robustness/cells/registry/consul-server.js';
import { startEureka } from '../../test/robustness/cells/registry/eureka-server.js';
import { UnavailableError } from '../../test/support/python.js';
import { type Cell, Cells, type Server } from '../cells.js';
import type { Options } from '../options.js';
import { bundle, describeSetting, FASTEST_ENGINE, load, type Setting } from '../setup.js';
import { spread } from '../statistics.js';
import { eurekaPath, forAll, instancesOf, registerInConsul, registerInEureka } from './instances.js';
import { atRest, deaths } from './lifetimes.js';
import { healthPath, lookups, starts, untilAllListed, untilListed, wakeUps } from './reads.js';
import type { Lookups, Pair, RegistryLifetimes, RegistryReads } from './report.js';

type Log = (line: string) => void;

const FULL = { services: 100, warmUps: 3, rounds: 3, roundMs: 3_000, queries: 5_000, changes: 100 };
const QUICK: typeof FULL = { services: 10, warmUps: 1, rounds: 1, roundMs: 1_000, queries: 500, changes: 10 };
const PER_SERVICE = 10;
const STARTS = { count: 20, among: 3_000, services: 100, rounds: 5 };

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

/** Starts the engine for a part. Returns undefined if a real server cannot be installed. */
export async function withCells<T>(
  options: Options,
  args: readonly string[],
  log: Log,
  measure: (cells: Cells) => Promise<T>,
): Promise<(T & { setting: Setting }) | undefined> {
  const program = await bundle('registry/registry-gateway-program');
  await bundle('../lib/cells/registry/registry-snapshot-program'); // a gateway looks for it beside its own program
  const engine = await startEngine({ engine: options.engine, prefer: FASTEST_ENGINE, onProgress: log });
  const setting = await describeSetting(args, engine.line);
  try {
    return { setting, ...(await measure(new Cells(engine, program))) };
  } catch (error) {
    if (!(error instanceof UnavailableError)) throw error;
    return void log(`Consul and Eureka are left out: ${error.message}`);
  } finally {
    setting.load.after = load();
    await engine.stop();
  }
}

/** The median of several rounds, in which the servers take turns. */
async function compareStarts(sides: Pair<Server>): Promise<NonNullable<RegistryReads['starts']>> {
  const { count, among, services, rounds } = STARTS;
  const all = instancesOf(services, (among + rounds * count) / services);
  const running = all.slice(0, among);
  for (const { urls } of [sides.real, sides.tenure])
    await forAll(running, (one) => registerInEureka(urls[0]!, one, 3_600));
  for (const side of [sides.real, sides.tenure]) await untilAllListed(side, running);
  const found: Pair<number>[] = [];
  for (let from = among; from < all.length; from += count) {
    const starting = all.slice(from, from + count);
    found.push({ tenure: await starts(sides.tenure, starting), real: await starts(sides.real, starting) });
  }
  const median = (side: keyof Pair<number>) => spread(found.map((pair) => pair[side]))!.p50;
  return { count, among, cpuMs: { real: median('real'), tenure: median('tenure') } };
}

export function registryReads(options: Options, args: readonly string[], log: Log): Promise<RegistryReads | undefined> {
  const { services, warmUps, rounds, roundMs, queries, changes } = options.quick ? QUICK : FULL;
  const instances = instancesOf(services, PER_SERVICE);
  const oneOfEach = instances.slice(0, services);

  /** The servers take turns, so that a change in the machine's speed affects both. */
  const compareLookups = async (
    sides: Pair<Server>,
    paths: readonly string[],
    warmUp = warmUps,
  ): Promise<Pair<Lookups>> => {
    for (const { urls } of [sides.real, sides.tenure])
      for (const [n, path] of paths.entries()) await untilListed(urls[0] + path, oneOfEach[n]!, PER_SERVICE);
    const found: Pair<Lookups>[] = [];
    for (let round = -warmUp; round < rounds; round++) {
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
    log('Consul: lookups ...');
    for (const { urls } of [real, tenure]) await forAll(instances, (one) => registerInConsul(urls[0]!, one));
    const paths = oneOfEach.map(healthPath);
    const consul = await compareLookups({ real, tenure }, paths);
    const stalePaths = paths.map((path) => `${path}&stale`);
    const stale = await compareLookups({ real, tenure }, stalePaths);
    log('Consul: waiting queries ...');
    const waits = async (watched: typeof instances, times: number) => ({
      queries,
      woken: queries / watched.length,
      ms: {
        tenure: await wakeUps(tenure, watched, queries, times),
        real: await wakeUps(real, watched, queries, times),
      },
    });
    return {
      consul,
      stale,
      waits: [await waits(oneOfEach, changes), await waits(oneOfEach.slice(0, 1), changes / 10)],
    };
  };

  const besideEureka = async (real: Server, tenure: Server) => {
    log('Eureka: lookups ...');
    for (const { urls } of [real, tenure]) await forAll(instances, (one) => registerInEureka(urls[0]!, one, 3_600));
    // The JVM compiles for much longer.
    return compareLookups({ real, tenure }, oneOfEach.map(eurekaPath), 5 * warmUps);
  };

  return withCells(options, args, log, async (cells) => {
    const { consul, stale, waits } = await onReal(startConsul(), (real) =>
      cells.direct(2, (cell) => besideConsul(real, cell)),
    );
    const eureka = await onReal(startEureka(KEEP_ALIVE, FAST_JAVA), (real) =>
      cells.direct(2, (cell) => besideEureka(real, eurekaOf(cell))),
    );
    log('Eureka: starts ...');
    const starting = await onReal(startEureka(KEEP_ALIVE, FAST_JAVA), (real) =>
      cells.direct(2, (cell) => compareStarts({ real, tenure: eurekaOf(cell) })),
    );
    return { lookups: { consul, stale, eureka }, starts: starting, wakeUps: waits };
  });
}

export function registryLifetimes(
  options: Options,
  args: readonly string[],
  log: Log,
): Promise<RegistryLifetimes | undefined> {
  const [limitMs, restMs] = options.quick ? [100_000, 30_000] : [600_000, 120_000];
  return withCells(options, args, log, async (cells) => {
    log(`dead and idle instances (${Math.ceil(limitMs / 60_000) + 2} minutes) ...`);
    const dying = (dead: number) =>
      onReal(startEureka(), async ({ urls }) => {
        const [real, tenure] = await Promise.all([
          deaths(urls, 39, dead, limitMs),
          cells.direct(2, (cell) => deaths(eurekaOf(cell).urls, 39, dead, limitMs)),
        ]);
        return { real, tenure };
      });
    // Three deaths are too few for Eureka's self-preservation, and for the brake.
    const [few, many, resting] = await Promise.all([
      dying(3),
      dying(20),
      cells.counted(2, (cell, proxy) => atRest(eurekaOf(cell).urls, proxy, 1_000, restMs)),
    ]);
    return { limitMs, few, many, atRest: resting };
  });
}
