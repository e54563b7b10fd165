/** The rehearsal of one protocol: its phases, and what counts as a problem. */
import { once } from 'node:events';
import { Latch } from '../../../lib/base/latch.js';
import { programBeside, startThread } from '../../../lib/base/thread.js';
import type { RuledRequest } from '../../support/dynamo-rules/proxy.js';
import { sleep, until } from '../../support/until.js';
import { Bystander } from './bystander.js';
import { clientsOf } from './clients/client.js';
import type { LoadSettings } from './clients/load-program.js';
import { type Listener, listen } from './fargate/balancer.js';
import { HUB, mountRoot, openNetwork } from './fargate/namespaces.js';
import type { Period } from './fargate/quota-program.js';
import { Service } from './fargate/service.js';
import type { Task } from './fargate/task.js';
import type { Plan } from './plan.js';
import { Report } from './report.js';
import { platformEnv, startTable } from './table.js';
import { addObserver, ThreadProof } from './thread-proof.js';

/** The full form's ring leaves time for snapshots of a full cell. The short form's needs a snapshot within seconds. */
const FULL = { ring: 4_096, ttlS: 10 };
const SHORT = { ring: 32, ttlS: 60 };
/** The time that a phase may take, on a table that is as fast as a partition. */
const PHASE_MS = 240_000;
/** After a problem, the logs that explain it may still be to come. */
const AFTERMATH_MS = 4_000;

/** The warnings that filling the cell, and loading it faster than the log can take, must cause. Any other message is an error. */
const WARNINGS = /The cell uses \d+% of its quota|Refused a (write|request).*(wait for the (log|table)|quota)/;
/** Only a provisioned table may cause this one too. */
const SLOWS_DOWN = /DynamoDB throttles the writes of .* which slows down/;

export class Rehearsal {
  readonly #report: Report;
  readonly #form: typeof FULL;
  readonly #taskFailed = new Latch();
  readonly #proof = new ThreadProof();
  #endpoint = '';

  constructor(private readonly plan: Plan) {
    this.#report = new Report(plan.deployment);
    this.#form = plan.isShort ? SHORT : FULL;
  }

  /** Returns the problems. Processes and sockets are left to end with the namespaces. */
  async run(): Promise<string[]> {
    const report = this.#report;
    const played = this.#play().catch((error) => report.problem(`${error}`));
    const stop = this.plan.keepsGoing ? this.#taskFailed : report.failed;
    await Promise.race([played, new Promise<void>((resolve) => stop.onceSet(resolve))]);
    if (report.problems.length > 0) await sleep(AFTERMATH_MS);
    report.close();
    return report.problems;
  }

