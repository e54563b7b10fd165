/** Generates multi-client programs from a seed. No request depends on a reply, so shrinking can remove any part. */
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import type { AclEntry, Request } from './requests.js';

/** The requests are pipelined, and the next step starts when all are answered. */
export type Step =
  | { readonly client: number; readonly requests: readonly Request[] }
  /** Drops the connection, and resumes the session with these watches. */
  | { readonly client: number; readonly reconnect: Request };

export interface Program {
  /** The program's root path. Runs share a server. */
  readonly root: string;
  readonly clients: number;
  readonly steps: readonly Step[];
}

const OPEN: AclEntry[] = [[31, 'world', 'anyone']];
/** ZooKeeper's digest of `ada:secret`. */
const ADA: AclEntry = [31, 'digest', 'ada:VTFFY3p38X0IKhZgzUit6nGpbgY='];
const ACLS: readonly AclEntry[][] = [
  [[1, 'world', 'anyone']],
  [ADA],
  [ADA, [1, 'world', 'anyone']],
  [[31, 'auth', '']],
  [[31, 'ip', '127.0.0.1']],
  [
    [31, 'ip', '127.0.0.0/8'],
    [1, 'world', 'anyone'],
  ],
  [
    [31, 'ip', '10.0.0.0/8'],
    [5, 'world', 'anyone'],
  ],
  [[27, 'world', 'anyone']],
  // None of these is valid.
  [],
  [[31, 'digest', 'nobody']],
  [[31, 'world', 'me']],
  [[31, 'ip', '1.2.3']],
  [[31, 'unheard-of', 'x']],
];
const NAMES = ['a', 'b', 'c'];
/** The empty path is left out, because a real server counts one more node below it than below the root. */
const ODD_PATHS = [
  'x',
  '/',
  '//',
  '/a/',
  '/a//b',
  '/a/./b',
  '/a/../b',
  '/a\u0001',
  '/zookeeper',
  '/zookeeper/quota',
  '/zookeeper/config',
];
const FAMILY = {
  persistent: 0,
  ephemeral: 1,
  sequential: 2,
  ephemeralSequential: 3,
  container: 4,
  ttl: 5,
  ttlSequential: 6,
};

class Drawing {
  readonly #random: SeededRandom;

  constructor(
    seed: number,
    readonly root: string,
    /** A real server checks quotas against the usage before the requests in flight, and before a whole `multi`. */
    private readonly hasQuotas: boolean,
  ) {
    this.#random = new SeededRandom(seed);
  }

  one<T>(from: readonly T[]): T {
    return this.#random.pick(from);
  }

  is(probability: number): boolean {
    return this.#random.withProbability(probability);
  }

