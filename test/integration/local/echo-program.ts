/** A supervised program that reports its task and environment, and then echoes commands. */
import { givenTask, SupervisorChannel } from '../../../lib/local/process/supervisor-channel.js';

const channel = new SupervisorChannel<unknown, string>();
channel.onCommand((command) => {
  if (command === 'crash') {
    console.error('about to crash');
    process.exit(3);
  }
  if (command === 'finish') channel.close();
  else channel.report({ echo: command });
});
channel.onTerminate(() => {
  channel.report('ending');
  channel.close();
});
// Last, because a test may send SIGTERM as soon as it has this report.
channel.report({ task: givenTask(), engine: process.env.AWS_ENDPOINT_URL_DYNAMODB, mark: process.env.MARK });
