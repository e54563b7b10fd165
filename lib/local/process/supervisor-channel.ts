/**
 * The child's side of `supervised-process.ts`: reads its task, sends reports and receives commands. The child exits as
 * soon as its parent is gone.
 */
import { once } from 'node:events';

/** The task that the parent passed as the only argument. */
export const givenTask = <Task>(): Task => JSON.parse(process.argv[2] as string) as Task;

export class SupervisorChannel<Report, Command> {
  constructor() {
    process.on('disconnect', () => process.exit());
  }

  /** Sends a report. Reports arrive in order. */
  report(report: Report): void {
    if (process.connected) process.send?.(report, () => {});
  }

  /** Waits for the next command. */
  async nextCommand<Expected extends Command>(): Promise<Expected> {
    const [command] = await once(process, 'message');
    return command as Expected;
  }

  onCommand(handle: (command: Command) => void): void {
    process.on('message', (command) => handle(command as Command));
  }

  /** Calls `end` on the first SIGTERM. */
  onTerminate(end: () => void): void {
    process.once('SIGTERM', end);
  }

  /** Disconnects from the parent, so that the process exits once its event loop is empty. */
  close(): void {
    process.removeAllListeners('disconnect');
    process.disconnect?.();
  }
}
