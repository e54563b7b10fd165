/** The lease table, and one keeper on a log that applies at once. The simulation of etcd tests several under faults. */
import { describe, expect, test } from 'vitest';
import { SeededRandom } from '../../../../lib/base/seeded-random.js';
import { type LeaseCell, LeaseKeeper } from '../../../../lib/cells/cell/leases/keeper.js';
import { type LeaseCommand, LeaseTable } from '../../../../lib/cells/cell/leases/table.js';
import { Disruptions } from '../../../../lib/cells/cell/liveness/disruptions.js';
import { SimulatedHost } from '../../../../lib/simulation/kernel/machine.js';
import { Scheduler } from '../../../../lib/simulation/kernel/scheduler.js';

function reloaded(table: LeaseTable): LeaseTable {
  const copy = new LeaseTable();
  for (const part of JSON.parse(JSON.stringify([...table.save()]))) copy.restore(part);
  return copy;
}

describe('the table', () => {
  test('an expiry applies once, and only if it names the last grant or renewal', () => {
    const table = new LeaseTable();
    const expire = (since: number) => table.apply({ do: 'expire', leases: [['a', since]] }, 9);
    table.grant('a', 1_000, 1);
    table.apply({ do: 'renew', ids: ['a', 'unknown'] }, 2);
    expect([expire(1), expire(2), expire(2), table.size]).toEqual([[], ['a'], [], 0]);
  });

  test('a lease ages from the first tick after its renewal, also across a snapshot', () => {
    let table = new LeaseTable();
    const ageAfterTick = (after: number) => {
      table = reloaded(table);
      table.apply({ do: 'tick', after, ms: 100 }, 9);
      return table.ageMs(table.get('a')!);
    };
    table.grant('a', 1_000, 1);
    expect([0, 1, 1, 5, 2].map(ageAfterTick)).toEqual([0, 100, 100, 100, 200]);
    table.apply({ do: 'renew', ids: ['a'] }, 10);
    expect([3, 4].map(ageAfterTick)).toEqual([0, 100]);
  });

  test('a snapshot in several parts keeps every lease, in order', () => {
    const table = new LeaseTable();
    for (let n = 4_500; n > 0; n -= 1) table.grant(`${n}`, n, n);
    expect([...reloaded(table).entries()]).toEqual([...table.entries()]);
  });
});

class OneGateway implements LeaseCell<LeaseTable> {
  state = new LeaseTable();
  isServing = true;
  gateway = 1;
  gateways = new Map([1, 2, 3].map((id) => [id, undefined]));
  latencyMs = 0;
  readonly commands: LeaseCommand[] = [];
  readonly endedAt = new Map<string, number>();
  readonly world = new Scheduler(new SeededRandom(1));
  readonly host = new SimulatedHost(this.world, 1, 0);
  readonly disruptions = new Disruptions(this.host.clock, { leaseMs: 3_000, drift: 0.01 });
  readonly keeper = new LeaseKeeper<LeaseTable>(this, (table) => table, this.host.clock, 3_000);

  write: LeaseCell<LeaseTable>['write'] = (_, command, callback) => {
    const index = this.commands.push(command);
    this.host.clock.after(this.latencyMs, () => {
      for (const id of this.state.apply(command, index)) this.endedAt.set(id, this.world.now);
      callback({ ok: true, value: undefined, index });
    });
  };

  pass(ms: number): Promise<void> {
    return this.world.runUntil(this.world.now + ms, () => {});
  }

  renew(id: string): (number | undefined)[] {
    const answers: (number | undefined)[] = [];
    this.keeper.renew(id, (remainingMs) => answers.push(remainingMs));
    return answers;
  }
}

