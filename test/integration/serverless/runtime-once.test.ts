/** A `Once` on AWS's runtime client, whose environments are frozen between invocations. */
import { beforeAll, describe, inject, test } from 'vitest';
import { LeaseTable } from '../../../lib/cloud/index.js';
import { synthesise } from '../../support/account/synthesis.js';
import type { Assembly } from '../../support/account/template.js';
import { bundledFunction } from '../../support/lambda-runtime/consumer-function.js';
import { Deployment } from '../../support/lambda-runtime/deployment.js';
import { installRuntime, missingRuntime, type Runtime } from '../../support/lambda-runtime/install.js';

/** The first run builds the emulator and the client. */
const INSTALL_MS = 900_000;

let runtime: Runtime;
let assembly: Assembly;

const deploy = () => Deployment.open(runtime, assembly, inject('engines').main.endpoint);
const chargesIn = ({ environments }: Deployment) =>
  environments.flatMap(({ log }) => log.match(/is charged/g) ?? []).length;

describe.skipIf(missingRuntime() !== undefined).concurrent("a Once on Lambda's own runtime", () => {
  beforeAll(async () => {
    runtime = await installRuntime();
    assembly = synthesise('Charges', (stack) => {
      const table = new LeaseTable(stack, 'Locks', { stream: false, expireLocks: true });
      for (const id of ['First', 'Second']) {
        const charger = bundledFunction(stack, id, 'charger.ts', 120).addEnvironment('TENURE_TABLE', table.tableName);
        table.grantLock(charger, 'charges');
      }
    });
  }, INSTALL_MS);

  test('concurrent invocations charge once, and so does a thawed environment', async ({ expect }) => {
    await using deployment = await deploy();
    const invoke = () => deployment.functionAt('/First').invoke({ order: '17' });
    const receipts = [...(await Promise.all([invoke(), invoke(), invoke()])), await invoke()];
    expect(receipts).toEqual(Array(4).fill({ charge: (receipts[0] as { charge: string }).charge ?? 'none' }));
    expect(chargesIn(deployment)).toBe(1);
  });

  test.for([
    { safeToRepeat: false, rival: 'code', thawed: { charge: 'frozen' } },
    { safeToRepeat: true, rival: 'charge', thawed: { code: 'OutcomeUnknown', returned: { charge: 'frozen' } } },
  ])(
    'work that is frozen beyond its lease, beside a rival with safeToRepeat $safeToRepeat',
    async (row, { expect }) => {
      await using deployment = await deploy();
      const [first, second] = [deployment.functionAt('/First'), deployment.functionAt('/Second')];
      await first.invoke({ order: '17', leavesWork: true });
      const rival = await second.invoke({ order: '17', safeToRepeat: row.safeToRepeat });
      expect(Object.keys(rival as object)).toEqual([row.rival]);
      expect(await first.invoke({ order: '17', resumes: true })).toEqual(row.thawed);
      expect(await second.invoke({ order: '17' })).toEqual(row.safeToRepeat ? rival : row.thawed);
      expect(chargesIn(deployment)).toBe(row.safeToRepeat ? 2 : 1);
    },
  );
});
