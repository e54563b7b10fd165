/** Checks the module's start-up, options and shutdown. Jest runs this file as CommonJS, and Node as an ES module. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { Injectable, Module, type ModuleMetadata, Scope } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { Election, Leadership } from 'tenure';
import { TenureElections, TenureJob, TenureModule, TenureWork } from 'tenure/nestjs';
import { Billing } from '../../../../../examples/nestjs/billing.js';
import { Counter } from '../../../../../examples/nestjs/counter.js';
import { Poller } from '../../../../../examples/nestjs/poller.js';
import { Config, Reports } from '../../../../../examples/nestjs/reports.js';

declare const test: (name: string, body: () => Promise<void>) => void;

function moduleOf(metadata: ModuleMetadata) {
  @Module(metadata)
  class AnyModule {}
  return AnyModule;
}

const start = (
  providers: ModuleMetadata['providers'],
  imports: ModuleMetadata['imports'] = [TenureModule.forRoot({})],
) => NestFactory.createApplicationContext(moduleOf({ imports, providers }), { logger: false, abortOnError: false });

/** A promise that the test resolves. */
function deferred<Value = void>() {
  let resolve!: (value: Value) => void;
  const promise = new Promise<Value>((given) => {
    resolve = given;
  });
  return { promise, resolve };
}

/** No election loses its lease on a busy machine. */
const TIMINGS = { leaseMs: 30_000, renewMs: 1_000 };

test('two methods with one name fail', async () => {
  class Reminders {
    @TenureWork('invoices')
    remind(): void {}
  }
  const message = 'Billing.sendInvoices() and Reminders.remind() are both named "invoices". Rename one.';
  await assert.rejects(start([Billing, Reminders]), { message });
});

test('a class that two modules provide fails', async () => {
  const imports = [TenureModule.forRoot({}), moduleOf({ providers: [Billing] })];
  await assert.rejects(start([Billing], imports), /Provide its class in one module only/);
});

test('an alias and a value are no duplicates', async () => {
  const others = [
    { provide: 'alias', useExisting: Billing },
    { provide: 'value', useValue: Object.create(null) },
  ];
  await (await start([Billing, ...others])).close();
});

test('a second import fails', async () => {
  const imports = [TenureModule.forRoot({}), moduleOf({ imports: [TenureModule.forRoot({ priority: 1 })] })];
  await assert.rejects(start([Billing], imports), /imported more than once/);
});

test('a bad schedule fails', async () => {
  class Nightly {
    @TenureJob('nightly', '0 25 * * *')
    run(): void {}
  }
  await assert.rejects(start([Nightly]), /Nightly\.run\(\) cannot run as "nightly"/);
});

test('a generator fails', async () => {
  class Nightly {
    @TenureJob('nightly', '@daily')
    async *run(): AsyncGenerator<void> {}
  }
  await assert.rejects(start([Nightly]), /Nightly\.run\(\).*generator/);
});

test('a schedule and options come from a provider, and a disabled method needs no schedule', async () => {
  const startWith = (values: Record<string, string>) =>
    start([Reports, { provide: Config, useValue: { getOrThrow: (name: string) => values[name] } }]);
  const scheduleOf = async (values: Record<string, string>) => {
    const app = await startWith(values);
    const election = app.get(TenureElections).get('reports');
    let status = await election.jobStatus();
    while (values.ROLE === 'worker' && status?.schedule?.cron !== values.REPORTS_CRON)
      status = await election.jobStatus();
    await app.close();
    return status?.schedule?.cron;
  };
  assert.equal(await scheduleOf({ ROLE: 'worker', REPORTS_CRON: '0 4 1 1 *' }), '0 4 1 1 *');
  assert.equal(await scheduleOf({ ROLE: 'web' }), '0 4 1 1 *');
  await assert.rejects(startWith({ ROLE: 'worker' }), /Reports\.send\(\).*`cron`/);
  await (await start([Reports, { provide: Config, useValue: {} }], [TenureModule.forRoot({ disabled: true })])).close();
});

