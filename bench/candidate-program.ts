/** One candidate of one system, as a process. It reports its events with the host's monotonic time. */
import { hostMs } from '../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import type { Settings, System, SystemName } from './systems/system.js';

export interface Report {
  readonly is: 'ready' | 'elected' | 'renewed' | 'stopping' | 'lost';
  /** `hostMs()`. */
  readonly at: number;
  readonly why?: string;
}

/** The only command that it accepts. */
export type Order = 'resign';

/** Each process loads only its own system, so that it starts quickly. */
const LOAD: Readonly<Record<SystemName, () => Promise<System>>> = {
  tenure: async () => (await import('./systems/tenure.js')).tenure,
  'tenure-guardian': () => LOAD.tenure(),
  'tenure-container': () => LOAD.tenure(),
  etcd: async () => (await import('./systems/etcd.js')).etcd,
  zookeeper: async () => (await import('./systems/zookeeper.js')).zookeeper,
  deliveryhero: async () => (await import('./systems/deliveryhero.js')).deliveryhero,
  'dynamodb-lock-client': async () => (await import('./systems/dynamodb-lock-client.js')).dynamodbLockClient,
  'awslabs-loop': async () => (await import('./systems/awslabs-loop.js')).awslabsLoop,
  'client-go-loop': async () => (await import('./systems/client-go-loop.js')).clientGoLoop,
};

const settings = givenTask<Settings>();
const channel = new SupervisorChannel<Report, Order>();
const system = await LOAD[settings.system]();
const candidate = system(settings, {
  elected: () => channel.report({ is: 'elected', at: hostMs() }),
  renewed: () => channel.report({ is: 'renewed', at: hostMs() }),
  stopping: () => channel.report({ is: 'stopping', at: hostMs() }),
  lost: (why) => channel.report({ is: 'lost', at: hostMs(), why }),
});
channel.onCommand(() => void candidate.resign());
channel.onTerminate(async () => {
  await candidate.close();
  process.exit();
});
channel.report({ is: 'ready', at: hostMs() });
