/** One process of the queue comparison: a submitter, which measures, or a worker. */
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import { bullmq } from './queues/bullmq.js';
import type { Queue, QueueName, QueuePlace } from './queues/queue.js';
import { sqs } from './queues/sqs.js';
import { tenure } from './queues/tenure.js';

export interface QueueTask extends QueuePlace {
  readonly system: QueueName;
  /** Either work, or submit this many tasks singly and this many in bulk. */
  readonly does: 'work' | { readonly one: number; readonly many: number };
}

export interface QueueRates {
  /** Tasks submitted per second. */
  readonly one: number;
  readonly many: number;
  /** Tasks per second, from the first submission to the last completion. */
  readonly done: number;
}

export type QueueSaid = 'working' | 'submitted' | QueueRates;

const MAKERS: Record<QueueName, (place: QueuePlace) => Queue> = { tenure, bullmq, sqs };
const { system, does, ...place } = givenTask<QueueTask>();
const channel = new SupervisorChannel<QueueSaid, 'go'>();
channel.onTerminate(() => process.exit());

/** The rate per second at which `act` handles `count` items. */
async function rate(tasks: number, act: () => Promise<void>): Promise<number> {
  const began = performance.now();
  await act();
  return (tasks * 1000) / (performance.now() - began);
}

if (does === 'work') {
  await MAKERS[system](place).work();
  channel.report('working');
} else {
  // The first queue has no worker. The second has one by the time the command arrives.
  const idle = MAKERS[system]({ ...place, name: `${place.name}-idle` });
  await idle.submit(); // warms up connections and lazy initialisation
  const one = await rate(does.one, async () => {
    for (let n = 0; n < does.one; n += 1) await idle.submit();
  });
  const many = await rate(does.many, () => idle.submitAll(does.many));
  const queue = MAKERS[system](place);
  await queue.submit();
  const isWorking = channel.nextCommand();
  channel.report('submitted');
  await isWorking;
  const done = await rate(does.many, async () => {
    await queue.submitAll(does.many);
    await queue.done();
  });
  channel.report({ one, many, done });
}
