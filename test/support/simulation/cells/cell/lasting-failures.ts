/**
 * Gateways that keep crashing or being replaced, and gateways that have lost a permission, for any protocol. It checks C18, and
 * each bound of C19 that applies.
 */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { optional, required } from '../../../required-faults.js';
import { must, scenario } from '../../tasks/cluster/directed.js';
import type { GatewayProcess } from './gateway-process.js';
import { type FaultScript, LEASE_MS } from './gateway-simulation.js';
import { type Holder, keepRenewing, type Protocol, type Simulation } from './partial-outage.js';

const STEP_MS = 250;
/** The allowances in a cell's guarantees. */
const [DRIFT, HEALTHY_MS, RECOVERY_MS, UNRECORDED_MS, UNRECORDED_SHARE] = [1.02, 1_000, 15_000, 11_000, 0.25];
/** The others notice a crash this long after they have read that gateway's last write, and need time for their own. */
const [NOTICE_MS, WRITE_MS] = [2_000, 500];
const WRITES = ['put', 'save', 'present', 'trim', 'unblock', 'request repair'];

const afterOneFailure = ({ lastsMs }: Holder) => DRIFT * lastsMs + RECOVERY_MS;

type Access = 'reads' | 'writes';

const accessOf = (request: string): Access => (WRITES.includes(request) ? 'writes' : 'reads');

interface Replacements {
  readonly how: 'crash' | 'deploy';
  /** The first so many gateways are replaced in turn, about this often. */
  readonly hits: number;
  readonly everyMs: number;
  /** The time between a crash and the next start. */
  readonly downMs: number;
}

interface Denial {
  readonly denies: Access;
  /** The position of one gateway. */
  readonly hits: number | 'all';
}

interface DeadClient {
  readonly holder: Holder;
  /** The served time by which its holder must have ended. */
  endsBy: number;
  /** The time that a session has from when it is orphaned, if its bound starts again then. */
  orphanMs: number | undefined;
}

/** The gateways of a cell by their positions, and clients that live or have died. */
class Deployment<On extends Simulation> {
  readonly on: On;
  readonly gateways: GatewayProcess[] = [];
  readonly denied = new Map<number, FaultScript>();
  crashedAt = Number.NEGATIVE_INFINITY;
  crashedId = 0;
  isCrashLoop = false;
  /** When the others had read the crashed gateway's last write, if that was after the crash. */
  #readAt = Number.NEGATIVE_INFINITY;
  /** The time in which any gateway has served. */
  #servedMs = 0;
  #live: Holder[] = [];
  #dead: DeadClient[] = [];
  #holderSets = 0;

  constructor(
    private readonly protocol: Protocol<On>,
    seed: number,
    isForwarding: boolean,
  ) {
    this.on = Object.assign(protocol.simulation(seed), { hasNotifications: true, hasGuard: true });
    if (isForwarding) this.on.connectPeers();
  }

  get serving(): GatewayProcess[] {
    return this.gateways.filter(({ isOpen, cell }) => isOpen && cell!.isServing);
  }

  start(position: number): GatewayProcess {
    const script: FaultScript = optional((what) => this.denied.get(position)?.(what));
    return this.on.start(this.on.world.random.between(0.991, 1.009), script);
  }

  async open(count: number): Promise<void> {
    for (let position = 0; position < count; position += 1) {
      this.gateways.push(this.start(position));
      await this.on.until('a gateway serves', () => this.serving.length > position);
    }
    await this.pass(2 * LEASE_MS);
    for (let position = 0; position < count; position += 1) await this.#addLive(position);
  }

  crash(gateway: GatewayProcess): void {
    this.crashedId = gateway.cell?.gateway ?? 0;
    gateway.kill();
    this.crashedAt = this.on.world.now;
  }

