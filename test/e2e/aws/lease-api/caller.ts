/** Calls a deployed lease API through its function URL, signed as any identity or unsigned. */
import { randomBytes } from 'node:crypto';
import { until } from '../../../support/until.js';
import type { Cloud } from '../cloud.js';
import { type Credentials, exchange, sign } from '../signed.js';

/** A response, parsed if it is JSON. */
export interface Answer {
  readonly status: number;
  readonly body: Readonly<Record<string, unknown>>;
}

/** Retries while the outcome is unknown, as the HTTP API requires of every client. */
function repeated(ask: () => Promise<Answer>): Promise<Answer> {
  return until('an answer other than RequestFailed', async () => {
    const answer = await ask();
    if (answer.body.code !== 'RequestFailed') return answer;
    console.log(`         asked again: ${answer.body.detail}`);
    return undefined;
  });
}

export class Caller {
  constructor(
    private readonly cloud: Cloud,
    private readonly url: string,
    private readonly credentials?: Credentials,
  ) {}

  get(path: string): Promise<Answer> {
    return repeated(() => this.#ask('GET', path, undefined));
  }

  /** @param body makes the body of each try */
  post(path: string, body: () => object): Promise<Answer> {
    return repeated(() => this.#ask('POST', path, body()));
  }

  /** Uses the URL's own host name, by which the emulator finds the function. */
  async #ask(method: string, path: string, body: object | undefined): Promise<Answer> {
    const { host } = new URL(this.url);
    const headers = { host, ...(body !== undefined && { 'content-type': 'application/json' }) };
    const asked = { method, path, headers, body: body === undefined ? '' : JSON.stringify(body) };
    const { account } = this.cloud;
    const sent = this.credentials === undefined ? asked : sign(asked, 'lambda', this.credentials, account.region);
    const { status, text } = await exchange(account, sent);
    try {
      return { status, body: JSON.parse(text) };
    } catch {
      return { status, body: { text } };
    }
  }
}

/** A minimal HTTP candidate that increments its counter with each write. */
export class Candidate {
  readonly attempt = randomBytes(12).toString('hex');
  term = 0;
  #beat = 0;

  /** @param lease the name of an election, or a key of a lock */
  constructor(
    private readonly caller: Caller,
    private readonly lease: string | { readonly lock: string; readonly key: string },
    readonly id: string,
  ) {}

  async acquire(wishes: object): Promise<Answer> {
    const { id, attempt } = this;
    const answer = await this.#post('acquire', () => ({ id, attempt, ...wishes }));
    if (answer.status === 200) {
      this.term = Number(answer.body.term);
      this.#beat = Number(answer.body.beat);
    }
    return answer;
  }

  heartbeat(): Promise<Answer> {
    return this.#write('heartbeat');
  }

  resign(): Promise<Answer> {
    return this.#write('resign');
  }

  /** Asks whether a write of its term is still allowed. */
  check(): Promise<Answer> {
    const { term, attempt } = this;
    return this.#post('fence/check', () => ({ term, attempt }));
  }

  #write(what: string): Promise<Answer> {
    const { id, term, attempt } = this;
    return this.#post(what, () => ({ id, term, attempt, beat: ++this.#beat }));
  }

  #post(route: string, body: () => object): Promise<Answer> {
    const { caller, lease } = this;
    if (typeof lease === 'string') return caller.post(`/elections/${lease}/${route}`, body);
    return caller.post(`/locks/${lease.lock}/${route}`, () => ({ ...body(), key: lease.key }));
  }
}
