/** Jest runs this file. It checks the module's start-up and shutdown. */
import assert from 'node:assert/strict';
import { once } from 'node:events';
import { Injectable, Module, type ModuleMetadata, Scope } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import type { Leadership } from 'tenure';
import { Billing } from '../../../../../examples/nestjs/billing.js';
import { TenureJob, TenureModule, TenureWork } from '../../../../../examples/nestjs/tenure.module.js';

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

for (const scope of [Scope.REQUEST, Scope.TRANSIENT]) {
  test(`the scope ${Scope[scope]} fails`, async () => {
    @Injectable({ scope })
    class Scoped extends Billing {}
    await assert.rejects(start([Scoped]), /Scoped\.sendInvoices\(\) needs a singleton/);
  });
}

test('a disabled module creates no election, and still checks the names', async () => {
  const disabled = () => [TenureModule.forRoot({ disabled: true, tableName: '' })];
  class Copy extends Billing {}
  await (await start([Billing], disabled())).close();
  await assert.rejects(start([Billing], [TenureModule.forRoot({ tableName: '' })]), /TENURE_TABLE/);
  await assert.rejects(start([Billing, Copy], disabled()), /both named/);
});

test('the elections close in parallel, and a database closes after them', async () => {
  const steps: string[] = [];
  /** Resolves for both methods once both have called it. */
  const meeting = (step: string) => {
    let open: () => void;
    const opened = new Promise<void>((resolve) => {
      open = resolve;
    });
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
  const options = { leaseMs: 30_000, renewMs: 1_000, drainMs: 900_000 }; // no election gives up on its method
  const app = await start([Pollers], [TenureModule.forRootAsync({ useFactory: () => options })]);
  await leading.opened;
  await app.close();
  assert.equal(steps.join(' '), 'leading leading stopping stopping stopped stopped database');
});
