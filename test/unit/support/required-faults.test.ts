/** The rule that a fault which never happens fails its test. */
import { describe, expect, test } from 'vitest';
import { faultInjector, type Wire } from '../../support/fault-proxy.js';
import { errorReply } from '../../support/faults.js';
import { checkingFaults, NO_FAULT, optional, required } from '../../support/required-faults.js';
import { DirectedWorld, LEASE_MS } from '../../support/simulation/election/directed.js';
import { ClusterSimulation } from '../../support/simulation/tasks/cluster/simulation.js';

const NEVER_HAPPENED = 'This fault has never happened';

type Controls = ReturnType<typeof faultInjector>['controls'];

/** Sets up a fault proxy, and sends it these operations. */
function throughProxy(inject: (proxy: Controls) => unknown, operations: readonly string[]): Promise<void> {
  return checkingFaults(async () => {
    const { controls, serve } = faultInjector({ resetAll() {}, wait: async () => {} }, new AbortController().signal);
    const wire: Wire = { forward: async () => errorReply(400, 'ValidationException'), answer() {}, reset() {} };
    inject(controls);
    for (const operation of operations) serve(operation, {}, wire);
  });
}

describe('a fault of the proxy must meet a request', () => {
  test.for<[string, (proxy: Controls) => unknown, string[]]>([
    ['next()', (proxy) => proxy.next(({ op }) => op === 'PutItem', { kind: 'hang' }), ['GetItem']],
    ['on()', (proxy) => proxy.on(({ op }) => (op === 'PutItem' ? { kind: 'hang' } : undefined)), ['GetItem']],
    ['partition()', (proxy) => proxy.partition(true), []],
  ])('%s', async ([, inject, missing]) => {
    await expect(throughProxy(inject, missing)).rejects.toThrow(NEVER_HAPPENED);
    await throughProxy(inject, ['PutItem']);
  });
});

describe('a script must meet a request', () => {
  test("of an election's candidate", async () => {
    const losing = (lost: string) => async (): Promise<void> => {
      const on = new DirectedWorld();
      on.candidate('a').store.script = (kind) => (kind === lost ? { answers: false } : undefined);
      await on.pass(LEASE_MS);
    };
    await expect(checkingFaults(losing('challenge'))).rejects.toThrow(NEVER_HAPPENED);
    await checkingFaults(losing('acquire'));
  });

  test("of a cluster's member", async () => {
    const losing = (lost: string) => async (): Promise<void> => {
      const sim = new ClusterSimulation(1);
      sim.start('a').script = (what) => (what === lost ? { answers: false } : undefined);
      await sim.pass(LEASE_MS);
    };
    await expect(checkingFaults(losing('challenge'))).rejects.toThrow(NEVER_HAPPENED);
    await checkingFaults(losing('member renew'));
  });
});

test('an optional rule need not choose a fault', () => {
  required(NO_FAULT);
  required(optional(() => undefined));
});

// The failure is the behaviour under test, so `fails` runs this test and requires it to fail.
test.fails('a test fails if it ends without its fault', () => {
  required(() => undefined);
});