  async #play(): Promise<void> {
    const { protocol, deployment, isShort, seed } = this.plan;
    const { ring, ttlS } = this.#form;
    const [service, clients] = await Promise.all([this.#deploy(), clientsOf(protocol)]);
    const listeners = (portOf: (port: number) => number): Promise<Listener[]> =>
      Promise.all(deployment.targetGroups.map(({ port }) => listen(portOf(port), port, () => service.targets)));
    // The bystander has listeners of its own, which tell where it is connected.
    const [shared, own] = await Promise.all([listeners((port) => port), listeners(() => 0)]);
    const through = (chosen: Listener[]) => ({ host: HUB, ports: chosen.map(({ port }) => port), ttlS });
    const bystander = new Bystander(this.#report);
    await this.#phase('start', async () => {
      await service.start();
      await bystander.start(clients, through(own));
    });
    if (isShort)
      return this.#phase('snapshot', () =>
        until('a snapshot that the worker thread has checked', () => this.#proof.holds),
      );

    const load = this.#startLoad({ protocol, connection: through(shared), seed });
    const replace = (task: Task) => {
      const hasBystander = () => own.some((listener) => listener.hasClientsAt(task.address));
      return service.replace(task, (stop) => (hasBystander() ? bystander.whileMoving(stop) : stop()));
    };
    if (this.plan.isLight) {
      await this.#phase('fill', () => load('fillLightly'));
      await this.#phase('steady', () => load('steady'));
      for (const [n, task] of [...service.tasks].entries()) await this.#phase(`replace ${n + 1}`, () => replace(task));
      return this.#phase('snapshot', async () => {
        do await load('steady');
        while (!this.#proof.holds);
      });
    }
    await this.#phase('fill', () => load('fill'));
    const filled = this.#report.totals.slots;
    for (const step of ['lists', ...Object.keys(clients.phases ?? {}), 'renewals', 'bulk', 'overwrite'])
      await this.#phase(step, () => load(step));
    await this.#phase('watches', () => load('watch'));
    for (const task of [...service.tasks]) {
      await this.#phase(`replace ${service.tasks.indexOf(task) + 1}`, async () => {
        await replace(task);
        await load('notify');
      });
    }
    // It ends when the large slots that filled the cell have been overwritten, and a gateway has held the full state twice.
    await this.#phase('lap', async () => {
      this.#proof.reset();
      do await Promise.all([this.#proof.request(this.#endpoint), load('trickle')]);
      while (this.#report.totals.slots <= ring + filled || !this.#proof.holds);
    });
  }

  async #deploy(): Promise<Service> {
    const { image, node, deployment } = this.plan;
    const own = deployment.env.NODE_OPTIONS ?? image.env.NODE_OPTIONS ?? '';
    const NODE_OPTIONS = `${own} ${addObserver(image.root)}`;
    await Promise.all([openNetwork(), mountRoot(image, node, deployment)]);
    this.#endpoint = await startTable(this.plan, this.#form.ring, (request) => {
      this.#onRequest(request);
      this.#proof.onRequest(request);
    });
    const isExpected = (message: string) =>
      WARNINGS.test(message) || (this.plan.writeUnits !== undefined && SLOWS_DOWN.test(message));
    return new Service({
      image,
      deployment: { ...deployment, env: { ...deployment.env, NODE_OPTIONS } },
      env: platformEnv(this.#endpoint),
      onOutput: (line) => this.#proof.onOutput(line),
      onLog: ({ title }, message) => isExpected(message) || this.#report.problem(`${title} logged: ${message}`),
      onFailure: ({ title }, why) => {
        this.#report.problem(`${title} ${why}`);
        this.#taskFailed.set();
      },
      onPeriod: (task, period) => this.#onPeriod(task, period),
    });
  }

  /** Returns a function that runs a step of the heavy clients. A step that fails is a problem, but the next can still run. */
  #startLoad(workerData: LoadSettings): (step: string) => Promise<void> {
    const thread = startThread(programBeside(import.meta.url, 'clients/load-program'), { workerData });
    thread.on('error', (error) => this.#report.problem(`the heavy clients crashed: ${error}`));
    return async (step) => {
      thread.postMessage(step);
      const [failure] = await once(thread, 'message');
      if (failure !== undefined) this.#report.problem(`a heavy client failed: ${failure}`);
    };
  }

  async #phase(title: string, work: () => Promise<unknown>): Promise<void> {
    const { keepsGoing, writeUnits = 1_000 } = this.plan;
    if (!keepsGoing && this.#report.problems.length > 0) return;
    this.#report.begin(title);
    const limitMs = PHASE_MS * Math.max(1, 1_000 / writeUnits);
    const isDone = await Promise.race([work().then(() => true), sleep(limitMs)]);
    if (!isDone) throw new Error(`the phase did not end within ${Math.round(limitMs / 1_000)} s`);
  }

  #onRequest({ op, accesses, outcome, writes, reads }: RuledRequest): void {
    const report = this.#report;
    const [pk = '', sk] = ['pk', 'sk'].map((name) => accesses[0]?.item[name]?.S);
    const isLog = pk.startsWith('log#');
    report.add(isLog ? 'log' : 'snapshots', sk === 'head' ? 0 : writes);
    report.add('reads', reads);
    if (outcome === 'throttled') report.add('throttled', 1);
    if (outcome === 'denied') report.problem(`the task's role does not allow ${op} of ${pk}`);
    if (isLog && outcome === 'done' && writes > 0) report.add('slots', 1);
  }

  #onPeriod({ title }: Task, { cpuMs, memoryMiB, queuedMs, lateMs }: Period): void {
    const { memoryMiB: taskMiB, containerMiB: limitMiB = taskMiB } = this.plan.deployment;
    const report = this.#report;
    report.add('cpuMs', cpuMs);
    report.add('queuedMs', queuedMs);
    report.add('periodsMs', 100);
    report.peak('memoryMiB', memoryMiB);
    report.peak('stallMs', lateMs);
    if (memoryMiB > limitMiB)
      report.problem(`${title} would be killed: it uses ${Math.ceil(memoryMiB)} of ${limitMiB} MiB`);
  }
}
