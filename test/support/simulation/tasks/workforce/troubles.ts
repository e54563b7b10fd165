/** Outages, pauses and tasks that bring their workers down, in a pool whose crashed workers are replaced. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { optional, required } from '../../../required-faults.js';
import { DATAGRAM_RATES } from '../cluster/datagrams.js';
import { protectBySeed } from '../cluster/guardians.js';
import { must } from '../cluster/scenarios.js';
import { LEASE_MS } from '../cluster/table.js';
import { type TaskScript, type WorkerOptions, type WorkerProcess, WorkforceSimulation } from './simulation.js';

export type Tables = 'members' | 'work' | 'both';
export const TABLES: readonly Tables[] = ['members', 'work', 'both'];

export const BLOCKS: TaskScript = { blocksMs: 1.2 * LEASE_MS };
export const KILLS: TaskScript = { kills: true };

/** The plan and the workers' acknowledgements are in the members' table. */
const tableOf = (what: string): Tables =>
  what.includes('Command') && !/ (plan|worker|pool)$/.test(what) ? 'work' : 'members';

export class TroubledPool {
  readonly sim: WorkforceSimulation;
  /** The submitter, which no fault reaches. */
  readonly #producer: WorkerProcess;
  #fails: (what: string) => boolean = () => false;

  constructor(
    workers: number,
    private readonly options: WorkerOptions = { concurrency: 5 },
    seed = 1,
    /** Its guardians and outages are drawn at random, so an outage may meet no request. */
    private readonly isRandom = false,
  ) {
    this.sim = new WorkforceSimulation(seed, isRandom ? DATAGRAM_RATES : {});
    if (isRandom) protectBySeed(this.sim, seed);
    this.sim.lanes = 2;
    this.sim.maxDeaths = 2;
    this.sim.crashed = () => void this.hire();
    this.#producer = this.sim.addWorker('producer', { does: 'nothing' });
    for (let n = 0; n < workers; n += 1) this.hire();
  }

  get living(): WorkerProcess[] {
    return this.sim.workers.filter((node) => node !== this.#producer && node.machine.alive);
  }

  hire(): WorkerProcess {
    const script = optional((what: string) => (this.#fails(what) ? { answers: false } : undefined));
    return this.sim.addWorker(`w${this.sim.workers.length}`, { ...this.options, script });
  }

  submit(key: string, script: TaskScript): Promise<void> {
    return this.sim.answer(this.sim.submit(this.#producer, key, { isPlain: true, ...script }));
  }

  /** Submits a task, and waits until it runs. */
  async start(key: string, script: TaskScript): Promise<void> {
    await this.submit(key, script);
    await this.sim.until(`${key} runs`, () => this.sim.runs.has(key));
  }

  runnerOf(key: string): WorkerProcess | undefined {
    return this.living.find(({ membership }) => this.sim.task(key).worker?.startsWith(`${membership?.incarnation}.`));
  }

  /** Loses this share of the workers' requests for as long as `meanwhile` takes. */
  async outage(tables: Tables, meanwhile: () => Promise<unknown>, share = 1): Promise<void> {
    const { random } = this.sim.world;
    const fails = (what: string) => (tables === 'both' || tableOf(what) === tables) && random.withProbability(share);
    this.#fails = this.isRandom ? fails : required(fails);
    await meanwhile();
    this.#fails = () => false;
  }

  async cutOff({ link }: WorkerProcess, ms: number): Promise<void> {
    Object.assign(link, { sends: false, hears: false });
    await this.sim.pass(ms);
    Object.assign(link, { sends: true, hears: true });
  }

  /** Stops a process while it waits for events. */
  async pause(node: WorkerProcess, ms: number): Promise<void> {
    if (node.machine.frozen) return;
    node.machine.freeze(false);
    node.idleMs += ms;
    await this.sim.pass(ms);
    node.machine.thaw();
  }

  /** Closes a worker, ends its process and starts another. */
  async redeploy(node: WorkerProcess): Promise<void> {
    void node.pool.close({ graceMs: 500 }).then(() => node.cluster.close());
    await this.sim.pass(3_000);
    if (node.machine.alive) this.hire();
    this.sim.kill(node);
  }
}

/**
 * Random outages and neighbours. Every culprit must end as dead. Every healthy task must end as done, unless processes end
 * without a report: then the checker of S20 decides whether it may be dead.
 */
export async function troubles(seed: number): Promise<WorkforceSimulation> {
  const random = new SeededRandom(seed);
  const pool = new TroubledPool(random.pick([1, 1, 2, 3]), { concurrency: random.pick([1, 4, 8]) }, seed, true);
  const { sim } = pool;
  sim.maxDeaths = random.pick([2, 2, 3]);
  const expected = new Map<string, string>();
  const submit = (state: string | undefined, script: TaskScript) => {
    const key = `t${sim.submitted.size}`;
    if (state !== undefined) expected.set(key, state);
    return pool.submit(key, { ...script, ...(random.withProbability(0.2) && { group: 'g' }) });
  };
  const someMs = () => random.between(0.2, 3) * LEASE_MS;
  const trouble = () => ({ ...random.pick([BLOCKS, KILLS]), killsAfterMs: random.pick([0, 5_000]) });
  const outage = (meanwhile: () => Promise<unknown>) =>
    pool.outage(random.pick(TABLES), () => meanwhile().then(() => sim.pass(LEASE_MS / 2)), random.pick([1, 1, 0.5]));
  const deployInOutage = () => outage(() => pool.redeploy(random.pick(pool.living)).then(() => sim.pass(someMs())));
  const troubleOnce = () => submit(undefined, { ...trouble(), troubles: 1 });
  const troubleAlways = () => submit('dead', trouble());
  const incidents = [
    () => outage(() => sim.pass(someMs())),
    deployInOutage,
    () => pool.cutOff(random.pick(pool.living), someMs()),
    () => pool.pause(random.pick(pool.living), someMs()),
    troubleOnce,
    troubleAlways,
  ];
  // Few kinds in one run, so that each repeats.
  const kinds = [random.pick(incidents), random.pick(incidents)];
  const healthyEnd = kinds.some((kind) => [deployInOutage, troubleOnce, troubleAlways].includes(kind))
    ? undefined
    : 'done';
  for (let n = 0; n < 6; n += 1) {
    await submit(healthyEnd, { takesMs: random.pick([300, 2 * LEASE_MS, 7 * LEASE_MS]), isUnaware: n % 3 === 2 });
    await sim.pass(random.between(1, 3) * LEASE_MS);
    await random.pick(kinds)();
  }
  sim.handlerChecker.boundStarts();
  await sim.until('L7: all tasks have ended', () => sim.isDone(), 300 * LEASE_MS);
  for (const [key, state] of expected) must(`S20: ${key} is ${state}`, sim.task(key).state === state);
  return sim;
}
