/**
 * The synthesised bundles on AWS's runtime interface emulator and runtime client, frozen between invocations.
 *
 * The heartbeater, watchdog and publisher run on the runtime client 4, on Node 26 and in real time. Each execution
 * environment is a PID namespace, whose processes are stopped between invocations. The test covers a cold start, a
 * relay, each kind of crash, a timeout and an overrun. It also crashes beside the real Sentry, OpenTelemetry's hook and
 * pino. It has no Lambda extensions or native addons of the user.
 *
 * The test delivers timers, stream records and events as the template says. It enforces no IAM policy, and limits
 * neither CPU nor memory.
 */
import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, inject, test } from 'vitest';
import { readConfig } from '../../../bin/config.js';
import { TenureStack } from '../../../bin/stack.js';
import { Election } from '../../../lib/index.js';
import { engineClient } from '../../../lib/local/engine/client.js';
import { hostMs } from '../../../lib/local/process/host-clock.js';
import { relayAfterMs } from '../../../lib/serverless/heartbeater.js';
import { synthesiseApp } from '../../support/account/synthesis.js';
import type { Assembly } from '../../support/account/template.js';
import { type BusEvent, Deployment, TICK } from '../../support/lambda-runtime/deployment.js';
import type { EmulatedFunction } from '../../support/lambda-runtime/emulated-function.js';
import type { Environment } from '../../support/lambda-runtime/environment.js';
import { faultyElection, jsonLinesOf, planFault, workLinesOf } from '../../support/lambda-runtime/faulty-election.js';
import { type Fault, STEP_MS } from '../../support/lambda-runtime/faulty-work.js';
import { installRuntime, missingRuntime, type Runtime } from '../../support/lambda-runtime/install.js';
import { installTracers, trace } from '../../support/lambda-runtime/tracers.js';
import { guardianMessages } from '../../support/scripted-table.js';
import { until } from '../../support/until.js';

/** The guardian leaves a term of under 10 s to expire. The rest allows for a stall. */
const LONG_TERM_MS = 15_000;
/** The first run builds the emulator and the client, and installs the tracers. */
const INSTALL_MS = 900_000;

let runtime: Runtime;
let app: Assembly;
let faulty: Assembly;

/** @param timeoutS shorter than the construct allows, because the tests do not wait a minute for a tick */
async function deploy(assembly: Assembly, timeoutS?: number): Promise<Deployment> {
  const deployment = await Deployment.open(runtime, assembly, inject('engines').main.endpoint);
  if (timeoutS !== undefined)
    for (const { variables } of deployment.heartbeaters) variables.AWS_LAMBDA_FUNCTION_TIMEOUT = `${timeoutS}`;
  return deployment;
}

/** Returns the environment that leads the first term. */
async function startFaulty(deployment: Deployment, fault: Fault, afterMs: number): Promise<Environment> {
  planFault(deployment, fault, [afterMs]);
  deployment.startTicks();
  await workOf(deployment, 1);
  return deployment.heartbeaters[0]!.environments[0]!;
}

const workOf = (deployment: Deployment, term: number) =>
  until(`the work of term ${term}`, () => workLinesOf(deployment, 'starts').find((line) => line.term === term));

/** The event of a term's start, whose `reason` says how the term before it ended. */
async function electionOf({ events }: Deployment, term: number): Promise<BusEvent['detail']> {
  const isElection = (event: BusEvent) => event['detail-type'] === 'Leader Elected' && event.detail.term === term;
  return (await until(`the election of term ${term}`, () => events.find(isElection))).detail;
}

const firstResponseOf = (environment: Environment) => until('the invocation to end', () => environment.responses[0]);

const errorsOf = (environment: Environment) => jsonLinesOf(environment).filter(({ level }) => level === 'ERROR');

const isFrozen = ({ processes }: Environment): boolean =>
  processes.length > 0 && processes.every((pid) => /^State:\s+T/m.test(readFileSync(`/proc/${pid}/status`, 'utf8')));

const exitedWith = (status: string) => ({
  errorType: 'Runtime.ExitError',
  errorMessage: expect.stringContaining(status),
});

function operatorOf({ variables }: EmulatedFunction): Election {
  const client = engineClient(variables.AWS_ENDPOINT_URL_DYNAMODB!);
  return new Election({ name: variables.TENURE_ELECTION!, tableName: variables.TENURE_TABLE!, client });
}

