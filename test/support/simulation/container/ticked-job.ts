/** A container job on virtual time. Each tick is a process of its own, with the shipping code and the model of ECS. */

import type { JobOptions, JobStatus, TenureError } from '../../../../lib/index.js';
import type { ContainerSettings } from '../../../../lib/names/job-container.js';
import type { Ecs, EcsReply } from '../../../../lib/serverless/jobs/container/ecs-client.js';
import { ecsContainers } from '../../../../lib/serverless/jobs/container/ecs-containers.js';
import { type TestCandidate, TestWorld } from '../../../../lib/testing/index.js';
import { EcsTasks } from '../../account/services/ecs-tasks.js';
import { NO_FAULT, required } from '../../required-faults.js';

export const MINUTE = 60_000;
/** The wall clock at the start of a test world. */
const ORIGIN = 1_700_000_000_000;
const START = Date.parse('2030-01-07T09:59:05Z');
/** As in the handler. */
const MAX_WAIT_MS = 45_000;
const SIGNATURE_MS = 15 * MINUTE;
const LATENCY_MS = 20;

/** Returns a reply in place of that of ECS, or nothing. A replaced request is carried out only if this calls `serve`. */
type Intercept = (operation: string, serve: () => EcsReply) => EcsReply | undefined;

export class TickedJob {
  readonly world = new TestWorld();
  readonly ecs = new EcsTasks(() => this.now);
  readonly operator = this.host().election;
  /** Why invocations have failed. */
  readonly failures: TenureError[] = [];
  settings: ContainerSettings = {
    endpoint: '',
    cluster: 'cluster/blue',
    name: 'export',
    timeoutMs: 60 * MINUTE,
    launch: { taskDefinition: 'export:1' },
  };
  /** Called after each reply of the table, and before and after ECS serves a request. */
  between: (host: TestCandidate) => void = () => {};
  #intercept: Intercept = NO_FAULT;

  constructor(public options: JobOptions) {}

  set intercept(rule: Intercept) {
    this.#intercept = required(rule);
  }

  get now(): number {
    return START + this.world.nowMs;
  }

  /** The firing and the try of each task so far, such as `10:00#1`. */
  get tries(): string[] {
    return this.ecs.tasks.map(
      ({ environment }) => `${environment.TENURE_FIRING!.slice(11, 16)}#${environment.TENURE_TRY}`,
    );
  }

  host(): TestCandidate {
    const host = this.world.candidate(`at-${this.world.nowMs}`, { leaseMs: 30_000 });
    host.stepClock(START - ORIGIN);
    host.election.on('error', () => {});
    return host;
  }

  /** Invokes the function once a minute. */
  async tick(minutes: number): Promise<void> {
    for (let minute = 0; minute < minutes; minute += 1) {
      this.invoke();
      await this.world.pass(MINUTE);
    }
  }

  invoke(): void {
    const host = this.host();
    const stop = new AbortController();
    void host.wait(MAX_WAIT_MS).then(() => stop.abort());
    host.election.on('request', () => this.between(host));
    const work = { is: 'container', containers: ecsContainers(this.#ecsOf(host), this.settings) } as const;
    const options = { ...this.options, signal: stop.signal };
    host.election.internals.jobs.runDue(work, options).catch((error) => this.failures.push(error));
  }

  async settle<T>(promise: Promise<T>): Promise<T> {
    let isSettled = false;
    const mark = () => {
      isSettled = true;
    };
    promise.then(mark, mark);
    await this.world.until(() => isSettled);
    return promise;
  }

  async status(): Promise<JobStatus> {
    return (await this.settle(this.operator.jobStatus()))!;
  }

  /** A killed or paused host does not get past its `wait`. */
  #ecsOf(host: TestCandidate): Ecs {
    return async (operation, input, signedAt) => {
      this.between(host);
      await host.wait(LATENCY_MS);
      if (this.now - signedAt > SIGNATURE_MS) return { status: 400, body: { __type: 'InvalidSignatureException' } };
      const serve = () => this.ecs.serve(operation, JSON.parse(JSON.stringify(input)));
      const reply = this.#intercept(operation, serve) ?? serve();
      this.between(host);
      await host.wait(LATENCY_MS);
      return reply;
    };
  }
}
