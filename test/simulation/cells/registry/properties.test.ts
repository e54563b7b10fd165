/** Properties of the registry's machine under random commands. */
import { deepStrictEqual, ok } from 'node:assert';
import { expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { consulApp } from '../../../../lib/cells/registry/consul/app.js';
import { inspector } from '../../../../lib/cells/registry/machine/inspector.js';
import { registry } from '../../../../lib/cells/registry/machine/machine.js';
import type { State } from '../../../../lib/cells/registry/machine/state.js';
import type { Change, Command } from '../../../../lib/cells/registry/machine/types.js';
import { randomCommand } from '../../../support/cells/registry/commands.js';
import { contextOn } from '../../../support/cells/registry/still-context.js';

const FIRST_SEED = Number(process.env.TENURE_SEED ?? 1);
const seeds = (count: number): number[] =>
  Array.from({ length: Number(process.env.FUZZ_RUNS ?? count) }, (_, n) => FIRST_SEED + n);

const saved = (state: State): string => JSON.stringify([...registry.save(state)]);

/** Ranks count registrations since the state was loaded, so only the order that they give is compared. */
const listed = (state: State): string =>
  JSON.stringify(
    Object.values(state.listings.view()).map((listing) => ('list' in listing ? [...listing.list()] : 0)),
    (key, value) => (key === 'rank' ? undefined : value),
  );

function reloaded(state: State): State {
  const copy = registry.create();
  for (const part of JSON.parse(saved(state))) registry.restore(copy, part);
  return copy;
}

/** The number of commands that have had an effect. */
let accepted = 0;

function apply(state: State, command: Command, index: number): ReturnType<typeof registry.apply> {
  const applied = registry.apply(state, command, { index, at: index, session: 0, version: 1 });
  if (!applied.result.error && applied.events.length > 0) accepted += 1;
  return applied;
}

/** Runs `play` for each seed, and names the one that fails. Each must have commands that are not refused. */
async function forSeeds(count: number, play: (random: SeededRandom) => unknown): Promise<void> {
  for (const seed of seeds(count)) {
    try {
      accepted = 0;
      await play(new SeededRandom(seed));
      expect(accepted, 'the commands that had an effect').toBeGreaterThan(10);
    } catch (error) {
      expect.fail(`TENURE_SEED=${seed}: ${(error as Error).stack}`);
    }
  }
}

test('a state that is saved and restored at any point goes on like the original, and a refusal changes nothing', () =>
  forSeeds(4, (random) => {
    const state = registry.create();
    let copy = registry.create();
    for (let index = 1; index <= 300; index += 1) {
      if (random.withProbability(0.2)) copy = reloaded(copy);
      if (random.withProbability(0.005)) for (const one of [state, copy]) ok(registry.skip!(one, 100));
      const [command, before] = [randomCommand(random, state), saved(state)];
      const [applied, text] = [apply(state, command, index), JSON.stringify(command)];
      // The digest of the log covers the order of fields too.
      deepStrictEqual(JSON.stringify(apply(copy, JSON.parse(text), index)), JSON.stringify(applied), text);
      deepStrictEqual([saved(copy), copy.weight], [saved(state), state.weight], text);
      const critical = inspector.instances(state).filter(({ health }) => health === 'critical').length;
      deepStrictEqual(
        [listed(copy), copy.criticalServices, state.criticalServices],
        [listed(state), critical, critical],
        text,
      );
      if (applied.result.error) deepStrictEqual([saved(state), applied.events], [before, []], text);
    }
  }));

test('once everything is removed, no weight, timer or index of a service is left', () =>
  forSeeds(10, (random) => {
    const state = registry.create();
    let index = 0;
    const run = (command: Command) => apply(state, command, ++index);
    while (index < 200) run(randomCommand(random, state));
    for (const { app, id } of [...state.instances.values()]) run({ do: 'cancelInstance', app, id });
    for (const node of [...state.nodes.keys()]) run({ do: 'deregister', node });
    run({ do: 'kv', operations: [{ verb: 'delete-tree', key: '' }] });
    const timers = [...state.timers.entries()].filter(([id]) => /^\["(delta|lockDelay)"/.test(id));
    run({ do: 'expire', leases: timers.map(([id, { since }]) => [id, since]) });
    const { weight, byService, keysBySession, sessions, indexes } = state;
    deepStrictEqual([weight, state.timers.size, byService.size, keysBySession.size, sessions.size], [0, 0, 0, 0, 0]);
    deepStrictEqual(listed(state), listed(registry.create()));
    deepStrictEqual([...indexes.keys()], [...registry.create().indexes.keys()]);
  }));

const READS = [
  ...['kv/a/1', 'kv/a?recurse', 'kv/a/?keys&separator=/', 'kv/?recurse', 'session/list', 'session/node/host'],
  ...['catalog/nodes', 'catalog/services', 'catalog/services?node-meta=rack:1', 'catalog/node/host'],
  ...['catalog/service/web', 'health/service/web', 'health/service/mail?passing', 'health/checks/web'],
  ...['health/node/host', 'health/state/any', 'health/state/critical?node-meta=rack:1'],
];

/** Consul's API on a state, without a cache, which would hide a change under an unchanged index. */
function apiOf(state: State) {
  const context = contextOn(state);
  const make = context.bodies.make.bind(context.bodies);
  context.bodies.make = (call, render) => make(call, render);
  const app = consulApp(context);
  const read = async (path: string, index: number) => {
    const url = `/v1/${path}${path.includes('?') ? '&' : '?'}index=${index}`;
    const response = await app.fetch(new Request(`http://localhost${url}`), { caller: '::1', url, onAbort() {} });
    return { index: Number(response.headers.get('x-consul-index')), body: await response.text() };
  };
  return { read, notify: (changes: readonly Change[]) => context.events(changes) };
}

test('whenever the answer to a read changes, its index rises and its waiting query wakes', () =>
  forSeeds(1, async (random) => {
    const state = registry.create();
    const { read, notify } = apiOf(state);
    const seen = new Map<string, { index: number; body: string }>();
    const follow = async (path: string) => {
      for (;;) {
        const { index = 0 } = seen.get(path) ?? {};
        const answer = await read(path, index);
        seen.set(path, answer.index > index ? answer : { index: answer.index, body: `an index below ${index}` });
      }
    };
    for (const path of READS) void follow(path);
    for (let index = 1; index <= 200; index += 1) {
      const command = randomCommand(random, state);
      const { events, result } = apply(state, command, index);
      if (result.error) continue;
      notify(events);
      const current = await Promise.all(READS.map((path) => read(path, 0)));
      await new Promise(setImmediate);
      for (const [n, path] of READS.entries())
        deepStrictEqual(seen.get(path)?.body, current[n]!.body, `${path} after ${JSON.stringify(command)}`);
    }
  }));

test('the removal of a node visits each of its checks a bounded number of times', () => {
  const state = registry.create();
  const node = { name: 'n', kind: 'catalog', address: '' } as const;
  for (let n = 1; n <= 100; n += 1) {
    const service = { id: `${n}`, name: 'web', address: '', port: n, tags: [] };
    const check = { id: `${n}`, name: '', type: '', status: 'passing', output: '', service: service.id } as const;
    apply(state, { do: 'register', node, service, checks: [check] }, n);
  }
  const { checks } = state.nodes.get('n')!;
  let visits = 0;
  checks.values = () => {
    visits += checks.size;
    return Map.prototype.values.call(checks);
  };
  apply(state, { do: 'deregister', node: 'n' }, 101);
  expect([state.weight, visits <= 200]).toEqual([0, true]);
});