describe.skipIf(missingRuntime() !== undefined).concurrent("on Lambda's own runtime", () => {
  beforeAll(async () => {
    [runtime] = await Promise.all([installRuntime(), installTracers()]);
    app = synthesiseApp((scope) => new TenureStack(scope, 'Tenure', readConfig({ candidates: 2 })));
    faulty = faultyElection({ candidates: 1, guardian: true });
  }, INSTALL_MS);

  test('the app elects a leader from a cold start, and relays to its next invocation', async () => {
    const timeoutS = 60;
    await using deployment = await deploy(app, timeoutS);
    const [a, b] = deployment.heartbeaters as [EmulatedFunction, EmulatedFunction];
    await using operator = operatorOf(a);

    deployment.deliver(a, TICK);
    expect(await electionOf(deployment, 1)).toMatchObject({ holder: 'demo-a' });
    expect(await b.invoke(TICK)).toEqual({ led: false, why: 'demo-a leads term 1' });
    await until('the standby to be frozen', () => isFrozen(b.environments[0]!));

    await until('the relay to be due', async () => {
      const { acquiredAt = 0, renewedAt = 0 } = await operator.leader();
      return renewedAt - acquiredAt >= relayAfterMs(1_000 * timeoutS);
    });
    deployment.deliver(a, TICK);
    expect(await firstResponseOf(a.environments[0]!)).toEqual({ led: true, term: 1, reason: 'yielded' });
    expect(await electionOf(deployment, 2)).toMatchObject({ holder: 'demo-a', relay: true });
    // Work that has stopped in time leaves its process to the next invocation.
    await until('the first leader to be frozen', () => isFrozen(a.environments[0]!));
    expect(await a.environments[0]!.invoke(TICK)).toMatchObject({ led: false });
    expect(deployment.environments.flatMap(errorsOf)).toEqual([]);
  });

  test('work that ignores its signal ends with its process, and does not thaw in the next invocation', async () => {
    await using deployment = await deploy(faulty, 40);
    const leader = await startFaulty(deployment, 'overrun', 0);
    await using operator = operatorOf(deployment.heartbeaters[0]!);
    await operator.revoke({ term: 1, holder: 'faulty-a' });
    const response = await firstResponseOf(leader);

    const lastStep = workLinesOf(deployment, 'steps').at(-1)!;
    await until('its next step to be overdue', () => hostMs() > lastStep.at + 2 * STEP_MS);
    deployment.deliver(deployment.heartbeaters[0]!, TICK); // to the first idle environment, which is that one
    const laterLog = () => leader.log.split('START RequestId')[2] ?? '';
    await until('the next invocation to skip or to lead', () => /Skipped|"elected"/.test(laterLog()));
    expect(jsonLinesOf({ log: laterLog() }).filter(({ work }) => work === 'steps')).toEqual([]);
    expect(response).toEqual(exitedWith('exit status 1'));
    expect(errorsOf(leader)).toContainEqual(
      expect.objectContaining({ message: expect.stringMatching(/so its process ends/) }),
    );
  });

  test('a timeout ends work that blocks, and the lease expires', async () => {
    await using deployment = await deploy(faulty, 40);
    const leader = await startFaulty(deployment, 'block', LONG_TERM_MS);
    const [blocked] = leader.processes;
    expect(await electionOf(deployment, 2)).toMatchObject({ reason: 'expired' });
    await workOf(deployment, 2);
    expect(await firstResponseOf(leader)).toBe('Task timed out after 40.00 seconds');
    await until('the process to end', () => !leader.processes.includes(blocked!));
  });

  test.for([
    { fault: 'exception', status: 'exit status 1', reason: 'crashed', isThrown: true },
    { fault: 'rejection', status: 'exit status 1', reason: 'crashed', isThrown: true },
    { fault: 'exit', status: 'exit status 3', reason: 'crashed', isThrown: false },
    { fault: 'kill', status: 'signal: killed', reason: 'expired', isThrown: false },
    { fault: 'exception with a child', status: 'exit status 1', reason: 'expired', isThrown: true },
  ] as const)(
    'after a crash by $fault, the term ends as $reason',
    async ({ fault, status, reason, isThrown }, { expect }) => {
      await using deployment = await deploy(faulty);
      const leader = await startFaulty(deployment, fault, LONG_TERM_MS);
      expect(await firstResponseOf(leader)).toEqual(exitedWith(status));
      const next = await electionOf(deployment, 2);
      await workOf(deployment, 2);

      const line = {
        message: 'Uncaught exception: The customer has no account.',
        error: { stack: expect.stringMatching(/at .*chargeCustomer/) },
      };
      const crashLines = errorsOf(leader).filter(({ message }) => `${message}`.startsWith('Uncaught'));
      expect.soft(crashLines).toMatchObject(isThrown ? [line] : []);
      expect.soft(leader.log.includes('top-secret'), "the log has the error's private fields").toBe(false);
      expect.soft(leader.log.length, 'the length of the log').toBeLessThan(20_000);
      const guardianSaid = jsonLinesOf(leader).find(({ service }) => service === 'guardian')?.message;
      expect(next.reason, `The guardian logged: ${guardianSaid}`).toBe(reason);
      if (fault === 'exception with a child') expect(guardianSaid).toMatch(/left to expire: a child process/);
    },
  );

  test.for([
    { tracer: 'Sentry', output: 'The customer has no account.' },
    { tracer: 'OpenTelemetry', output: '@opentelemetry/instrumentation-http' },
    { tracer: 'pino', output: 'The last line of pino' },
  ] as const)('a crash beside $tracer releases the lease', async ({ tracer, output }, { expect }) => {
    await using deployment = await deploy(faulty);
    using collector = await trace(deployment, tracer);
    const leader = await startFaulty(deployment, 'exception', LONG_TERM_MS);
    expect(await firstResponseOf(leader)).toEqual(exitedWith('exit status 1'));
    const next = await electionOf(deployment, 2);
    await workOf(deployment, 2);

    expect(guardianMessages(leader.log)).toEqual([expect.stringContaining('has released the lease')]);
    expect(next.reason).toBe('crashed');
    // Sentry handles the exception: it prints it as plain text, and then calls `process.exit(1)`.
    expect(errorsOf(leader)).toHaveLength(tracer === 'Sentry' ? 0 : 1);
    expect(leader.log.match(/^Error: The customer has no account/gm), 'plain reports').toHaveLength(1);
    expect(leader.log).not.toContain('top-secret');
    expect(tracer === 'pino' ? leader.log : collector.received.join(), "the tracer's own output").toContain(output);
  });
});
