/** A table that fails a share of the requests of one gateway or of all, for any protocol. It checks C18 and C19. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { optional } from '../../../required-faults.js';
import { PARTIAL_FAULTS } from '../../partial-faults.js';
import { must, scenario } from '../../tasks/cluster/directed.js';
import type { GatewayProcess } from './gateway-process.js';
import { type FaultScript, type GatewaySimulation, LEASE_MS } from './gateway-simulation.js';

// biome-ignore lint/suspicious/noExplicitAny: the type parameters are invariant
export type Simulation = GatewaySimulation<any, any>;

/** A session, a lease, a TTL check or a registration, and its client. */
export interface Holder {
  readonly name: string;
  /** How long it lasts without a renewal, and how often its client renews it. */
  readonly lastsMs: number;
  readonly everyMs: number;
  /** Whether its client repeats a renewal that has failed. If not, it waits for the next one. */
  readonly retries: boolean;
  /** The most that disruptions add to its life, and the most that other rules do. */
  readonly extensionMs: number;
  readonly heldMs?: number;
  /** Whether every crash restarts it, because its client has only one try in that time. */
  readonly hasOneTry?: boolean;
  /** Whether it is a session whose gateway has left or was evicted. */
  isOrphaned?(): boolean;
  /** Asks a gateway how long it will last. The checker holds all gateways to the answer. */
  askAt?(gateway: GatewayProcess): void;
  /** Resolves with whether it was renewed. It may never resolve. */
  renew(): Promise<boolean>;
  exists(): boolean;
}

export interface Protocol<On extends Simulation> {
  simulation(seed: number): On;
  /**
   * Creates one holder of each kind.
   * @param gateway returns the gateway for their next request
   * @param n differs on each call
   */
  holders(on: On, gateway: () => On['gateways'][number], n: number): Promise<Holder[]>;
  /** Resolves with whether the gateway has answered a read that may be stale. */
  lookUp?(on: On, gateway: On['gateways'][number]): Promise<boolean>;
}

export const extensionOf = (lastsMs: number): number => Math.max(120_000, 2 * lastsMs);

const FAULTS = {
  ...PARTIAL_FAULTS,
  throttling: () => 'throttled',
} satisfies Record<string, (random: SeededRandom) => ReturnType<FaultScript>>;

interface Outage {
  readonly fault: keyof typeof FAULTS;
  readonly share: number;
  /** In place of chance: this many requests in a row fail, and then one succeeds. */
  readonly streak?: number;
  /** The gateways that it hits. */
  readonly hits: readonly number[];
  readonly ms: number;
  /** It comes and goes. Default: it has no breaks. */
  readonly flaps?: { readonly downMs: number; readonly upMs: number };
  /** Without forwarding, gateways exchange only datagrams. */
  readonly isForwarding: boolean;
  readonly hasGuard?: boolean;
  /** Whether a gateway may be so unlucky that it counts as crashed. Its clients try no other, so they may time out. */
  readonly mayCutOff?: boolean;
}

const KINDS = Object.keys(FAULTS) as Outage['fault'][];
const SHARES = [0.1, 0.5, 0.9];
const [STEP_MS, RETRY_MS, TIMEOUT_MS] = [250, 500, 5_000];
/** The limit of C18: a gateway counts as crashed if none of these requests is answered for this long. */
const LOG_REQUESTS = ['put', 'follow', 'read on'];
const CUT_OFF_MS = 4_500;
/** Its last notice, from which the others time its clients, may be this old by then. */
const NOTICE_MS = 500;

export function keepRenewing({ world }: Simulation, holder: Holder): void {
  const renew = () => {
    const sentAt = world.now;
    let isOver = false;
    const next = (isRenewed: boolean) => {
      if (isOver) return;
      isOver = true;
      world.after(!isRenewed && holder.retries ? RETRY_MS : Math.max(0, sentAt + holder.everyMs - world.now), renew);
    };
    void holder.renew().then(next);
    world.after(Math.min(TIMEOUT_MS, holder.lastsMs), () => next(false));
  };
  world.after(world.random.between(0, Math.min(holder.everyMs, 1_000)), renew);
}

export interface Figures {
  /** The share of the outage in which the gateways that it hit served. */
  readonly served: number;
  readonly lookups: number;
  readonly refused: number;
}

