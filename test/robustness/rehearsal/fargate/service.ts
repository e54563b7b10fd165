/** The ECS service: its tasks, and which of them the load balancer sends clients to. */
import { sleep } from '../../../support/until.js';
import { Task, type TaskSettings } from './task.js';

/** A longer deregistration delay is cut to this. Connections outlast either, so the rest would add only idle time. */
const MAX_DRAIN_MS = 5_000;

export class Service {
  /** Every task that was started. */
  readonly tasks: Task[] = [];
  readonly #targets = new Set<Task>();
  #started = 0;

  constructor(private readonly settings: TaskSettings) {}

  get targets(): string[] {
    return [...this.#targets].map(({ address }) => address);
  }

  async start(): Promise<void> {
    await Promise.all(Array.from({ length: this.settings.deployment.count }, () => this.#add()));
  }

  /**
   * Replaces a task as a deployment does: it stops only when its successor is healthy and it has been drained.
   * @param around is given the function that stops the task, and calls it
   */
  async replace(task: Task, around: (stop: () => Promise<void>) => Promise<void>): Promise<void> {
    await this.#add();
    this.#targets.delete(task);
    await sleep(Math.min(MAX_DRAIN_MS, ...this.settings.deployment.targetGroups.map(({ drainMs }) => drainMs)));
    await around(() => task.stop());
  }

  async #add(): Promise<void> {
    const task = await Task.start(++this.#started, this.settings);
    this.tasks.push(task);
    await task.inService;
    this.#targets.add(task);
    await task.healthy;
  }
}
