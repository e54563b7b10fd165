/** Deprecated names of `tenure/cloud` keep working. */
import { Role, ServicePrincipal } from 'aws-cdk-lib/aws-iam';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { expect, test } from 'vitest';
import * as cloud from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

/** The enabled rules and schedules that fire once a minute, by the function that they invoke. */
function ticksOf(template: Synthesised): Record<string, string[]> {
  const ticks: Record<string, string[]> = {};
  for (const [path, { Properties }] of Object.entries(template.resources)) {
    if (Properties?.ScheduleExpression !== 'rate(1 minute)' || Properties.State !== 'ENABLED') continue;
    for (const { Arn } of [Properties.Targets ?? Properties.Target].flat() as { Arn: unknown }[]) {
      const part = template.text(Arn).split('/')[1]!;
      ticks[part] = [...(ticks[part] ?? []), path];
    }
  }
  return ticks;
}

test('`tickRules` and `rule` have their old logical ids, and each function gets one tick a minute', () => {
  const stack = makeStack();
  const election = new cloud.ServerlessElection(stack, 'Election', {
    election: 'demo',
    candidates: 5,
    succession: 'ring',
  });
  const { tickRules } = election.reElection;
  expect(tickRules).toHaveLength(1);
  election.addHeartbeater();
  expect(election.reElection.tickRules).toHaveLength(2);
  expect(election.standbyCounter!.rule).toBe(election.standbyCounter!.rule);

  const template = new Synthesised(stack);
  expect(ticksOf(template)).toEqual({
    ...Object.fromEntries([...'ABCDE'].map((letter) => [`Heartbeater${letter}`, ['Election/ReElection/Tick1']])),
    HeartbeaterF: ['Election/ReElection/Tick2'],
    RollCall: ['Election/RollCall/Minute'],
  });
  expect(Object.keys(template.json.Resources)).toEqual(
    expect.arrayContaining([
      'ElectionReElectionTick148CE559C',
      'ElectionReElectionTick25F463002',
      'ElectionRollCallMinuteD6018D23',
    ]),
  );
});

test('the old class names and members refer to the new ones', () => {
  expect(cloud.OfficeEvents).toBe(cloud.LeadershipEvents);
  expect(cloud.ProofOfDeath).toBe(cloud.CrashRelease);
  expect(cloud.RollCall).toBe(cloud.StandbyCounter);
  const props = { election: 'demo', candidates: 1, mode: 'duty', succession: 'ring', crashRelease: true } as const;
  const election = new cloud.ServerlessElection(makeStack(), 'Election', props);
  expect(election.officeEvents).toBe(election.leadershipEvents);
  expect(cloud.SharedParts.of(election.table).officeEvents).toBe(election.leadershipEvents);
  expect(election.proofOfDeath).toBeInstanceOf(cloud.CrashRelease);
  expect(election.rollCall).toBeInstanceOf(cloud.StandbyCounter);
  expect(election.heartbeaters[0]!.mode).toBe('duty');
});

test('old and new names synthesise the same template', () => {
  const synthesise = (old: boolean) => {
    const stack = makeStack();
    const election = new cloud.ServerlessElection(stack, 'Election', {
      election: 'demo',
      candidates: 1,
      ...(old ? { mode: 'duty', proofOfDeath: true } : { mode: 'scheduled', crashRelease: true }),
    });
    for (const [index, grantor] of [election, election.watchdog!].entries()) {
      const role = new Role(stack, `Role${index}`, { assumedBy: new ServicePrincipal('ec2.amazonaws.com') });
      grantor[old ? 'grantMail' : 'grantSendTimers'](role);
    }
    const { registrar } = new cloud.TenureCluster(stack, 'Cluster', { cluster: 'shop' });
    registrar[old ? 'hearOfTasks' : 'enableCrashRelease']();
    const [a, b] = ['A', 'B'].map((id) => LambdaFunction.fromFunctionName(stack, id, id));
    new cloud.Monitoring(stack, 'Monitoring', {
      election: 'other',
      functions: old ? { undertaker: a, rollCall: b } : { crashRelease: a, standbyCounter: b },
    });
    return new Synthesised(stack).json;
  };
  expect(synthesise(true)).toEqual(synthesise(false));
});

test('an old and a new name with different values are refused', () => {
  const election = (props: Partial<cloud.ServerlessElectionProps>) => () =>
    new cloud.ServerlessElection(makeStack(), 'Election', { election: 'demo', candidates: 0, ...props });
  expect(election({ crashRelease: {}, proofOfDeath: {} })).not.toThrow();
  expect(election({ crashRelease: false, proofOfDeath: true })).toThrow(
    '`proofOfDeath` is the deprecated name of `crashRelease`, but they have different values. Remove `proofOfDeath`.',
  );
  const stack = makeStack();
  const [a, b] = ['A', 'B'].map((id) => LambdaFunction.fromFunctionName(stack, id, id));
  const functions = { standbyCounter: a, rollCall: b };
  expect(() => new cloud.Monitoring(stack, 'Monitoring', { election: 'demo', functions })).toThrow(
    'Remove `rollCall`.',
  );
});