  /** A random integer below `below`. */
  number(below: number): number {
    return Math.floor(this.#random.unit() * below);
  }

  /** Few, so that clients conflict. */
  path(): string {
    if (this.is(0.01)) return this.one(ODD_PATHS);
    const depth = this.one([0, 1, 1, 1, 1, 2, 2, 2, 3]);
    let path = this.root;
    for (let i = 0; i < depth; i++) path += `/${this.is(0.1) ? `s-000000000${this.number(6)}` : this.one(NAMES)}`;
    return path;
  }

  paths(): string[] {
    return Array.from({ length: this.number(4) }, () => this.path());
  }

  acl(): AclEntry[] {
    return this.is(0.92) ? OPEN : this.one(ACLS);
  }

  data(): string | null {
    return this.one([null, '', 'x', 'some', 'ü'.repeat(30)]);
  }

  version(): number {
    return this.is(0.8) ? -1 : this.number(4);
  }

  create(): Request {
    const kind = this.is(0.6) ? 'persistent' : this.one(Object.keys(FAMILY) as (keyof typeof FAMILY)[]);
    const path = kind.toLowerCase().includes('sequential') ? `${this.path()}/s-` : this.path();
    const all = { path, data: this.data(), acl: this.acl(), mode: FAMILY[kind] };
    if (kind.startsWith('ttl'))
      return { ask: 'createTtl', ...all, ttlMs: this.is(0.9) ? 10 ** 9 : this.one([0, -1, 2 ** 40]) };
    if (kind === 'container') return { ask: 'createContainer', ...all };
    return { ask: this.one(['create', 'create2']), ...all };
  }

  change(): Request {
    const [path, version] = [this.path(), this.version()];
    const draws: (() => Request)[] = [
      () => this.create(),
      () => this.create(),
      () => this.create(),
      () => ({ ask: 'delete', path, version }),
      () => ({ ask: 'setData', path, data: this.data(), version }),
    ];
    return this.one(draws)();
  }

  read(): Request {
    const path = this.path();
    const watch = this.is(0.4);
    return this.one<() => Request>([
      () => ({ ask: this.one(['exists', 'getData', 'getChildren', 'getChildren2']), path, watch }),
      () => ({ ask: this.one(['exists', 'getData', 'getChildren', 'getChildren2']), path, watch }),
      () => ({ ask: this.one(['getAcl', 'sync', 'getEphemerals', 'getAllChildrenNumber']), path }),
    ])();
  }

  rare(): Request {
    const path = this.path();
    return this.one<() => Request>([
      () => ({ ask: 'addWatch', path, kind: this.number(2) }),
      () => ({ ask: 'addWatch', path, kind: this.number(2) }),
      () => ({ ask: this.one(['removeWatches', 'checkWatches']), path, kind: 1 + this.number(3) }),
      () => ({ ask: 'multi', parts: Array.from({ length: this.number(5) }, () => this.part()) }),
      () => ({ ask: 'multi', parts: Array.from({ length: this.number(5) }, () => this.part()) }),
      () => ({ ask: 'multiRead', parts: Array.from({ length: this.number(4) }, () => this.readPart()) }),
      () => ({ ask: 'whoAmI' }),
      () => ({ ask: 'ping' }),
    ])();
  }

  part(): Request {
    return this.is(0.2) ? { ask: 'check', path: this.path(), version: this.version() } : this.change();
  }

  readPart(): Request {
    return { ask: this.one(['getData', 'getChildren']), path: this.path(), watch: false };
  }

  request(): Request {
    if (this.is(0.03)) return this.setAcl();
    const draw = this.number(10);
    if (draw < 5) return this.change();
    return draw < 8 || this.hasQuotas ? this.read() : this.rare();
  }

  /** It is answered ahead of earlier requests, so it must not be pipelined with others. */
  auth(): Request {
    return { ask: 'auth', scheme: 'digest', proof: this.one(['ada:secret', 'bob:x']) };
  }

  setAcl(): Request {
    return { ask: 'setAcl', path: this.path(), acl: this.is(0.5) ? OPEN : this.acl(), version: this.version() };
  }

  /** Sets a quota as ZooKeeper's tools do. */
  quota(): Request[] {
    const path = `${this.root}/${this.one(NAMES)}`;
    const create = (at: string, data: string | null): Request => ({
      ask: 'create',
      path: `/zookeeper/quota${at}`,
      data,
      acl: OPEN,
      mode: 0,
    });
    const limits = this.one([
      'count=3,bytes=-1=;byteHardLimit=-1;countHardLimit=3',
      'count=-1,bytes=40=;byteHardLimit=40;countHardLimit=-1',
      'count=1,bytes=1',
    ]);
    return [
      create(this.root, null),
      create(path, null),
      create(`${path}/zookeeper_limits`, limits),
      create(`${path}/zookeeper_stats`, 'count=0,bytes=0'),
      { ask: 'getData', path: `/zookeeper/quota${path}/zookeeper_stats`, watch: false },
    ];
  }

  step(clients: number): Step {
    const client = this.number(clients);
    if (this.is(0.005)) return { client, requests: [{ ask: 'closeSession' }] };
    if (this.hasQuotas && this.is(0.02)) return { client, requests: this.quota() };
    if (this.is(0.016)) return { client, requests: [this.auth()] };
    if (this.is(0.01)) {
      const [data, absent, children, persistent, recursive] = [
        this.paths(),
        this.paths(),
        this.paths(),
        this.paths(),
        this.paths(),
      ];
      return { client, reconnect: { ask: 'setWatches2', data, absent, children, persistent, recursive } };
    }
    return {
      client,
      requests: Array.from({ length: this.hasQuotas || this.is(0.5) ? 1 : 1 + this.number(8) }, () => this.request()),
    };
  }
}

/** @param operations the minimum number of requests */
export function drawProgram(seed: number, operations: number, root: string): Program {
  const drawing = new Drawing(seed, root, seed % 5 === 0);
  const clients = 4;
  const steps: Step[] = [{ client: 0, requests: [{ ask: 'create', path: root, data: null, acl: OPEN, mode: 0 }] }];
  for (let count = 0; count < operations;) {
    const step = drawing.step(clients);
    steps.push(step);
    count += 'requests' in step ? step.requests.length : 1;
  }
  return { root, clients, steps };
}
