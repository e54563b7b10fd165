/** One run of an HTTP, TCP or gRPC check. Its output has no text that the target or a name server chose. */
import { STATUS_CODES } from 'node:http';
import { isIP } from 'node:net';
import type { Clock } from '../../../base/clock.js';
import { Limiter } from '../../../base/limiter.js';
import type { Check, Probe } from '../machine/types.js';
import { type CheckAddress, type CheckPolicy, isAllowed, notAllowed, parseTarget } from './guard.js';
import type { CheckNetwork } from './network.js';
import { type Hop, isRedirect, nextHop } from './redirect.js';

export type ProbeResult = Pick<Check, 'status' | 'output'>;

/** Further checks wait, which does not count towards their timeout. */
const MAX_CONNECTIONS = 1_000;
/** For one run, with its redirects, as in Go's client. */
const MAX_REQUESTS = 10;

const critical = (output: string): ProbeResult => ({ status: 'critical', output });

/** Only the code of an error is shown, because its message can quote a certificate or a response. */
const codeOf = (error: unknown): string => /^\w+$/.exec((error as { code?: string })?.code ?? '')?.[0] ?? 'failed';

export class ProbeRunner {
  /** libuv runs two lookups at a time, and cannot cancel one. The other is left to the table's client. */
  readonly #lookups = new Limiter(1);
  /** Checks whose last lookup failed queue for it one at a time, so that a hanging name server delays the others by one lookup at most. */
  readonly #retries = new Limiter(1);
  readonly #unresolved = new WeakSet<Probe>();
  readonly #connections = new Limiter(MAX_CONNECTIONS);

  constructor(
    private readonly clock: Clock,
    private readonly network: CheckNetwork,
    private readonly policy: CheckPolicy,
  ) {}

  /** Never rejects. After `stop` nothing more is sent, and the result has no meaning. */
  async run(kind: CheckAddress['kind'], probe: Probe, stop: AbortSignal): Promise<ProbeResult> {
    const target = parseTarget({ ...probe, kind });
    if (target === undefined) return critical('The target of the check is malformed.');
    const { host, port, url } = target;
    const { from, timeoutMs, method } = probe;
    const what = {
      http: `HTTP ${method || 'GET'} ${url.origin}${url.pathname}`,
      tcp: `TCP connect ${probe.target}`,
      grpc: `gRPC check ${probe.target}`,
    }[kind];
    const result = (status: Check['status'], detail: string) => ({ status, output: `${what}: ${detail}` });
    try {
      const found = isIP(host) ? [host] : await this.#resolve(host, probe, stop);
      const allowed = found.filter((one) => isAllowed(one, from, this.policy));
      const address = allowed.find((one) => one === from) ?? allowed[0];
      if (address === undefined) return result('critical', notAllowed(host, from));
      const { status, output } = await this.#limited(this.#connections, timeoutMs, stop, async (signal) => {
        if (kind === 'http') return this.#request(address, { port, call: { ...probe, url } }, probe, signal);
        if (kind === 'tcp') {
          await this.network.connect(address, port, undefined, signal);
          return { status: 'passing', output: 'Success' } as const;
        }
        const call = { ...probe, name: url.hostname, service: probe.target.replace(/^[^/]*\/?/, '') };
        const serving = await this.network.checkGrpc(address, port, call, signal);
        return serving === 'SERVING' ? ({ status: 'passing', output: 'success' } as const) : critical(serving);
      });
      return result(status, output);
    } catch (error) {
      return result('critical', codeOf(error));
    }
  }

  /** Every request of a run goes to the one address that the guard has allowed. */
  async #request(address: string, first: Hop, probe: Probe, signal: AbortSignal): Promise<ProbeResult> {
    let hop = first;
    for (let count = 1; count <= MAX_REQUESTS; count += 1) {
      const { port, call } = hop;
      const answer = await this.network.connect(address, port, call, signal);
      const code = answer?.statusCode ?? 0;
      const output = `${code} ${STATUS_CODES[code] ?? ''}`.trim();
      if (probe.disablesRedirects || !isRedirect(answer))
        return { status: code >= 200 && code < 300 ? 'passing' : code === 429 ? 'warning' : 'critical', output };
      const next = nextHop(call, answer!, address, probe.from);
      if (next === undefined) return critical(`${output}, to another host, which a check does not follow`);
      signal.throwIfAborted();
      hop = next;
    }
    return critical(`stopped after ${MAX_REQUESTS} redirects`);
  }

  async #resolve(host: string, probe: Probe, stop: AbortSignal): Promise<readonly string[]> {
    const lookUp = () => this.#limited(this.#lookups, probe.timeoutMs, stop, () => this.network.resolve(host));
    const isRetry = this.#unresolved.has(probe);
    this.#unresolved.add(probe);
    const found = await (isRetry ? this.#retries.run(lookUp) : lookUp());
    this.#unresolved.delete(probe);
    return found;
  }

  /** The wait for the limiter does not count as time of the step, so that slow targets delay other checks but never fail them. */
  #limited<T>(limiter: Limiter, ms: number, stop: AbortSignal, step: (signal: AbortSignal) => Promise<T>): Promise<T> {
    return new Promise((resolve, reject) => {
      const timedStep = async () => {
        stop.throwIfAborted();
        const ending = new AbortController();
        const end = () => {
          reject({ code: 'ETIMEDOUT' });
          ending.abort();
        };
        const cancelTimeout = this.clock.after(ms, end);
        stop.addEventListener('abort', end);
        await step(ending.signal).then(resolve, reject);
        stop.removeEventListener('abort', end);
        cancelTimeout();
      };
      limiter.run(timedStep).catch(reject);
    });
  }
}