  newHolders(gateway: () => GatewayProcess): Promise<Holder[]> {
    return this.protocol.holders(this.on, gateway, this.#holderSets++);
  }

  /** Creates holders whose clients die at once. */
  async addDead(boundOf: (holder: Holder) => number, at = this.on.world.random.pick(this.serving)): Promise<void> {
    for (const holder of await this.newHolders(() => at)) {
      const boundMs = boundOf(holder) + (holder.heldMs ?? 0) + STEP_MS;
      this.#dead.push({ holder, endsBy: this.#servedMs + boundMs, orphanMs: this.isCrashLoop ? boundMs : undefined });
    }
  }

  async pass(ms: number): Promise<void> {
    const { on } = this;
    for (const end = on.world.now + ms; on.world.now < end;) {
      await on.pass(STEP_MS);
      const { serving } = this;
      if (serving.length > 0) this.#servedMs += STEP_MS;
      const at = `at ${Math.round(on.world.now)} ms`;
      if (serving.some((gateway) => this.#lacksLastWrite(gateway))) this.#readAt = on.world.now + STEP_MS;
      const isUnnoticed = on.world.now - Math.max(this.crashedAt, this.#readAt) < NOTICE_MS + WRITE_MS;
      if (isUnnoticed) this.#live = this.#live.filter((one) => one.exists() || one.lastsMs - one.everyMs >= NOTICE_MS);
      for (const holder of this.#live) must(`C18: ${holder.name} is renewed and lasts, ${at}`, holder.exists());
      this.#dead = this.#dead.filter(({ holder }) => holder.exists());
      for (const dead of this.#dead) this.#restartIfOrphaned(dead);
      for (const { holder, endsBy } of this.#dead) {
        must(`C19: ${holder.name} has ended, ${at}`, this.#servedMs <= endsBy);
        if (serving.length > 0 && on.world.random.withProbability(0.2)) holder.askAt?.(on.world.random.pick(serving));
      }
    }
  }

  async untilDeadAreGone(): Promise<void> {
    while (this.#dead.length > 0) await this.pass(STEP_MS);
  }

  /**
   * A client prefers the gateway at its position. After a lost renewal, it sends the next one when any gateway serves, and to that
   * one. A client that has one try does not wait, and stays with a crashed gateway for a lease. None is sent to a denied gateway
   * that has stopped serving.
   */
  async #addLive(position: number): Promise<void> {
    let gateway = this.gateways[position]!;
    for (const holder of await this.newHolders(() => gateway)) {
      let wasRenewed = true;
      let used = gateway;
      const renew = async () => {
        const mustFindOne = !wasRenewed && !holder.hasOneTry;
        while (mustFindOne && this.serving.length === 0) await this.#sleep(STEP_MS);
        const own = this.gateways[position]!;
        const hasJustCrashed = this.on.world.now - this.crashedAt < LEASE_MS;
        const isOwn = this.serving.includes(own) || (holder.hasOneTry && hasJustCrashed);
        if (isOwn) used = own;
        else if (!wasRenewed || holder.hasOneTry || this.denied.size > 0) used = this.serving[0] ?? own;
        gateway = used;
        wasRenewed = false;
        wasRenewed = await holder.renew();
        return wasRenewed;
      };
      keepRenewing(this.on, { ...holder, renew });
      this.#live.push(holder);
    }
  }

  /** In a crash loop, a session's bound counts from when it is orphaned. That adds at most its bound after one failure. */
  #restartIfOrphaned(dead: DeadClient): void {
    if (dead.orphanMs === undefined || !dead.holder.isOrphaned?.()) return;
    dead.endsBy = Math.min(this.#servedMs + dead.orphanMs, dead.endsBy + afterOneFailure(dead.holder));
    dead.orphanMs = undefined;
  }

  #lacksLastWrite({ cell }: GatewayProcess): boolean {
    const logged = this.on.checker.replicated.gateways.get(this.crashedId);
    return logged !== undefined && cell!.replicated.slot < logged.slot;
  }

  #sleep(ms: number): Promise<void> {
    return new Promise((resolve) => this.on.world.after(ms, resolve));
  }
}

function keepReplacing(deployment: Deployment<Simulation>, { how, hits, everyMs, downMs }: Replacements): void {
  const { on, gateways } = deployment;
  const { world } = on;
  const replace = (position: number) => {
    const old = gateways[position]!;
    if (how === 'crash') {
      deployment.crash(old);
      world.after(downMs, () => gateways.splice(position, 1, deployment.start(position)));
    } else {
      const next = deployment.start(position);
      world.after(1_000, () => gateways.splice(position, 1, next));
      world.after(1_500, () => old.machine.run(() => old.close()));
    }
    world.after(downMs + everyMs * world.random.between(0.9, 1.1), () => replace((position + 1) % hits));
  };
  world.after(world.random.between(0, everyMs), () => replace(0));
}

async function replacements<On extends Simulation>(deployment: Deployment<On>, failure: Replacements): Promise<void> {
  const hitsAll = failure.hits === deployment.gateways.length;
  deployment.isCrashLoop = failure.how === 'crash';
  await deployment.addDead(({ lastsMs, extensionMs, hasOneTry, heldMs = 0 }) => {
    const ms = DRIFT * (lastsMs + (hasOneTry && failure.how === 'crash' ? extensionMs : lastsMs)) + RECOVERY_MS;
    return hitsAll ? ms + UNRECORDED_SHARE * (ms + heldMs) + UNRECORDED_MS : ms;
  });
  keepReplacing(deployment, failure);
  await deployment.untilDeadAreGone();
}

async function denial<On extends Simulation>(deployment: Deployment<On>, { denies, hits }: Denial): Promise<void> {
  const { on, gateways, denied } = deployment;
  const denial: FaultScript = required((what) => (accessOf(what) === denies ? 'denied' : undefined));
  const isOut = ({ isolation }: GatewayProcess) => isolation!.isAlone || isolation!.isDeniedAlone;
  if (hits === 'all') {
    for (const position of gateways.keys()) denied.set(position, denial);
    for (const end = on.world.now + 40_000; on.world.now < end; await deployment.pass(STEP_MS))
      if (denies === 'writes') must('no gateway is out of service while all are denied', !gateways.some(isOut));
    must('no gateway stays out of service while all are denied', !gateways.some(isOut));
  } else {
    const [gateway, other] = [gateways[hits]!, gateways[(hits + 1) % gateways.length]!];
    await deployment.addDead(afterOneFailure);
    denied.set(hits, denial);
    await deployment.pass(30_000);
    // One that only forwards its writes needs no permission for them.
    if (denies === 'reads' || !gateway.cell!.isServing) {
      must('the denied gateway is out of service', isOut(gateway));
      must(
        'it says why',
        on.warnings.some((text) => text.includes(`keeps denying this gateway's ${denies}`)),
      );
    }
    must('the others stay in service', !isOut(other));
    await deployment.addDead(afterOneFailure, other);
    await deployment.untilDeadAreGone();
  }
  denied.clear();
  await deployment.pass(RECOVERY_MS);
  must('all serve again', deployment.serving.length === gateways.length && !gateways.some(isOut));
}

/** Clients go on calling a crashed gateway, while the others find its replacement. C18 gives them one restart of their timers, and no more. */
async function loyalClients<On extends Simulation>(protocol: Protocol<On>): Promise<void> {
  const deployment = new Deployment(protocol, 1, true);
  await deployment.open(2);
  const { on } = deployment;
  const gateway = deployment.gateways[0]!;
  const loyal = await deployment.newHolders(() => gateway);
  for (const holder of loyal) keepRenewing(on, holder);
  await deployment.pass(LEASE_MS);
  deployment.crash(gateway);
  deployment.gateways[0] = deployment.start(0);
  while (loyal.some((holder) => holder.exists())) {
    await deployment.pass(STEP_MS);
    const ms = on.world.now - deployment.crashedAt;
    for (const holder of loyal) {
      const at = `${Math.round(ms)} ms after the crash`;
      if (ms < holder.lastsMs / DRIFT) must(`C18: ${holder.name} lasts, ${at}`, holder.exists());
      if (ms > afterOneFailure(holder) + (holder.heldMs ?? 0))
        must(`C19: ${holder.name} has ended, ${at}`, !holder.exists());
    }
  }
}

async function run<On extends Simulation>(
  protocol: Protocol<On>,
  seed: number,
  { gateways, isForwarding = true }: { gateways: number; isForwarding?: boolean },
  failure: Replacements | Denial | undefined,
): Promise<On> {
  const deployment = new Deployment(protocol, seed, isForwarding);
  await deployment.open(gateways);
  if (failure === undefined) {
    await deployment.addDead(({ lastsMs }) => DRIFT * lastsMs + HEALTHY_MS);
    await deployment.untilDeadAreGone();
    must('no expiry is reported as held back', deployment.on.warnings.length === 0);
  } else if ('how' in failure) await replacements(deployment, failure);
  else await denial(deployment, failure);
  return deployment.on;
}

export function randomFailure<On extends Simulation>(protocol: Protocol<On>, seed: number): Promise<On> {
  const random = new SeededRandom(seed);
  const gateways = random.pick([1, 2, 3]);
  const loop = { hits: random.pick([1, gateways, gateways]), everyMs: 5_000 * 8 ** random.unit() };
  const crashes = { ...loop, how: 'crash', downMs: random.between(0, 4_000) } as const;
  const hits = gateways === 1 ? 'all' : random.pick([0, 0, 1, 'all'] as const);
  const denied = { denies: random.pick(['writes', 'writes', 'reads'] as const), hits };
  const failure = random.pick([
    undefined,
    crashes,
    crashes,
    crashes,
    { ...loop, how: 'deploy', downMs: 0 },
    denied,
    denied,
  ] as const);
  return run(protocol, seed, { gateways, isForwarding: random.withProbability(0.7) }, failure);
}

/** @param name the protocol's, because titles are unique among all simulations */
export function lastingFailureScenarios<On extends Simulation>(name: string, protocol: Protocol<On>) {
  return [
    scenario(`${name}: dead clients go while three gateways crash in turn`, async () => {
      const on = await run(protocol, 1, { gateways: 3 }, { how: 'crash', hits: 3, everyMs: 20_000, downMs: 2_000 });
      const lines = on.warnings.filter((text) => /held back, because gateway \d+ was evicted/.test(text)).length;
      must(`few lines say that expiries are held back: ${lines}`, lines <= on.gateways.length * 2);
    }),
    scenario(`${name}: dead clients go although the only gateway crashes every 5 s`, async () => {
      await run(protocol, 1, { gateways: 1 }, { how: 'crash', hits: 1, everyMs: 5_000, downMs: 1_000 });
    }),
    scenario(`${name}: a client that keeps calling a dead gateway expires after one more timeout`, () =>
      loyalClients(protocol),
    ),
    scenario(`${name}: a gateway that may not write holds up no expiry, and is out of service`, async () => {
      await run(protocol, 1, { gateways: 2 }, { denies: 'writes', hits: 0 });
    }),
    scenario(`${name}: a denial for all gateways expires no client, and takes none out of service`, async () => {
      await run(protocol, 1, { gateways: 2 }, { denies: 'writes', hits: 'all' });
    }),
  ];
}
