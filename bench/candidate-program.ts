/** One candidate of one system, as a process. It reports its events with the host's monotonic time. */
import { hostMs } from '../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../lib/local/process/supervisor-channel.js';
import { awslabsLoop } from './systems/awslabs-loop.js';
import { clientGoLoop } from './systems/client-go-loop.js';
import { deliveryhero } from './systems/deliveryhero.js';
import { dynamodbLockClient } from './systems/dynamodb-lock-client.js';
import type { Settings, System, SystemName } from './systems/system.js';
import { tenure } from './systems/tenure.js';

export interface Report {
  readonly is: 'elected' | 'stopping' | 'lost';
  /** `hostMs()`. */
  readonly at: number;
  readonly why?: string;
}

/** The only command that it accepts. */
export type Order = 'resign';

const ALL: Readonly<Record<SystemName, System>> = {
  tenure,
  deliveryhero,
  'dynamodb-lock-client': dynamodbLockClient,
  'awslabs-loop': awslabsLoop,
  'client-go-loop': clientGoLoop,
};

const settings = givenTask<Settings>();
const channel = new SupervisorChannel<Report, Order>();
const candidate = ALL[settings.system](settings, {
  elected: () => channel.report({ is: 'elected', at: hostMs() }),
  stopping: () => channel.report({ is: 'stopping', at: hostMs() }),
  lost: (why) => channel.report({ is: 'lost', at: hostMs(), why }),
});
channel.onCommand(() => void candidate.resign());
channel.onTerminate(async () => {
  await candidate.close();
  process.exit();
});
