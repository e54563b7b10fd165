/**
 * The child's side of `supervised-process.ts`: reads its task, sends reports and receives commands. The child exits as
 * soon as its parent is gone.
 */
import { once } from 'node:events';

/** The task that the parent passed as the only argument. */
export const givenTask = <Task>(): Task => JSON.parse(process.argv[2] as string) as Task;

export class SupervisorChannel<Report, Order> {
  constructor() {
    process.on('disconnect', () => process.exit());
  }

  /** Sends a report. Reports arrive in order. */
  report(report: Report): void {
    if (process.connected) process.send?.(report, () => {});
  }

  /** Waits for the next command. */
  async nextOrder<Expected extends Order>(): Promise<Expected> {
    const [order] = await once(process, 'message');
    return order as Expected;
  }

  onOrder(obey: (order: Order) => void): void {
    process.on('message', (order) => obey(order as Order));
  }

  /** Calls `end` on the first SIGTERM. */
  onEnd(end: () => void): void {
    process.once('SIGTERM', end);
  }

  /** Disconnects from the parent, so that the process exits once its event loop is empty. */
  close(): void {
    process.removeAllListeners('disconnect');
    process.disconnect?.();
  }
}
