/** Sends each request to Consul and to a gateway, and compares the responses. */
import { Agent, request as httpRequest } from 'node:http';
import { text } from 'node:stream/consumers';
import { inspect, isDeepStrictEqual } from 'node:util';
import type { SeededRandom } from '../../../../../../lib/base/seeded-random.js';
import { until } from '../../../../../support/until.js';
import { type Json, KNOWN_DIFFERENCES, type Reply } from './differences.js';

export class Difference extends Error {}

/** The path is below `/v1/`. Sessions and indexes differ between the servers, so both may hold placeholders for them. */
export type Request = readonly [method: string, path: string, body?: unknown];

export const NO_SESSION = '00000000-1111-2222-3333-444444444444';
/** The placeholder for the `ModifyIndex` with which a key was last read. */
export const indexOf = (key: string): string => `~index-${Buffer.from(key).toString('hex')}~`;
/** The placeholder for the `ContentHash` with which a service was last read. */
export const hashOf = (id: string): string => `~hash-${Buffer.from(id).toString('hex')}~`;
/** The placeholder for a JSON number of any size. */
export const number = (digits: string): string => `#${digits}#`;

const SHOWN_REQUESTS = 10;
const show = (value: unknown) => inspect(value, { depth: null, compact: 5, breakLength: 400, maxStringLength: 200 });

/** One of the two systems, and what it has answered. */
class Side {
  /** The value of each placeholder. */
  readonly values = new Map<string, string>();
  readonly #sessions = new Map<string, string>();
  readonly #indexes = new Map<string, number>();
  /** The indexes in the current response, in which a record may occur more than once. */
  readonly #seen = new Map<string, number>();
  readonly #bodies = new Map<string, string>();
  readonly agent = new Agent({ keepAlive: true });

  constructor(private readonly port: () => number) {}

  send([method, path, body]: Request): Promise<{ status: number; headers: Json; text: string }> {
    const fill = (template: string) => template.replace(/~[\w-]+~/g, (name) => this.values.get(name) ?? '0');
    const json = () => fill(JSON.stringify(body)).replace(/"#(\d+)#"/g, '$1');
    return new Promise((resolve) => {
      const options = { host: '127.0.0.1', port: this.port(), method, path: `/v1/${fill(path)}`, agent: this.agent };
      httpRequest(options, async (response) =>
        resolve({ status: response.statusCode!, headers: response.headers, text: await text(response) }),
      )
        .on('error', (error) => resolve({ status: 0, headers: {}, text: error.message }))
        .end(typeof body === 'object' ? json() : body);
    });
  }

