/** One process of the comparison of queues: it submits, and measures that, or it works. */
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import { bullmq } from './queues/bullmq.js';
import type { Queue, QueueName, QueuePlace } from './queues/queue.js';
import { sqs } from './queues/sqs.js';
import { tenure } from './queues/tenure.js';

export interface QueueTask extends QueuePlace {
  readonly system: QueueName;
  /** It works; or it submits so many one at a time, and so many at once. */
  readonly does: 'work' | { readonly one: number; readonly many: number };
}

export interface QueueRates {
  /** Tasks submitted a second. */
  readonly one: number;
  readonly many: number;
  /** Tasks a second, from the first submission to the end of the last. */
  readonly done: number;
}

export type QueueSaid = 'working' | 'submitted' | QueueRates;

const MAKERS: Record<QueueName, (place: QueuePlace) => Queue> = { tenure, bullmq, sqs };
const { system, does, ...place } = givenTask<QueueTask>();
const channel = new SupervisorChannel<QueueSaid, 'go'>();
channel.onEnd(() => process.exit());

/** A second's worth of what `act` does so many of. */
async function rate(tasks: number, act: () => Promise<void>): Promise<number> {
  const began = performance.now();
  await act();
  return (tasks * 1000) / (performance.now() - began);
}

if (does === 'work') {
  await MAKERS[system](place).work();
  channel.report('working');
} else {
  // Nobody works on the first queue. The second has its worker when the order comes.
  const idle = MAKERS[system]({ ...place, name: `${place.name}-idle` });
  await idle.submit(); // connections, and what is made at the first use
  const one = await rate(does.one, async () => {
    for (let n = 0; n < does.one; n += 1) await idle.submit();
  });
  const many = await rate(does.many, () => idle.submitAll(does.many));
  const queue = MAKERS[system](place);
  await queue.submit();
  const isWorking = channel.nextOrder();
  channel.report('submitted');
  await isWorking;
  const done = await rate(does.many, async () => {
    await queue.submitAll(does.many);
    await queue.done();
  });
  channel.report({ one, many, done });
}
