/** The scheduled rules of release 8c5b21f, which an app gets by reading `tickRules` or `rule`. */
import { expect, test } from 'vitest';
import { ServerlessElection } from '../../../lib/cloud/index.js';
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

test('the rules have their old logical ids, and each function gets one tick a minute', () => {
  const stack = makeStack();
  const election = new ServerlessElection(stack, 'Election', { election: 'demo', candidates: 5, succession: 'ring' });
  const { tickRules } = election.reElection;
  expect(tickRules).toHaveLength(1);
  election.addHeartbeater();
  expect(election.reElection.tickRules).toHaveLength(2);
  expect(election.rollCall!.rule).toBe(election.rollCall!.rule);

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