  /** Sends a request. In the reply, sessions have their placeholders, and each index is replaced by how it moved. */
  async call(request: Request, newSession: string): Promise<Reply> {
    const { status, headers, text } = await this.send(request);
    for (const [of, index] of this.#seen) this.#indexes.set(of, index);
    this.#seen.clear();
    if (request[1] === 'session/create' && status === 200) {
      this.values.set(newSession, JSON.parse(text).ID);
      this.#sessions.set(JSON.parse(text).ID, newSession);
    }
    const named = text.replace(/\w{8}(-\w{4}){3}-\w{12}/g, (id) => this.#sessions.get(id) ?? id);
    const isJson =
      headers['content-type']?.startsWith('application/json') && !/[?&]raw/.test(request[1]) && status !== 404;
    const body =
      isJson || /^[[{]/.test(text) ? JSON.parse(named.replace(/("Flags": ?)(\d+)/g, '$1"$2"')) : named.trim();
    const url = request[1].replaceAll('%2F', '/').replace(/[?&](consistent|dc=dc1|wait=\w+|index=[^&]+|token=)/g, '');
    const [content, before] = [JSON.stringify(body), this.#bodies.get(url)];
    const index = status <= 404 && status !== 400 ? headers['x-consul-index'] : undefined;
    if (!url.startsWith('agent/')) this.#replaceIndexes(body, url === 'txn');
    if (body?.ContentHash) {
      const movement = body.ContentHash === this.values.get(hashOf(body.ID)) ? 'same' : 'new';
      this.values.set(hashOf(body.ID), body.ContentHash);
      body.ContentHash = body.ContentHash === headers['x-consul-contenthash'] ? movement : 'not in the header';
    }
    const names = Object.keys(headers).filter((name) => status === 200 && name.startsWith('x-consul-'));
    const reply = { status, body, headers: names.sort() };
    if (index === undefined) return reply;
    this.#bodies.set(url, content);
    const isValid =
      Number(index) > 0 && headers['x-consul-knownleader'] === 'true' && 'x-consul-lastcontact' in headers;
    const wasEmpty = before === '""' || before === '[]';
    return {
      ...reply,
      index: isValid ? this.#movement(url, Number(index)) : 'invalid',
      history: { hasChanged: content !== before, wasEmpty },
      ...(body?.[0]?.Key &&
        !url.includes('recurse') && { isModifyIndex: index === this.values.get(indexOf(body[0].Key)) }),
    };
  }

  #movement(of: string, index: number): string {
    const before = this.#indexes.get(of);
    this.#seen.set(of, index);
    return before === undefined ? 'first' : ['lower', 'same', 'higher'][Math.sign(index - before) + 1]!;
  }

  #replaceIndexes(value: Json, isTxn: boolean, node = ''): void {
    if (typeof value !== 'object' || value === null) return;
    const nodeName = value.Node?.Node ?? value.Node ?? node;
    for (const part of Object.values(value)) this.#replaceIndexes(part, isTxn, nodeName);
    if (!value.CreateIndex) return;
    const { Key, CheckID, Behavior, Service, ServiceID, ID } = value;
    const what = Key ?? [nodeName, CheckID ? `check ${CheckID}` : (ServiceID ?? ((Behavior ?? Service) && ID))];
    if (Key && !isTxn) this.values.set(indexOf(Key), `${value.ModifyIndex}`);
    for (const field of ['CreateIndex', 'ModifyIndex'])
      value[field] = this.#movement(`${field} ${what} ${isTxn}`, value[field]);
  }
}

export class Pair {
  /** The responses that were compared, by route and status. */
  readonly outcomes = new Map<string, number>();
  compared = 0;
  /** The placeholder of the session that was created last. */
  lastSession = '';
  /** While it is set, all requests go to the first gateway, as those of a sidecar's clients do. */
  isSidecar = false;
  readonly #sides: readonly [real: Side, ours: Side];
  readonly #recent: Request[] = [];

  /** Each request goes to a random gateway. */
  constructor(
    readonly random: SeededRandom,
    realPort: number,
    gatewayPorts: readonly number[],
  ) {
    const gateways = random.fork();
    this.#sides = [
      new Side(() => realPort),
      new Side(() => (this.isSidecar ? gatewayPorts[0]! : gateways.pick(gatewayPorts))),
    ];
  }

  close(): void {
    for (const { agent } of this.#sides) agent.destroy();
  }

  /**
   * @returns Consul's response
   * @throws Difference
   */
  async call(...request: Request): Promise<Reply> {
    if (this.#recent.push(request) > SHOWN_REQUESTS) this.#recent.shift();
    const [method, path] = request;
    if (path === 'session/create') this.lastSession = `~session-${this.compared}~`;
    const [real, ours] = (await Promise.all(this.#sides.map((side) => side.call(request, this.lastSession)))) as [
      Reply,
      Reply,
    ];
    for (const { hide } of KNOWN_DIFFERENCES) hide?.(path, real, ours);
    if (ours.history?.hasChanged && ours.index === 'same')
      throw this.#difference('A change with the same index', real, ours);
    if (!isDeepStrictEqual({ ...real, history: 0 }, { ...ours, history: 0 }))
      throw this.#difference('The response', real, ours);
    const route = /^(kv|agent\/(health\/service\/\w+|service\/(\w*register|maintenance)|check\/\w+)|\w+(\/\w+)?)/.exec(
      path,
    )?.[0];
    const outcome = `${method} ${route}: ${real.status}${typeof real.body === 'boolean' ? ` ${real.body}` : ''}`;
    this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
    this.compared += 1;
    if (method === 'PUT' && path.startsWith('agent/') && real.status === 200) await this.#settle();
    return real;
  }

  async readConsul(path: string): Promise<Json> {
    return JSON.parse((await this.#sides[0].send(['GET', path])).text);
  }

  /** Waits until something that a server does in the background shows on both. */
  async untilBoth(request: Request, expected: RegExp): Promise<void> {
    const isMet = (side: Side) =>
      until(request[1], async () => expected.test((await side.send(request)).text), { limitMs: 60_000 }).catch(
        () => false,
      );
    const [real, ours] = await Promise.all(this.#sides.map(isMet));
    if (!real || !ours) throw this.#difference(`Whether ${request[1]} came to match ${expected}`, real, ours);
  }

  /** Consul's agent answers from its own state, and copies that to the catalog, possibly after it has answered. */
  async #settle(): Promise<void> {
    const summary = (...lists: Json[]) =>
      lists
        .flatMap((list) => Object.values<Json>(list))
        .filter(({ ID, CheckID }) => ID !== 'consul' && CheckID !== 'serfHealth')
        .map(({ ID, Port, Tags, Address, CheckID, Status }) => `${[ID, Port, Tags, Address, CheckID, Status]}`)
        .sort()
        .join('\n');
    const isCopied = async () => {
      const paths = ['agent/services', 'agent/checks', 'catalog/node/n1', 'health/node/n1'];
      const [services, checks, node, health] = await Promise.all(paths.map((path) => this.readConsul(path)));
      return summary(services, checks) === summary(node.Services, health);
    };
    await until("Consul's catalog to agree with its agent", isCopied);
  }

  #difference(what: string, real: unknown, ours: unknown): Difference {
    const requests = this.#recent.map(
      ([method, path, body]) => `  ${method} ${path} ${JSON.stringify(body)?.slice(0, 600) ?? ''}`,
    );
    return new Difference(
      `The last requests:\n${requests.join('\n')}\n${what} from Consul: ${show(real)}\nfrom a gateway: ${show(ours)}`,
    );
  }
}
