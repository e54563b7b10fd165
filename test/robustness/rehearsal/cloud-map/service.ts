/** An ECS service that clients find by a name: in Cloud Map, or for comparison that of a load balancer. */
import type { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { sleep } from '../../../support/until.js';
import { type Listener, listen, unhealthyAfterMs } from '../fargate/balancer.js';
import { HUB } from '../fargate/namespaces.js';
import { startResolver } from '../fargate/resolver.js';
import { Task, type TaskSettings } from '../fargate/task.js';

/** The longest that Route 53 usually takes to apply a change. */
const PROPAGATION_MS = 60_000;

export class NamedService {
  /** The healthy tasks that are not being stopped. */
  tasks: readonly Task[] = [];
  /** The addresses that new connections can get. */
  #published: readonly string[] = [];
  #listeners: readonly Listener[] = [];
  #started = 0;

  constructor(private readonly settings: TaskSettings) {}

  async start(name: string, random: SeededRandom): Promise<void> {
    const { count, targetGroups, dnsTtlS } = this.settings.deployment;
    this.tasks = await this.#launch(count);
    this.#published = this.#addresses();
    this.#listeners = await Promise.all(targetGroups.map(({ port }) => listen(port, port, () => this.#published)));
    await startResolver(name, dnsTtlS ?? 60, random, () => (targetGroups.length > 0 ? [HUB] : this.#published));
  }

  /**
   * A deployment at its fastest: all new tasks start together. Once they are healthy, ECS deregisters the old ones, and
   * without a load balancer sends SIGTERM at once.
   */
  async replaceAll(): Promise<void> {
    const old = this.tasks;
    this.tasks = await this.#launch(old.length);
    const published = this.#publish();
    if (this.settings.deployment.targetGroups.length > 0) await published;
    await Promise.all([published, ...old.map((task) => task.stop().then(() => task.unplug()))]);
  }

  /**
   * Resolves when the task has a successor, and no resolver has its address.
   * @param what the kernel closes the connections of a process that dies, while those of a host fall silent
   */
  async crash(task: Task, what: 'process' | 'host'): Promise<void> {
    this.tasks = this.tasks.filter((one) => one !== task);
    for (const listener of this.#listeners) listener.onSilent(task.address);
    if (what === 'process') await task.crash();
    await task.unplug();
    await task.crash();
    const withdrawn = this.#publish().then(() => this.#terminate(task));
    this.tasks = [...this.tasks, ...(await this.#launch(1))];
    await Promise.all([withdrawn, this.#publish()]);
  }

  /** An unhealthy task leaves the load balancer at once, and Cloud Map later. ECS stops it once its successor is healthy. */
  async replaceUnhealthy(task: Task): Promise<void> {
    this.tasks = this.tasks.filter((one) => one !== task);
    if (this.#listeners.length > 0) this.#published = this.#addresses();
    this.#terminate(task);
    const withdrawn = this.#publish();
    this.tasks = [...this.tasks, ...(await this.#launch(1))];
    await Promise.all([withdrawn, this.#publish(), task.stop().then(() => task.unplug())]);
  }

  #terminate({ address }: Task): void {
    for (const listener of this.#listeners) listener.onUnhealthy(address);
  }

  #addresses(): string[] {
    return this.tasks.map(({ address }) => address);
  }

  /** A load balancer takes as long as its health check needs to fail. */
  async #publish(): Promise<void> {
    const { targetGroups, dnsTtlS = 0 } = this.settings.deployment;
    const addresses = this.#addresses();
    await sleep(targetGroups[0] ? unhealthyAfterMs(targetGroups[0]) : PROPAGATION_MS);
    this.#published = addresses;
    await sleep(1_000 * dnsTtlS);
  }

  #launch(count: number): Promise<Task[]> {
    const launchOne = async () => {
      const task = await Task.start(++this.#started, this.settings);
      await task.healthy;
      return task;
    };
    return Promise.all(Array.from({ length: count }, launchOne));
  }
}
