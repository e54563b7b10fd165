/** One candidate as a process. It reports its events with the host's monotonic time. */
import { hostMs } from '../../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../../lib/local/process/supervisor-channel.js';
import type { Contender, ContenderEvents, Task } from './contender.js';
import { etcd } from './etcd.js';
import { tenure } from './tenure.js';
import { zookeeper } from './zookeeper.js';

export interface Report {
  readonly is: keyof ContenderEvents | 'wrote';
  readonly id: string;
  /** For `wrote`, the latency. Otherwise `hostMs()`. */
  readonly ms: number;
}

export type Order = keyof Contender;

const task = givenTask<Task>();
const channel = new SupervisorChannel<Report, Order>();
/** Sent later, so that reporting does not delay what is measured. */
const report = (is: Report['is'], ms = hostMs()) => void setTimeout(() => channel.report({ is, id: task.id, ms }), 100);
const contender = await { tenure, etcd, zookeeper }[task.system](task, {
  ready: () => report('ready'),
  elected: () => report('elected'),
  lost: () => report('lost'),
});
channel.onCommand(async (order) => {
  const began = hostMs();
  await contender[order]!();
  if (order === 'write') report('wrote', hostMs() - began);
});