describe('the keeper', () => {
  test.each([1, 2, 3])('gateway %i expires a lease after its TTL, 1 percent and its stagger delay', async (gateway) => {
    const on = Object.assign(new OneGateway(), { gateway });
    on.state.grant('a', 20_000, 0);
    await on.pass(15_000);
    expect(on.keeper.remainingMs('a')).toBeCloseTo(5_000);
    await on.pass(15_000);
    const lateMs = on.endedAt.get('a')! - 20_200 - (gateway - 1) * 500;
    expect(lateMs).toBeGreaterThanOrEqual(0);
    expect(lateMs).toBeLessThanOrEqual(200);
    expect(on.keeper.remainingMs('a')).toBeUndefined();
  });

  test('an id that is granted again with a shorter TTL ends by that one', async () => {
    const on = new OneGateway();
    on.state.grant('a', 60_000, 0);
    on.state.grant('a', 2_000, 0);
    await on.pass(2_300);
    expect(on.state.size).toBe(0);
  });

  test('a closing gateway still knows the remaining time of new and renewed leases', async () => {
    const on = new OneGateway();
    on.state.grant('old', 10_000, 1);
    await on.pass(2_000);
    on.keeper.close();
    on.state.grant('new', 5_000, 2);
    on.state.apply({ do: 'renew', ids: ['old'] }, 3);
    expect(['new', 'old'].map((id) => on.keeper.remainingMs(id))).toEqual([5_000, 10_000]);
  });

  test.each([
    ['took over, and that may have run out at another gateway', { isTakenOver: true, others: [2], atMs: 25_000 }, 1],
    ['took over, and that cannot have run out', { isTakenOver: true, others: [2], atMs: 5_000 }, 30],
    ['took over, and that only it times', { isTakenOver: true, others: [], atMs: 25_000 }, 30],
    ['has timed from its grant', { isTakenOver: false, others: [2], atMs: 25_000 }, 30],
  ])('what a gateway promises after a failure, of a lease that it %s', async (_, given, seconds) => {
    const on = Object.assign(new OneGateway(), {
      gateways: new Map([1, ...given.others].map((id) => [id, undefined])),
    });
    on.state.grant('a', 30_000, 0);
    if (given.isTakenOver) on.state = reloaded(on.state);
    await on.pass(given.atMs);
    on.disruptions.onOther('crash');
    on.disruptions.onLogged('crash');
    expect(Math.round(on.keeper.promisedMs('a')! / 1_000)).toBe(seconds);
  });

  test('nothing is written without leases, or after close', async () => {
    const on = new OneGateway();
    await on.pass(20_000);
    on.state.grant('a', 2_000, 0);
    on.renew('a');
    on.keeper.close();
    await on.pass(20_000);
    expect(on.commands).toEqual([]);
  });

  test('renewals share a command, at most four times a second', async () => {
    const on = new OneGateway();
    on.state.grant('a', 10_000, 0);
    const answers: (number | undefined)[][] = [];
    for (let n = 0; n < 95; n += 1) {
      answers.push(on.renew('a'), on.renew('unknown'));
      await on.pass(10);
    }
    await on.pass(250);
    expect(on.commands).toEqual(Array(5).fill({ do: 'renew', ids: ['a', 'unknown'] }));
    expect(answers).toEqual(Array.from({ length: 190 }, (_, n) => [n % 2 === 0 ? 10_000 : undefined]));
  });

  describe('a client that renews one lease after the other', () => {
    /** Returns how long each of 60 renewals took. */
    async function loop(on: OneGateway, connection: () => object, restMs = 1): Promise<number[]> {
      const tookMs: number[] = [];
      const next = () => {
        const sentAt = on.world.now;
        const renewed = () => tookMs.push(Math.round(on.world.now - sentAt)) < 60 && on.world.after(restMs, next);
        on.keeper.renew('a', renewed, connection());
      };
      next();
      await on.pass(20_000);
      return tookMs;
    }
    const gateway = () => Object.assign(new OneGateway(), { latencyMs: 5 });
    const connection = {};

    test.each([
      ['on one connection', () => connection, 1],
      ['on a new connection each time', () => ({}), 1],
      ['with work in between', () => connection, 100],
    ])('waits only once, %s', async (_, connect, restMs) => {
      const tookMs = await loop(gateway(), connect, restMs);
      expect([tookMs.length, tookMs.filter((ms) => ms > 5).length]).toEqual([60, 1]);
    });

    test('does so among other clients, who still share their writes', async () => {
      const on = gateway();
      for (let atMs = 0; atMs < 20_000; atMs += 3) on.world.after(atMs, () => on.keeper.renew('b', () => {}, {}));
      const tookMs = await loop(on, () => connection);
      expect([tookMs.length, tookMs.filter((ms) => ms > 5).length <= 2]).toEqual([60, true]);
      expect(on.commands.length).toBeLessThanOrEqual(60 + 4 * 20);
    });

    test.each([3, 20, 60])('is not one that sends a renewal every %i ms without waiting', async (everyMs) => {
      const on = gateway();
      for (let atMs = 0; atMs < 10_000; atMs += everyMs)
        on.world.after(atMs, () => on.keeper.renew('a', () => {}, connection));
      await on.pass(10_000);
      expect(on.commands.length).toBeLessThanOrEqual(41);
    });
  });

  test('commands stay small when thousands of leases are renewed or end at once', async () => {
    const on = new OneGateway();
    for (let n = 0; n < 4_500; n += 1) on.state.grant(`${n}`, 2_000, 0);
    for (const [id] of on.state.entries()) on.renew(id);
    await on.pass(3_000);
    const sizes = on.commands.map(
      (one) => (one.do === 'renew' ? one.ids : one.do === 'expire' ? one.leases : []).length,
    );
    expect(sizes).toEqual([2_000, 2_000, 500, 1_000, 1_000, 1_000, 1_000, 500]);
  });

  test('a renewal that took longer than the TTL is repeated before it is answered', async () => {
    const on = Object.assign(new OneGateway(), { gateway: 3, latencyMs: 2_100 });
    on.state.grant('a', 2_000, 0);
    const answers = on.renew('a');
    await on.pass(1);
    on.latencyMs = 100;
    await on.pass(2_500);
    expect(answers).toEqual([expect.closeTo(1_899)]);
  });

  test('an answer is shorter by the time for which the machine was suspended', async () => {
    const on = Object.assign(new OneGateway(), { latencyMs: 10 });
    on.state.grant('a', 10_000, 0);
    const answers = on.renew('a');
    await on.pass(1);
    on.host.freeze(true);
    await on.pass(1_999);
    on.host.thaw();
    await on.pass(1);
    expect(answers).toEqual([expect.closeTo(7_980)]);
  });

  test('renewals that wait at a hang-up are dropped', async () => {
    const on = new OneGateway();
    const answers = on.renew('a');
    on.keeper.hangUp();
    await on.pass(1_000);
    expect([answers, on.commands]).toEqual([[], []]);
  });

  test('clients get two leases of the gateway to return after an outage', async () => {
    const on = new OneGateway();
    on.state.grant('a', 10_000, 0);
    await on.pass(9_000);
    on.isServing = false;
    await on.pass(60_000);
    on.isServing = true;
    await on.pass(6_000);
    expect(on.state.size).toBe(1);
    await on.pass(400);
    expect(on.state.size).toBe(0);
  });

  test('after a reload, a lease is timed by its recorded age', async () => {
    const on = new OneGateway();
    on.state.grant('a', 60_000, 0);
    await on.pass(41_000);
    on.state = reloaded(on.state);
    await on.pass(30_000);
    // The time before the first tick and after the last one is not recorded.
    expect(on.endedAt.get('a')).toBeGreaterThan(66_000);
    expect(on.endedAt.get('a')).toBeLessThan(68_000);
  });
});
