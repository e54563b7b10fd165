/**
 * A test fixture with its own election on a shared table, fault proxies in front of the engine, and candidates whose
 * events are recorded. Everything it opens is closed when the test ends.
 *
 * This `test` uses real time and a real engine. A test that only waits for leases uses the one in `virtual-scene.ts`.
 */
import { randomBytes } from 'node:crypto';
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { test as base } from 'vitest';
import type { Item } from '../../lib/dynamo/item.js';
import type { GivenEffects } from '../../lib/election/context.js';
import {
  type CampaignOptions,
  Election,
  type ElectionEvents,
  type ElectionOptions,
  type EventName,
  type LeaderStatus,
  type Leadership,
  leaseClientConfig,
  type TenureError,
  type TenureErrorCode,
} from '../../lib/index.js';
import { type FaultProxy, startProxy } from './fault-proxy.js';
import { freshTable, type TestTable } from './table.js';
import { until } from './until.js';

/** {@link TIMINGS} multiplied by `times`, for steps that are slow on a busy machine. */
export const longer = (times: number) => ({
  leaseMs: 4_000 * times,
  renewMs: 1_000 * times,
  stepDownMs: 400 * times,
  requestTimeoutMs: 1_000 * times,
});

/**
 * Short enough for tests, and long enough for a noisy machine. A holder leads for {@link HOLD_MS} after a heartbeat,
 * and a standby waits for {@link WAIT_MS}.
 */
export const TIMINGS = longer(1);
export const HOLD_MS = TIMINGS.leaseMs * 0.99;
export const WAIT_MS = TIMINGS.leaseMs * 1.01;

const EVENTS: EventName[] = ['state', 'elected', 'lost', 'heartbeat', 'office', 'challenged', 'released', 'error'];

interface RecordedEvent<N extends EventName = EventName> {
  readonly name: N;
  readonly event: ElectionEvents[N];
  /** `performance.now()`. */
  readonly at: number;
}

/** Long timeouts, for operators, observers, and tests that wait for no heartbeat or expiry. */
export const LONG_TIMINGS = { leaseMs: 30_000, renewMs: 8_000, stepDownMs: 200, requestTimeoutMs: 8_000 };

/** An election and its recorded events. */
export interface Candidate {
  readonly election: Election;
  readonly log: RecordedEvent[];
  seen<N extends EventName>(name: N): ElectionEvents[N][];
  /** When each such event was emitted. */
  times(name: EventName): number[];
  /** Its requests, by operation and outcome. */
  readonly requests: ElectionEvents['request'][];
  /** The codes of its errors, except `RequestFailed`, which a noisy machine also causes. */
  errorCodes(): TenureErrorCode[];
  /** `leader()`, retried after timeouts. */
  office(): Promise<LeaderStatus>;
  /** Campaigns. The leadership is resigned at the end of the test. */
  lead(options?: CampaignOptions): Promise<Leadership>;
  /** Runs until stopped, with work that lasts for each whole term. `began` is called when a term starts. */
  run(began?: (terms: readonly number[]) => void): Run;
}

export interface Run {
  /** The terms that it has led. */
  readonly terms: readonly number[];
  stop(): Promise<void>;
}

export type CandidateOptions = Partial<ElectionOptions> & {
  /** Connect through this proxy. */
  via?: FaultProxy;
  effects?: GivenEffects;
};

export class Scene {
  readonly name = `office-${randomBytes(4).toString('hex')}`;
  readonly #undo: (() => unknown)[] = [];
  readonly #leaderships: Leadership[] = [];
  readonly #elections: Election[] = [];
  #ids = 0;

  constructor(
    readonly table: TestTable,
    private readonly openProxy = () => startProxy({ target: table.endpoint }),
  ) {}

  /** Registers a cleanup. Cleanups run in reverse order at the end of the test. */
  afterwards(undo: () => unknown): void {
    this.#undo.push(undo);
  }

  async proxy(): Promise<FaultProxy> {
    const proxy = await this.openProxy();
    this.afterwards(() => proxy.stop());
    return proxy;
  }

  /** A client with the lease's settings. */
  client(via?: FaultProxy, requestTimeoutMs = TIMINGS.requestTimeoutMs): DynamoDBClient {
    const client = this.table.clientAt(via?.endpoint ?? this.table.endpoint, leaseClientConfig(requestTimeoutMs));
    this.afterwards(() => client.destroy());
    return client;
  }

  /** A client for fenced writes to the application's items. */
  documents(via?: FaultProxy): DynamoDBDocumentClient {
    const client = this.table.clientAt(via?.endpoint ?? this.table.endpoint);
    this.afterwards(() => client.destroy());
    return DynamoDBDocumentClient.from(client);
  }

