/** A supervised program that reports its task and environment, and then echoes commands. */
import { givenTask, SupervisorChannel } from '../../../lib/local/process/supervisor-channel.js';

const channel = new SupervisorChannel<unknown, string>();
channel.report({ task: givenTask(), engine: process.env.AWS_ENDPOINT_URL_DYNAMODB, mark: process.env.MARK });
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
