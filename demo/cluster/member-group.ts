/**
 * The member processes of the cluster demo. They share one pool of tasks, and elect the leader that assigns its lanes.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { Election } from '../../lib/election/election.js';
import type { Timings } from '../../lib/lease/timing.js';
import { assignerElectionOf } from '../../lib/tasks/workforce/lanes/assigner-channel.js';
import { DemoProcesses, type ProcessGroupOptions } from '../process-group.js';
import type { MemberReport, MemberSettings } from './member-messages.js';
import { MemberProcess } from './member-process.js';

const ZONES = ['a', 'b', 'c'];

interface MemberGroupOptions extends ProcessGroupOptions {
  readonly endpoint: string;
  /** Used to observe the leader. */
  readonly client: DynamoDBClient;
  readonly timings: Timings;
  /** The settings common to all members. */
  readonly work: Omit<MemberSettings, 'id' | 'zone' | 'leaseMs' | 'renewMs'>;
}

export class MemberGroup extends DemoProcesses<MemberProcess, MemberReport, MemberGroupOptions> {
  /** How often each task was started. */
  readonly started = new Map<string, number>();
  /** The keys of the finished tasks. */
  readonly done = new Set<string>();
  readonly #observer: Election;
  #leadership: { leader: string | undefined; term: number } = { leader: undefined, term: 0 };

  constructor(options: MemberGroupOptions) {
    super(options);
    const { client, timings, work } = options;
    const name = assignerElectionOf(work.cluster, work.pool);
    this.#observer = new Election({ name, tableName: work.tableName, client, id: 'observer', ...timings });
    void this.#observe();
  }

  /** The leader according to the table. Undefined if there is none, or if it is dead or paused. */
  get leader(): MemberProcess | undefined {
    return this.all.findLast(({ id, isActive }) => id === this.#leadership.leader && isActive);
  }

  /** The current or most recent term. */
  get term(): number {
    return this.#leadership.term;
  }

  /** The members that have joined, and are neither dead nor paused. */
  get active(): MemberProcess[] {
    return this.all.filter(({ isActive }) => isActive);
  }

  /** The number of tasks in flight. */
  get running(): number {
    return this.active.reduce((sum, { running }) => sum + running.size, 0);
  }

  /** Records a task that the table shows as finished. */
  markDone(key: string): void {
    this.done.add(key);
    this.emit('change');
  }

  add(): MemberProcess {
    const { endpoint, timings, work } = this.options;
    const id = this.nextId();
    const { leaseMs, renewMs } = timings;
    const zone = ZONES[this.all.length % ZONES.length]!;
    const member: MemberProcess = new MemberProcess({ ...work, id, zone, leaseMs, renewMs }, endpoint, {
      onReport: (report) => this.#record(member, report),
      onExit: () => this.ended(member),
      onError: (error) => this.fail(`${id} could not be started: ${error.message}`),
    });
    this.joined(member);
    return member;
  }

  override async close(): Promise<void> {
    await Promise.all([super.close(), this.#observer.close()]);
  }

  async #observe(): Promise<void> {
    for await (const { holder, term } of this.#observer.observe()) {
      this.#leadership = { leader: holder, term };
      this.emit('change');
    }
  }

  #record(member: MemberProcess, report: MemberReport): void {
    if (report.is === 'started') this.started.set(report.key, (this.started.get(report.key) ?? 0) + 1);
    if (report.is === 'ended' && report.how === 'paid') this.done.add(report.key);
    if (report.is === 'lanes') this.#observer.wake(); // or a new leader would show only at the observer's next poll
    this.reported(member, report);
  }
}
