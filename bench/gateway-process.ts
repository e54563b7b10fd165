/** A gateway of the benchmarks, as a child process. */
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import type { GatewayReady, GatewayTask } from './gateway-program.js';

export class Gateway {
  private constructor(
    private readonly process: SupervisedProcess<GatewayReady, never>,
    readonly port: number,
    readonly eurekaPort: number | undefined,
  ) {}

  static start(program: string, endpoint: string, task: GatewayTask): Promise<Gateway> {
    return new Promise((resolve, reject) => {
      const child: SupervisedProcess<GatewayReady, never> = new SupervisedProcess<GatewayReady, never>({
        program,
        endpoint,
        task,
        onReport: ({ port, eurekaPort }) => resolve(new Gateway(child, port, eurekaPort)),
        onExit: () => reject(new Error(`A gateway exited. ${child.lastOutput}`)),
      });
    });
  }

  get pid(): number {
    return this.process.pid;
  }

  kill(): Promise<unknown> {
    return this.process.end('SIGKILL');
  }
}