/** Each gateway has live holders. Those of one more set die when the outage begins. */
async function partialOutage<On extends Simulation>(
  protocol: Protocol<On>,
  seed: number,
  { fault, share, streak, hits, ms, flaps, isForwarding, hasGuard = false, mayCutOff = false }: Outage,
): Promise<On & { figures: Figures }> {
  const on = protocol.simulation(seed);
  const { world } = on;
  on.hasNotifications = true;
  on.hasGuard = hasGuard;
  if (isForwarding) on.connectPeers();
  let [from, to] = [Number.POSITIVE_INFINITY, Number.POSITIVE_INFINITY];
  const isDown = () =>
    world.now >= from && world.now < to && (!flaps || (world.now - from) % (flaps.downMs + flaps.upMs) < flaps.downMs);
  const gateways: GatewayProcess[] = [];
  const live: Holder[][] = [];
  const answeredAt = [0, 0];
  for (const n of [0, 1]) {
    let requests = 0;
    const isUnlucky = () =>
      streak === undefined ? world.random.withProbability(share) : ++requests % (streak + 1) !== 0;
    const fails = () => hits.includes(n) && isDown() && isUnlucky();
    const script: FaultScript = (what) => {
      if (fails()) return FAULTS[fault](world.random);
      if (LOG_REQUESTS.includes(what)) answeredAt[n] = world.now;
      return undefined;
    };
    const gateway = on.start(1, hits.includes(n) ? script : optional(script));
    gateways.push(gateway);
    await on.until('a gateway serves', () => gateway.cell?.isServing === true);
    await on.pass(STEP_MS);
    const holders = await protocol.holders(on, () => gateway, n);
    for (const holder of holders) keepRenewing(on, holder);
    live.push(holders);
  }
  await on.pass(world.random.between(1, 2) * LEASE_MS);
  const theirs = world.random.pick(gateways);
  const dead = await protocol.holders(on, () => theirs, 2);
  from = world.now;
  to = from + ms;

  const servedMs = [0, 0];
  const cutOffMs = [0, 0];
  const figures = { served: 0, lookups: 0, refused: 0 };
  const onLookup = (isAnswered: boolean) => {
    figures.lookups += 1;
    figures.refused += Number(!isAnswered);
  };
  // Recovery takes up to three leases, and delays add up to two.
  const boundOf = ({ lastsMs, heldMs = 0 }: Holder) => 1.02 * lastsMs + heldMs + 5 * LEASE_MS;
  const longestMs = Math.max(...live.flat().map(({ lastsMs }) => lastsMs));
  while (world.now < to + longestMs + LEASE_MS || dead.some((holder) => holder.exists())) {
    await on.pass(STEP_MS);
    for (const [n, gateway] of gateways.entries()) {
      if (gateway.cell!.isServing) servedMs[n]! += STEP_MS;
      const isCutOff = !gateway.cell!.disruptions.reachesTable && world.now - answeredAt[n]! >= CUT_OFF_MS;
      cutOffMs[n] = isCutOff ? cutOffMs[n]! + STEP_MS : 0;
      const hasRunOut = (holder: Holder) => !holder.exists() && cutOffMs[n]! >= holder.lastsMs - NOTICE_MS;
      if (mayCutOff) live[n] = live[n]!.filter((holder) => !hasRunOut(holder));
      if (world.now > to) continue;
      if (hits.includes(n) && gateway.cell!.isServing) figures.served += STEP_MS / ms / hits.length;
      if (!gateway.cell!.isServing) void protocol.lookUp?.(on, gateway).then(onLookup);
      else figures.lookups += 1;
    }
    const at = `${Math.round(world.now - from)} ms after the outage began`;
    for (const holder of live.flat()) must(`C18: ${holder.name} is renewed and lasts, ${at}`, holder.exists());
    for (const holder of dead.filter((one) => one.exists())) {
      must(
        `C19: ${holder.name} ends in the outage, ${at}`,
        Math.max(...servedMs) < boundOf(holder) + holder.extensionMs,
      );
      must(`C19: ${holder.name} ends after the outage, ${at}`, world.now < to + boundOf(holder));
    }
  }
  // A gateway that happens to get no answer for seconds cannot tell that from being cut off.
  if (share < 1)
    must(`stale reads are answered, but ${figures.refused} were not`, figures.refused <= 0.05 * figures.lookups);
  return Object.assign(on, { figures });
}

/** A random outage, which is too short to use up the extension of a live client. */
export function randomOutage<On extends Simulation>(protocol: Protocol<On>, seed: number): Promise<On> {
  const random = new SeededRandom(seed);
  return partialOutage(protocol, seed, {
    fault: random.pick(KINDS),
    share: random.pick(SHARES),
    hits: random.pick([[0], [1], [0, 1], [0, 1]]),
    ms: random.between(5_000, 90_000),
    isForwarding: random.withProbability(0.7),
    hasGuard: true,
    mayCutOff: true,
  });
}

/** @param name the protocol's, because titles are unique among all simulations */
export function partialOutageScenarios<On extends Simulation>(name: string, protocol: Protocol<On>) {
  const base = { hits: [0, 1], ms: 30_000, isForwarding: true };
  return [
    ...KINDS.map((fault) =>
      scenario(`${name}: 10, 50 and 90 % of ${fault}, for one gateway and for all`, async () => {
        for (const share of SHARES) {
          for (const hits of [[0], [0, 1]]) {
            const isForwarding = hits.length > 1 || share < 0.9;
            const { figures } = await partialOutage(protocol, 1, { ...base, fault, share, hits, isForwarding });
            if (share <= 0.5) must(`gateways keep their leases at ${share}: ${figures.served}`, figures.served > 0.95);
          }
        }
      }),
    ),
    scenario(`${name}: a gateway that cannot relay keeps its clients while 45 requests in a row hang`, async () => {
      const outage = {
        fault: 'slow answers',
        share: 1,
        streak: 45,
        hits: [1],
        ms: 20_000,
        isForwarding: false,
      } as const;
      await partialOutage(protocol, 1, outage);
    }),
    scenario(`${name}: dead clients go during a partial outage that goes on`, async () => {
      await partialOutage(protocol, 1, { ...base, fault: 'throttling', share: 0.9, ms: 400_000 });
    }),
    scenario(`${name}: dead clients go while a gateway keeps flapping`, async () => {
      const flaps = { downMs: 3_500, upMs: 7_300 };
      await partialOutage(protocol, 1, {
        fault: 'errors',
        share: 1,
        hits: [1],
        ms: 300_000,
        flaps,
        isForwarding: false,
      });
    }),
  ];
}