  /** Creates a candidate. Ids default to `a`, `b`, and so on. */
  candidate({ via, effects, ...options }: CandidateOptions = {}): Candidate {
    const timings = { ...TIMINGS, ...options };
    const id = String.fromCharCode(97 + this.#ids++);
    const client = options.client ?? this.client(via, timings.requestTimeoutMs);
    const election = new Election(
      { name: this.name, tableName: this.table.tableName, id, ...timings, client },
      effects,
    );
    this.#elections.push(election);
    const log: RecordedEvent[] = [];
    const requests: ElectionEvents['request'][] = [];
    for (const name of EVENTS) election.on(name, (event) => log.push({ name, event, at: performance.now() }));
    election.on('request', (request) => requests.push(request));
    const of = (name: EventName) => log.filter((recorded) => recorded.name === name);
    return {
      election,
      log,
      requests,
      seen: <N extends EventName>(name: N) => of(name).map(({ event }) => event as ElectionEvents[N]),
      times: (name) => of(name).map(({ at }) => at),
      errorCodes: () =>
        of('error')
          .map(({ event }) => (event as TenureError).code)
          .filter((code) => code !== 'RequestFailed'),
      office: () => until('the leader', () => election.leader()),
      lead: async (how) => {
        const leadership = await election.campaign(how);
        this.#leaderships.push(leadership);
        return leadership;
      },
      run: (began) => runOf(election, began),
    };
  }

  /** The stored record or fence. */
  item(sk?: 'leader' | 'fence', name = this.name): Promise<Item | undefined> {
    return this.table.item(name, sk);
  }

  /** Writes the record of a leader that has just crashed. */
  async dead(attributes: Item = {}): Promise<void> {
    const now = { N: `${Date.now()}` };
    await this.table.put(this.name, {
      format: { N: '1' },
      term: { N: '1' },
      beat: { N: '5' },
      holder: { S: 'ghost' },
      attempt: { S: 'ghost-attempt' },
      leaseMs: { N: `${TIMINGS.leaseMs}` },
      renewMs: { N: `${TIMINGS.renewMs}` },
      priority: { N: '0' },
      acquiredAt: now,
      renewedAt: now,
      ...attributes,
    });
  }

  async end(): Promise<void> {
    // Resign manual campaigns first, since nothing else ends them. Stop the proxies after the elections that use them.
    await Promise.all(this.#leaderships.map((leadership) => leadership.resign()));
    await Promise.all(this.#elections.map((election) => election.close()));
    for (const undo of this.#undo.splice(0).reverse()) await undo();
  }
}

/** Tables with and without a stream, shared by all test files of a process. */
const tables = new Map<boolean, Promise<TestTable>>();

/** Creates a table and sends each kind of request, because a freshly started engine is slow. */
async function warmTable(stream: boolean): Promise<TestTable> {
  const fresh = await freshTable(undefined, { stream });
  const { tableName, client } = fresh;
  const timeouts = { ...TIMINGS, leaseMs: 60_000, renewMs: 15_000, requestTimeoutMs: 15_000 };
  for (let n = 0; n < 5; n += 1) {
    await using election = new Election({ name: 'warm-up', tableName, client, id: `${n}`, ...timeouts });
    const leadership = await election.campaign();
    await leadership.proclaim(n);
    await leadership.resign();
  }
  return fresh;
}

/** `test` with a `scene` fixture. Set `stream: true` to read the change stream. */
export const test = base.extend<{ stream: boolean; scene: Scene }>({
  stream: false,
  scene: async ({ stream }, use) => {
    const table = tables.get(stream) ?? warmTable(stream);
    tables.set(stream, table);
    const scene = new Scene(await table);
    await use(scene);
    await scene.end();
  },
});

function runOf(election: Election, began: (terms: readonly number[]) => void = () => {}): Run {
  const terms: number[] = [];
  const end = new AbortController();
  const work = async (leadership: Leadership) => {
    terms.push(leadership.term);
    began(terms);
    await untilAborted(leadership);
  };
  const running = election.run(work, { signal: end.signal });
  return {
    terms,
    stop: async () => {
      end.abort();
      await running;
    },
  };
}

/** A promise that stays pending until `open` is called. */
export function latch(): { readonly release: Promise<void>; open(): void } {
  let open = () => {};
  const release = new Promise<void>((resolve) => {
    open = resolve;
  });
  return { release, open: () => open() };
}

/** Work that runs until its signal is aborted. */
export function untilAborted({ signal }: { signal: AbortSignal }): Promise<void> {
  return new Promise((resolve) => {
    if (signal.aborted) resolve();
    else signal.addEventListener('abort', () => resolve(), { once: true });
  });
}
