/** A client of the routes that follows the manual's five rules and nothing else. It has the shape of `Once.run()`. */
import { unmarshall } from '@aws-sdk/util-dynamodb';
import { every, sleep } from '../../../../lib/base/clock.js';
import { TenureError } from '../../../../lib/base/errors.js';
import type { OnceRunOptions } from '../../../../lib/recipes/index.js';
import type { OnceServers, Reply, Route } from './once-servers.js';
import { OPTIONS, type Process } from './simulation.js';

const RETRY_MS = 300;

export class OnceHttpCall {
  /** Every request that it has sent. */
  readonly sent: [Route, object][] = [];
  #attempt: string | undefined;
  /** Until when nobody takes over, in monotonic ms. */
  #heldUntil = 0;

  constructor(
    private readonly servers: OnceServers,
    private readonly process: Process,
    private readonly key: string,
  ) {}

  async run(work: (lease: object) => Promise<unknown>, options: OnceRunOptions): Promise<unknown> {
    const answer = await this.#start(options);
    const { state, grant } = answer;
    if (state !== 'started') return resultOf(answer);
    const { term, leaseMs, renewMs } = grant;
    const stopRenewing = every(this.process.machine.clock, renewMs, async () => {
      const sentAt = this.#now;
      const { holdMs = 0 } = await this.#post('heartbeat', { term, leaseMs });
      this.#heldUntil = Math.max(this.#heldUntil, sentAt + holdMs);
    });
    let hasStopped = false;
    let inTransaction = false;
    const isLost = () => (hasStopped = this.#now >= this.#heldUntil);
    const lease = {
      get signal() {
        return { aborted: isLost() };
      },
      complete(result: unknown) {
        inTransaction = true;
        const { Key, ExpressionAttributeValues: values, ...rest } = grant.completion.Update;
        const withResult = { ...unmarshall(values), ':result': JSON.stringify(result) };
        return { Update: { ...rest, Key: unmarshall(Key), ExpressionAttributeValues: withResult } };
      },
    };
    try {
      const value = await work(lease).catch(async (error) => {
        const { safeToRepeat } = options;
        await this.#insist('fail', { hadNoEffect: typeof safeToRepeat === 'function' && safeToRepeat(error) });
        throw error;
      });
      if (hasStopped) {
        await this.#insist('fail', { hadNoEffect: false });
        throw new TenureError('OutcomeUnknown', 'The work has stopped early.');
      }
      return resultOf(
        await this.#insist('finish', {
          term,
          ...(inTransaction ? { inTransaction } : { resultJson: JSON.stringify(value) }),
        }),
      );
    } finally {
      stopRenewing();
    }
  }

  async #start({ safeToRepeat, input, signal }: OnceRunOptions): Promise<Reply> {
    const fields = { safeToRepeat: safeToRepeat === true, inputJson: JSON.stringify(input), leaseMs: OPTIONS.leaseMs };
    let watched: { version: string; since: number } | undefined;
    while (!signal?.aborted) {
      const sentAt = this.#now;
      const seen = watched && { version: watched.version, unchangedMs: Math.floor(sentAt - watched.since) };
      const reply = await this.#post('start', { ...fields, seen });
      if (reply.state === 'ready') this.#attempt = reply.attempt;
      else if (reply.state === 'started') {
        this.#heldUntil = sentAt + reply.grant.holdMs;
        if (this.#now < this.#heldUntil && !signal?.aborted) return reply;
      } else if (reply.code === 'Held') {
        if (reply.version !== watched?.version) watched = { version: reply.version, since: this.#now };
        await sleep(this.process.machine.clock, reply.retryAfterMs);
      } else if (isTransient(reply)) await sleep(this.process.machine.clock, RETRY_MS);
      else return reply;
    }
    if (this.#attempt !== undefined) await this.#insist('fail', { hadNoEffect: true });
    throw signal.reason;
  }

  async #insist(route: Route, fields: object): Promise<Reply> {
    for (;;) {
      const reply = await this.#post(route, fields);
      if (!isTransient(reply)) return reply;
      await sleep(this.process.machine.clock, RETRY_MS);
    }
  }

  #post(route: Route, fields: object): Promise<Reply> {
    const body = { key: this.key, id: 'http', attempt: this.#attempt, ...fields };
    this.sent.push([route, body]);
    return this.servers.post(this.process, route, body);
  }

  get #now(): number {
    return this.process.machine.clock.now().mono;
  }
}

const isTransient = ({ status }: Reply): boolean => status > 500;

function resultOf({ state, resultJson, code, detail }: Reply): unknown {
  if (state === 'done') return JSON.parse(resultJson);
  throw new TenureError(code, detail);
}
