/** A client that repeats nothing, and keeps the outcome of each request. */
import { once } from 'node:events';
import http, { type IncomingMessage } from 'node:http';
import https from 'node:https';
import { text } from 'node:stream/consumers';
import { hostMs } from '../../../../lib/local/process/host-clock.js';
import type { Tls } from './nginx.js';
import type { Interval, Order } from './server-program.js';

export interface Outcome extends Interval {
  readonly id: string;
  /** The error's code if the connection broke. */
  readonly status: number | string;
  /** The header `tenure-executed`. */
  readonly executed?: string | undefined;
  readonly body?: string;
}

export const PER_SECOND = 20;

export class Client {
  /** In the order of their answers. */
  readonly outcomes: Outcome[] = [];
  readonly #sent: Promise<Outcome>[] = [];
  #load: NodeJS.Timeout | undefined;

  constructor(
    private readonly port: number,
    private readonly tls: Tls | undefined,
  ) {}

  /** Each request has a connection of its own, because nginx closes idle ones when it reloads. */
  send({ method = 'POST', stallsInTerm }: { method?: string; stallsInTerm?: number } = {}): Promise<Outcome> {
    const id = `${this.#sent.length + 1}`;
    const from = hostMs();
    const sent = this.#exchange(method, { id, stallsInTerm }).then((answer) => {
      const outcome = { id, from, to: hostMs(), ...answer };
      this.outcomes.push(outcome);
      return outcome;
    });
    this.#sent.push(sent);
    return sent;
  }

  /** Sends at a fixed rate, without waiting for answers. @param hasRoom a request is left out while it returns false */
  startLoad(perSecond = PER_SECOND, hasRoom: () => boolean = () => true): void {
    this.#load = setInterval(() => {
      if (hasRoom()) void this.send();
    }, 1_000 / perSecond);
  }

  /** Resolves when every request has its outcome. */
  async stopLoad(): Promise<void> {
    clearInterval(this.#load);
    await Promise.all(this.#sent);
  }

  async #exchange(method: string, order: Order): Promise<Pick<Outcome, 'status' | 'executed' | 'body'>> {
    const { port, tls } = this;
    const options = { host: '127.0.0.1', port, method, headers: { 'content-type': 'application/json' }, agent: false };
    const request = tls ? https.request({ ...options, ca: tls.cert, servername: 'localhost' }) : http.request(options);
    request.on('error', () => {}).end(JSON.stringify(order));
    try {
      const [res] = (await once(request, 'response')) as [IncomingMessage];
      return { status: res.statusCode!, executed: res.headers['tenure-executed'] as string, body: await text(res) };
    } catch (error) {
      return { status: (error as NodeJS.ErrnoException).code ?? `${error}` };
    }
  }
}
