/**
 * The clients, each with a driver for every feature that it has. A driver prints what its work does.
 *
 * A lock driver takes the lock `NAME` with the key `KEY`, or without one if `NO_KEY` is set. Its work prints `ID starts`,
 * and `ID is told to stop` if it is. The work succeeds when its input ends, and not before. The driver exits with 75 if
 * its call reports a lost lease.
 *
 * A pool driver uses the pool `NAME/sums`. With `submit PAYLOAD...`, it submits the payloads under one key, and then as
 * lists under another, and prints `new`, `repeat` or `conflict` for each. With `work`, its handler prints `PAYLOAD starts`
 * and `PAYLOAD ends`, and returns the payload. But `slow` lasts until the input ends, and the results of `large` and
 * `not-json` cannot be stored.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { engineEnv } from '../../../../lib/local/engine/engine.js';
import { built } from '../../../support/built.js';
import type { FaultProxy } from '../../../support/fault-proxy.js';
import { goIn } from '../../../support/go.js';
import type { Scene } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { file, folder, PYTHONPATH, run } from '../../http/client-processes.js';
import { agentHost } from '../../http/hosts.js';

const HERE = 'test/integration/languages/drivers';
const GO_DRIVER = join(packageRoot(), '.engines/go-example/lock-driver');
const source = (name: string): string => join(packageRoot(), HERE, name);

export const LOCK_DRIVERS = {
  Node: [process.execPath, built(`${HERE}/lock-program.ts`)],
  Python: ['python3', source('lock.py')],
  Go: [GO_DRIVER],
  'lease.sh': ['sh', source('lock.sh'), file('lease.sh')],
};

export const POOL_DRIVERS = {
  Node: [process.execPath, built(`${HERE}/pool-program.ts`)],
  Python: ['python3', source('pool.py')],
};

export const buildGoDriver = (): Promise<string> =>
  goIn(join(packageRoot(), 'examples/go-lock'))('build', '-buildvcs=false', '-o', GO_DRIVER, source('lock.go'));

type Driver = ReturnType<typeof run>;

/** Runs drivers that append their output to one file, which therefore shows the order of their work. */
export class Drivers {
  readonly #log: string;
  readonly #started: Driver[] = [];

  constructor(
    private readonly scene: Scene,
    private readonly command: readonly string[],
  ) {
    this.#log = join(folder(scene), 'work');
    writeFileSync(this.#log, '');
  }

  /** Starts a driver with an agent of its own. @param via the proxy through which it or its agent reaches the table */
  async start(env: Record<string, string>, via?: FaultProxy): Promise<Driver> {
    const { scene } = this;
    const agent = await agentHost(scene, {
      client: scene.client(via, 10_000),
      locks: [scene.name],
      elections: [scene.name],
      clusters: [scene.name],
    });
    const driver = run(scene, 'sh', ['-c', 'exec "$@" >>"$0"', this.#log, ...this.command], {
      ...engineEnv((via ?? scene.table).endpoint),
      API: agent.url,
      NAME: scene.name,
      TABLE: scene.table.tableName,
      PYTHONPATH,
      ...env,
    });
    this.#started.push(driver);
    return driver;
  }

  lines(): string[] {
    return readFileSync(this.#log, 'utf8').match(/.+/g) ?? [];
  }

  async waitFor(line: string): Promise<void> {
    await until(line, () => this.lines().includes(line) || this.#started.every(({ isAlive }) => !isAlive));
    if (this.lines().includes(line)) return;
    throw new Error(`No driver printed "${line}". ${this.#started.map(({ err }) => err).join('')}`);
  }
}
