/** A `Once` on AWS's runtime clients, whose environments are frozen between invocations, and killed at a timeout. */
import { join } from 'node:path';
import { Duration, type Stack } from 'aws-cdk-lib';
import { Code, Function as LambdaFunction, Runtime as LambdaRuntime } from 'aws-cdk-lib/aws-lambda';
import { beforeAll, describe, inject, test } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { LeaseTable } from '../../../lib/cloud/index.js';
import { startAgent } from '../../../lib/http/agent/agent.js';
import { engineClient } from '../../../lib/local/engine/engine.js';
import { synthesise } from '../../support/account/synthesis.js';
import type { Assembly } from '../../support/account/template.js';
import { bundledFunction } from '../../support/lambda-runtime/consumer-function.js';
import { Deployment } from '../../support/lambda-runtime/deployment.js';
import {
  installPythonClient,
  installRuntime,
  missingRuntime,
  type Runtime,
} from '../../support/lambda-runtime/install.js';
import { PYTHONPATH } from '../http/client-processes.js';

/** The first run builds the emulator and the client. */
const INSTALL_MS = 900_000;
/** A call waits for a quarter of it longer than the lease of repeatable work lasts, which outlasts a stall. */
const SHORT_TIMEOUT_S = 20;
/** No invocation of a short function can watch this lease run out. */
const LONG_LEASE_MS = 120_000;
const LANGUAGES = ['Node', 'Python'];
const TIMED_OUT = /Task timed out/;

let runtime: Runtime;
let assembly: Assembly;

const deploy = () => Deployment.open(runtime, assembly, inject('engines').main.endpoint);
const logOf = ({ environments }: Deployment) => environments.map(({ log }) => log).join('');
const chargesIn = (deployment: Deployment) => logOf(deployment).match(/is charged/g)?.length ?? 0;

const pythonFunction = (stack: Stack, id: string) =>
  new LambdaFunction(stack, id, {
    runtime: LambdaRuntime.PYTHON_3_15,
    code: Code.fromAsset(join(packageRoot(), 'test/support/lambda-runtime/python')),
    handler: 'charger.handler',
    timeout: Duration.seconds(SHORT_TIMEOUT_S),
    environment: { PYTHONPATH, TENURE_AGENT_TOKEN_FILE: '/dev/null' },
  });

/** Two short functions in one language, and the agent that Python needs. */
async function deployShort(language: string) {
  const stack = new AsyncDisposableStack();
  const deployment = stack.use(await deploy());
  const [first, second] = ['A', 'B'].map((id) => deployment.functionAt(`/Short${language}${id}`));
  const { AWS_ENDPOINT_URL, TENURE_TABLE: tableName } = first.variables;
  const client = engineClient(AWS_ENDPOINT_URL);
  const agent = await startAgent({ client, tableName, once: ['charges'], port: 0, token: false });
  stack.defer(() => agent.close());
  for (const { variables } of [first, second]) variables.LEASE_API = agent.url;
  return { deployment, first, second, [Symbol.asyncDispose]: () => stack.disposeAsync() };
}

describe.skipIf(missingRuntime() !== undefined).concurrent("a Once on Lambda's own runtime", () => {
  beforeAll(async () => {
    const [programs, python] = await Promise.all([installRuntime(), installPythonClient()]);
    runtime = { ...programs, python };
    assembly = synthesise('Charges', (stack) => {
      const table = new LeaseTable(stack, 'Locks', { stream: false, expireLocks: true });
      const connect = (charger: LambdaFunction, leaseMs: number) => {
        charger.addEnvironment('TENURE_TABLE', table.tableName).addEnvironment('LEASE_MS', `${leaseMs}`);
        table.grantLock(charger, 'charges');
      };
      for (const id of ['First', 'Second']) connect(bundledFunction(stack, id, 'charger.ts', 120), 8_000);
      for (const id of ['A', 'B']) {
        connect(bundledFunction(stack, `ShortNode${id}`, 'charger.ts', SHORT_TIMEOUT_S), LONG_LEASE_MS);
        connect(pythonFunction(stack, `ShortPython${id}`), LONG_LEASE_MS);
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

  describe.for(LANGUAGES)('in %s, with a timeout that is shorter than the lease', (language) => {
    test.for([
      { safeToRepeat: true, redelivery: 'charge', charges: 2 },
      { safeToRepeat: false, redelivery: 'OutcomeUnknown', charges: 1 },
    ])('the first redelivery gets past a timeout, with safeToRepeat $safeToRepeat', async (row, { expect }) => {
      await using short = await deployShort(language);
      const event = { order: '17', safeToRepeat: row.safeToRepeat, passesContext: true };
      expect(await short.first.invoke({ ...event, hangs: true })).toMatch(TIMED_OUT);
      expect(JSON.stringify(await short.first.invoke(event))).toContain(`"${row.redelivery}"`);
      expect(chargesIn(short.deployment)).toBe(row.charges);
      expect(logOf(short.deployment)).not.toContain("Pass Lambda's `context`");
    });

    test('without `context`, the redelivery times out too, and says why', async ({ expect }) => {
      await using short = await deployShort(language);
      const event = { order: '17', safeToRepeat: true };
      expect(await short.first.invoke({ ...event, hangs: true })).toMatch(TIMED_OUT);
      expect(await short.first.invoke(event)).toMatch(TIMED_OUT);
      expect(logOf(short.deployment)).toContain("Pass Lambda's `context`");
      expect(chargesIn(short.deployment)).toBe(1);
    });

    test('the first redelivery takes over frozen work that is safe to repeat', async ({ expect }) => {
      await using short = await deployShort(language);
      const event = { order: '17', safeToRepeat: true, passesContext: true };
      await short.second.invoke({ order: 'warm-up' }); // a cold start would take from its time to wait
      await short.first.invoke({ ...event, leavesWork: true });
      const receipt = await short.second.invoke(event);
      expect(receipt).toEqual({ charge: expect.not.stringMatching('frozen') });
      const thawed = await short.first.invoke({ ...event, resumes: true });
      expect(thawed).toEqual({ code: 'OutcomeUnknown', returned: { charge: 'frozen' } });
      expect(await short.first.invoke(event)).toEqual(receipt);
    });

    test('other frozen work is busy, then unknown, and stores its result when it thaws', async ({ expect }) => {
      await using short = await deployShort(language);
      const event = { order: '17', passesContext: true };
      await short.first.invoke({ ...event, leavesWork: true });
      expect(await short.second.invoke(event)).toEqual({ code: 'Busy' });
      expect(await short.second.invoke(event)).toEqual({ code: 'OutcomeUnknown' });
      expect(await short.first.invoke({ ...event, resumes: true })).toEqual({ charge: 'frozen' });
      expect(await short.second.invoke(event)).toEqual({ charge: 'frozen' });
      expect(chargesIn(short.deployment)).toBe(1);
    });
  });
});
