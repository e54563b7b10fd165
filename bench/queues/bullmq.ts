/** The BullMQ package, on a Redis without persistence. */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { CONCURRENCY, type Payload, type Queue, type QueuePlace } from './queue.js';

interface Job {
  waitUntilFinished(events: object): Promise<unknown>;
}
interface Package {
  Queue: new (
    name: string,
    options: object,
  ) => {
    add(name: string, data: object): Promise<Job>;
    addBulk(jobs: readonly { name: string; data: object }[]): Promise<Job[]>;
  };
  Worker: new (
    name: string,
    work: (job: { data: Payload }) => Promise<void>,
    options: object,
  ) => { waitUntilReady(): Promise<unknown> };
  QueueEvents: new (name: string, options: object) => { waitUntilReady(): Promise<unknown> };
}

export function bullmq({ name, peers, redisPort }: QueuePlace): Queue {
  const theirs: Package = createRequire(join(peers, 'package.json'))('bullmq');
  const connection = { host: '127.0.0.1', port: redisPort, maxRetriesPerRequest: null };
  const queue = new theirs.Queue(name, { connection });
  const events = new theirs.QueueEvents(name, { connection });
  let jobs: Job[] = [];
  return {
    submit: async (payload = {}) => void (await queue.add('task', payload)),
    submitAll: async (tasks) => {
      await events.waitUntilReady();
      jobs = await queue.addBulk(Array.from({ length: tasks }, () => ({ name: 'task', data: {} })));
    },
    done: async () => void (await Promise.all(jobs.map((job) => job.waitUntilFinished(events)))),
    work: async ({ onStart } = {}) => {
      const worker = new theirs.Worker(name, async ({ data }) => void onStart?.(data), {
        connection,
        concurrency: CONCURRENCY,
      });
      await worker.waitUntilReady();
    },
  };
}
