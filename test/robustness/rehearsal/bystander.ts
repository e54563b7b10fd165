/** A client that holds a lock, renews it and writes small values, and that must not suffer from anything that others do. */
import { sleep } from '../../support/until.js';
import type { Connection, Lock, ProtocolClients } from './clients/client.js';
import type { Report } from './report.js';

const [WRITE_MS, RENEW_MS] = [100, 1_000];
/** How long after its gateway has exited a client may still find out. */
const NOTICE_MS = 1_000;

export class Bystander {
  #isMoving = false;

  constructor(private readonly report: Report) {}

  async start(clients: ProtocolClients, connection: Connection): Promise<void> {
    const onDisconnect = (why: unknown) =>
      this.#isMoving || this.report.problem(`the bystander was disconnected: ${why}`);
    const client = await clients.connect({ ...connection, onDisconnect });
    await client.create('own/settings', 'none');
    await client.watch('own/settings', () => {});
    const lock: Lock = await client.lock('own/lock', connection.ttlS);
    const limitMs = 1_000 * connection.ttlS;
    void this.#repeat('write', WRITE_MS, limitMs, () => lock.write(`${Date.now()}`));
    void this.#repeat('renewal', RENEW_MS, limitMs, () => lock.renew());
  }

  /**
   * While its own gateway stops, it has to connect to another, and repeats a request that fails. That counts as latency, and
   * the lock must survive.
   */
  async whileMoving(stop: () => Promise<void>): Promise<void> {
    this.#isMoving = true;
    await stop();
    await sleep(NOTICE_MS);
    this.#isMoving = false;
  }

  async #repeat(what: string, everyMs: number, limitMs: number, request: () => Promise<unknown>): Promise<void> {
    const attempt = (): Promise<unknown> =>
      request().catch((error) =>
        this.#isMoving ? sleep(20).then(attempt) : this.report.problem(`the bystander's ${what} failed: ${error}`),
      );
    for (;;) {
      const [beganMs, due] = [performance.now(), sleep(everyMs)];
      const timer = setTimeout(
        () => this.report.problem(`the bystander's ${what} had no answer for ${limitMs} ms`),
        limitMs,
      );
      await attempt();
      clearTimeout(timer);
      this.report.latency(performance.now() - beganMs);
      await due;
    }
  }
}
