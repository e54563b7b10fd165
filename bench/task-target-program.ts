/** One process of `task-targets.ts`: a submitter or a worker, which carries out one action at a time. */
import { setTimeout as sleep } from 'node:timers/promises';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { hostMs } from '../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import { bullmq } from './queues/bullmq.js';
import type { QueuePlace } from './queues/queue.js';
import { tenure } from './queues/tenure.js';
import { between } from './statistics.js';

export interface TargetTask extends QueuePlace {
  readonly system: 'tenure' | 'bullmq';
}

export interface Usage {
  readonly cpuMsPerTask: number;
  /** The heap after a garbage collection, while tasks are still waiting. */
  readonly heapMb: number;
}

export type Actions = typeof actions;
export interface Call {
  readonly name: keyof Actions;
  readonly args: readonly unknown[];
}

const { system, ...place } = givenTask<TargetTask>();
const queue = { tenure, bullmq }[system](place);
const waitsMs: number[] = [];

const actions = {
  work: ({ wake }: { wake: boolean }) =>
    queue.work({ wake, onStart: ({ sentAt }) => sentAt !== undefined && waitsMs.push(hostMs() - sentAt) }),

  /** The time that each task of a trickle waited before it started here. */
  waits: async () => waitsMs,

  async trickle(tasks: number, pauseMs: number): Promise<void> {
    await queue.submit(); // opens the connections
    for (let n = 0; n < tasks; n += 1) {
      await sleep(between(0.5 * pauseMs, 1.5 * pauseMs));
      await queue.submit({ sentAt: hostMs() });
    }
  },

  fill: (tasks: number) => queue.submitAll(tasks),

  /** Tasks per second, from the first submission to the last result. */
  async complete(tasks: number): Promise<number> {
    const began = performance.now();
    await queue.submitAll(tasks);
    await queue.done();
    return (tasks * 1000) / (performance.now() - began);
  },

  /** Starts working, and measures `tasks` tasks after the first `skipped`. */
  usage(skipped: number, tasks: number): Promise<Usage> {
    setFlagsFromString('--expose-gc');
    const collectGarbage = runInNewContext('gc') as () => void;
    let started = 0;
    let before = process.cpuUsage();
    return new Promise((resolve, reject) => {
      const onStart = () => {
        started += 1;
        if (started === skipped) before = process.cpuUsage();
        if (started !== skipped + tasks) return;
        const { user, system } = process.cpuUsage(before);
        collectGarbage();
        resolve({ cpuMsPerTask: (user + system) / 1000 / tasks, heapMb: process.memoryUsage().heapUsed / 2 ** 20 });
      };
      queue.work({ onStart }).catch(reject);
    });
  },
};

const channel = new SupervisorChannel<{ result?: unknown }, Call>();
channel.onTerminate(() => process.exit());
channel.onCommand(async ({ name, args }) =>
  channel.report({ result: await Reflect.apply(actions[name], actions, args) }),
);
channel.report({});