test('a disabled method does not lead, and the others do', async () => {
  const hasLed = deferred();
  const ran: string[] = [];
  class Shop {
    @TenureWork('switched-off', { ...TIMINGS, disabled: true })
    off(): void {
      ran.push('off');
    }

    @TenureWork('switched-on', TIMINGS)
    async on({ signal }: Leadership): Promise<void> {
      hasLed.resolve();
      await once(signal, 'abort');
    }
  }
  const app = await start([Shop]);
  await hasLed.promise;
  assert.deepEqual([app.get(TenureElections).get('switched-off').state, ran], ['idle', []]);
  await app.close();
});

for (const scope of [Scope.REQUEST, Scope.TRANSIENT]) {
  test(`the scope ${Scope[scope]} fails`, async () => {
    @Injectable({ scope })
    class Scoped extends Billing {}
    await assert.rejects(start([Scoped]), /Scoped\.sendInvoices\(\) needs a singleton/);
  });
}

test('a disabled module needs no table and starts nothing, but still checks the methods', async () => {
  const disabled = () => [TenureModule.forRoot({ disabled: true, tableName: '' })];
  class Copy extends Billing {}
  const app = await start([Billing], disabled());
  const { state } = app.get(TenureElections).get('payments');
  await app.close();
  assert.equal(state, 'idle');
  await assert.rejects(start([Billing], [TenureModule.forRoot({ tableName: '' })]), /`tableName` must be/);
  await assert.rejects(start([Billing, Copy], disabled()), /both named/);
});

test('the bare class fails, unless another module has configured it', async () => {
  await assert.rejects(start([Billing], [TenureModule]), /can't resolve dependencies of the TenureModule/);
  await (await start([Billing], [TenureModule.forRoot(), moduleOf({ imports: [TenureModule] })])).close();
});

test('a decorator on anything but an instance method fails', async () => {
  class Members {
    static shared(): void {}
    property = (): void => {};
    get accessor(): () => void {
      return this.property;
    }
  }
  const decorate = TenureWork('misplaced');
  assert.throws(() => decorate(Members, 'shared', {}), /must be on an instance method/);
  for (const member of ['property', 'accessor'])
    assert.throws(() => decorate(Members.prototype, member, {}), /must be on an instance method/);
});

test('a bad option fails, and the error says whose it is', async () => {
  class Eager {
    @TenureWork('bad-option', { priority: -1 })
    poll(): void {}
  }
  const message = /Eager\.poll\(\) cannot run as "bad-option": `priority` must be/;
  await assert.rejects(start([Eager]), { code: 'BadOption', message });
  const named = { name: 'other' } as object;
  assert.throws(() => TenureWork('work', named), /`name` in the options of @TenureWork\(\) must be left out/);
  await assert.rejects(start([], [TenureModule.forRoot(named)]), /`name` in the options of TenureModule/);
});

test("a method's health check gets its provider, and stops only that method", async () => {
  const [checked, running, stopped] = [deferred<object>(), deferred<AbortSignal>(), deferred()];
  class Shop {
    isStuck = false;

    @TenureWork<Shop>('stuck-poller', {
      healthCheck() {
        checked.resolve(this);
        return !this.isStuck;
      },
    })
    async poll({ signal }: Leadership): Promise<void> {
      await once(signal, 'abort');
      stopped.resolve();
    }

    @TenureJob('beside-the-poller', { periodMs: 1_000 })
    async charge({ signal }: Leadership): Promise<void> {
      running.resolve(signal);
      await once(signal, 'abort');
    }
  }
  const app = await start([Shop], [TenureModule.forRoot(TIMINGS)]);
  try {
    assert.equal(await checked.promise, app.get(Shop));
    const signal = await running.promise;
    app.get(Shop).isStuck = true;
    await stopped.promise;
    assert.equal(signal.aborted, false);
  } finally {
    await app.close();
  }
});

test("a method's option replaces the module's, for that method only", async () => {
  const names = ['own-value', 'undefined-value', 'job-value', 'shared-value'];
  const leading = deferred();
  let leaders = 0;
  class Pollers {
    @TenureWork('own-value', { value: 'own' })
    @TenureWork('undefined-value', { value: undefined })
    @TenureJob('job-value', { periodMs: 1_000 }, { value: 'job' })
    @TenureWork('shared-value')
    async poll({ signal }: Leadership): Promise<void> {
      leaders += 1;
      if (leaders === names.length) leading.resolve();
      await once(signal, 'abort');
    }
  }
  const app = await start([Pollers], [TenureModule.forRoot({ ...TIMINGS, value: 'shared' })]);
  await leading.promise;
  const statuses = await Promise.all(names.map((name) => app.get(TenureElections).get(name).leader()));
  await app.close();
  assert.equal(statuses.map(({ value }) => value).join(' '), 'own shared job shared');
});

test("a provider of any module gets its own method's election in its constructor", async () => {
  const [elected, checked] = [deferred<string>(), deferred<object>()];
  @Injectable()
  class Server {
    readonly election: Election;

    constructor(elections: TenureElections) {
      this.election = elections.get('injected');
      this.election.on('elected', () => elected.resolve(this.election.state));
    }

    @TenureWork('injected', {
      healthCheck: {
        check() {
          checked.resolve(this);
        },
      },
    })
    async serve({ signal }: Leadership): Promise<void> {
      await once(signal, 'abort');
    }
  }
  const app = await start([], [moduleOf({ providers: [Server] }), TenureModule.forRoot(TIMINGS)]);
  const [state, provider] = await Promise.all([elected.promise, checked.promise]);
  await app.close();
  assert.equal(state, 'leading');
  assert.equal(provider, app.get(Server));
  assert.equal(app.get(Server).election.state, 'closed');
});

test("the manual's providers lead, and the leader executes a request", async () => {
  const app = await start([Counter, Poller], [TenureModule.forRoot(TIMINGS)]);
  const polling = new Promise((resolve) => app.get(TenureElections).get('poller').on('elected', resolve));
  const { leader } = app.get(Counter);
  const server = createServer(leader.wrap((req, res) => res.end(JSON.stringify(leader.of(req).state))));
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const response = await fetch(url, { method: 'POST', headers: { connection: 'close' } });
    assert.equal(await response.text(), '{"count":0}');
    await polling;
  } finally {
    await app.close();
    server.close();
  }
});

