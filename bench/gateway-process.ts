/** A gateway of the benchmarks, as a child process. */
import { SupervisedProcess } from '../lib/local/process/supervised-process.js';
import type { GatewayReady, GatewayTask } from './gateway-program.js';

export class Gateway {
  static readonly #all = new Set<Gateway>();
  private constructor(
    private readonly process: SupervisedProcess<GatewayReady, never>,
    readonly port: number,
    readonly eurekaPort: number | undefined,
    readonly dnsPort: number | undefined,
  ) {
    Gateway.#all.add(this);
  }

  static start(program: string, endpoint: string, task: GatewayTask): Promise<Gateway> {
    return new Promise((resolve, reject) => {
      const child: SupervisedProcess<GatewayReady, never> = new SupervisedProcess<GatewayReady, never>({
        ...{ program, endpoint, task },
        onReport: ({ port, eurekaPort, dnsPort }) => resolve(new Gateway(child, port, eurekaPort, dnsPort)),
        onExit: () => reject(new Error(`A gateway exited. ${child.lastOutput}`)),
      });
    });
  }

  static async endAll(): Promise<void> {
    await Promise.all([...Gateway.#all].map((one) => one.kill()));
  }

  get pid(): number {
    return this.process.pid;
  }

  end(): Promise<unknown> {
    Gateway.#all.delete(this);
    return this.process.end();
  }

  kill(): Promise<unknown> {
    Gateway.#all.delete(this);
    return this.process.end('SIGKILL');
  }
}