test('an election that no method has fails, and lists the names', async () => {
  @Injectable()
  class Typo {
    constructor(elections: TenureElections) {
      elections.get('payment');
    }
  }
  await assert.rejects(start([Typo, Billing]), /is named "payment"\. The names are: "invoices", "payments"\./);
});

test('two applications of one process share a job if each has an id', async () => {
  const ran = [deferred(), deferred()];
  const apps = await Promise.all(
    ran.map(({ resolve }, index) => {
      class Reports {
        @TenureJob('two-applications', { periodMs: 1_000 })
        send(): void {
          resolve();
        }
      }
      return start([Reports], [TenureModule.forRoot({ ...TIMINGS, id: `application-${index}` })]);
    }),
  );
  const first = await Promise.race(ran.map(({ promise }, index) => promise.then(() => index)));
  await apps[first]!.close();
  await ran[1 - first]!.promise;
  const status = await apps[1 - first]!.get(TenureElections).get('two-applications').leader();
  await apps[1 - first]!.close();
  assert.ok(status.term >= 2);
});

test('the elections close in parallel, and a database closes after them', async () => {
  const steps: string[] = [];
  /** Resolves for both methods once both have called it. */
  const meeting = (step: string) => {
    const { promise: opened, resolve: open } = deferred();
    const arrive = () => {
      steps.push(step);
      if (steps.filter((other) => other === step).length === 2) open();
      return opened;
    };
    return { opened, arrive };
  };
  const [leading, stopping] = [meeting('leading'), meeting('stopping')];
  const work = async ({ signal }: Leadership) => {
    await Promise.all([leading.arrive(), once(signal, 'abort')]);
    await stopping.arrive();
    steps.push('stopped');
  };
  class Pollers {
    @TenureWork('first')
    @TenureWork('second')
    poll(leadership: Leadership): Promise<void> {
      return work(leadership);
    }

    onApplicationShutdown(): void {
      steps.push('database');
    }
  }
  const options = { ...TIMINGS, drainMs: 900_000 }; // no election gives up on its method
  const app = await start([Pollers], [TenureModule.forRootAsync({ useFactory: () => options })]);
  await leading.opened;
  await app.close();
  assert.equal(steps.join(' '), 'leading leading stopping stopping stopped stopped database');
});
