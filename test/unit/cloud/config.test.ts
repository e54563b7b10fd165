/** The app's settings: their sources, and the errors and warnings for invalid ones. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { readConfig } from '../../../bin/config.js';

const cdkJson = JSON.parse(readFileSync(new URL('../../../cdk.json', import.meta.url), 'utf8')) as {
  context: { tenure: object };
};

test('the committed cdk.json is valid and states the defaults', () => {
  expect(readConfig(cdkJson.context)).toMatchObject({ ...readConfig({}), leaseMs: 10_000, notices: 'on' });
  expect(readConfig({})).toEqual({
    stackName: 'Tenure-demo',
    election: 'demo',
    candidates: 3,
    mode: 'always',
    timeoutSeconds: 900,
    crashRelease: true,
    ecs: false,
    preferEcs: false,
    leaseApi: false,
    monitoring: true,
    removal: 'retain',
  });
});

test('the command line overrides the file, and its numbers, booleans and objects are parsed', () => {
  const context = {
    tenure: { election: 'billing', leaseMs: 5_000, region: 'eu-west-1' },
    'aws:cdk:enable-path-metadata': true,
    '@aws-cdk/core:newStyleStackSynthesis': true,
    leaseMs: '8000',
    election: '42',
    crashRelease: 'false',
    drift: '0.02',
    multiRegion: '{"replicas":["eu-west-2"],"witness":"eu-west-3"}',
  };
  expect(readConfig(context)).toMatchObject({
    leaseMs: 8_000,
    election: '42',
    crashRelease: false,
    drift: 0.02,
    region: 'eu-west-1',
    multiRegion: { replicas: ['eu-west-2'], witness: 'eu-west-3' },
  });
});

test('every invalid setting is reported, and unknown ones with the list of valid ones', () => {
  const wrong = {
    tenure: { leaseMS: 5_000, candidates: 99, mode: 'sometimes', timeoutSeconds: '900s' },
    removal: 'keep',
    multiRegion: '{"replicas":["mars-1"]}',
    alarmEmail: 'nobody',
  };
  let message = '';
  try {
    readConfig(wrong);
  } catch (error) {
    message = (error as Error).message;
  }
  expect(message).toContain('Invalid settings (`tenure` in cdk.json, or -c name=value):');
  for (const line of [
    '- candidates: Too big',
    '- mode: Invalid option: expected one of "always"|"scheduled"',
    '- timeoutSeconds: Invalid input: expected number, received string',
    '- removal: Invalid option: expected one of "retain"|"destroy"',
    '- multiRegion.replicas.0: must be a Region, e.g. "us-east-1"',
    '- alarmEmail: Invalid email address',
    '- unknown: leaseMS (did you mean leaseMs?). Valid settings: stackName, election,',
  ]) {
    expect(message).toContain(line);
  }
});

test.each([
  [{ proofOfDeath: 'false' }, 'unknown: proofOfDeath'],
  [{ tenure: { proofOfDeath: false } }, 'unknown: proofOfDeath'],
  [{ mode: 'duty' }, '- mode: '],
  [{ multiRegion: '{"replicas":["eu-west-2"],"allowOtherRegions":true}' }, 'unknown: multiRegion.allowOtherRegions'],
])('the removed setting in %j is refused', (context, message) => {
  expect(() => readConfig(context)).toThrow(message);
});

test.each([
  ['leaseMS', 'leaseMs'],
  ['alarm-email', 'alarmEmail'],
  ['ALARM_EMAIL', 'alarmEmail'],
  ['alarm:email', 'alarmEmail'],
  ['tenure:removal', 'removal'],
  ['tenure.leaseMs', 'leaseMs'],
  ['@tenure/lease-ms', 'leaseMs'],
  ['tenure:alarm', undefined],
  ['alarm-mail', undefined],
  ['multiRegion.witness', undefined],
])('the misspelled setting %s is refused, on the command line and in the file', (name, meant) => {
  const message = `unknown: ${name}${meant ? ` (did you mean ${meant}?)` : ''}. Valid settings`;
  expect(() => readConfig({ ...cdkJson.context, [name]: '1' })).toThrow(message);
  expect(() => readConfig({ tenure: { [name]: 1 } })).toThrow(message);
});

test('an alarm address is refused when monitoring is disabled', () => {
  expect(() => readConfig({ monitoring: 'false', alarmEmail: 'somebody@example.com' })).toThrow(
    '- alarmEmail: there are no alarms to email when `monitoring` is off',
  );
});

test('`ecs` is refused with settings that its container cannot follow', () => {
  expect(() => readConfig({ ecs: 'true', mode: 'scheduled' })).toThrow('- ecs: the container leads continuously');
  expect(() => readConfig({ ecs: 'true', drift: '0.05' })).toThrow('- ecs: all candidates need the same `drift`');
  expect(readConfig({ ecs: 'true', drift: '0.01' }).ecs).toBe(true);
  expect(readConfig({ leaseApi: 'true', mode: 'scheduled', drift: '0.05' }).leaseApi).toBe(true);
});

test('settings that are not an object are refused', () => {
  expect(() => readConfig({ tenure: 'demo' })).toThrow('must be an object, but are "demo"');
});

const NO_FUNCTIONS = { candidates: '0', monitoring: 'false', crashRelease: 'false', notices: 'off' };
test.each<[Record<string, unknown>, string[]]>([
  [{}, []],
  [{ 'acknowledged-issue-numbers': [1], 'cli-telemetry': false, 'availability-zones:region=eu-west-1': [] }, []],
  [{ memorySize: '256', timeoutSeconds: '600', leaseMs: '8000' }, []],
  [NO_FUNCTIONS, []],
  [{ candidates: '0', memorySize: '256', timeoutSeconds: '900', leaseMs: '8000' }, ['timeoutSeconds', 'memorySize']],
  [{ tenure: { candidates: [], timeoutSeconds: 600 } }, ['timeoutSeconds']],
  [{ candidates: '0', monitoring: 'false', mode: 'scheduled', renewMs: '2000', drift: '0.02' }, ['mode', 'renewMs']],
  [{ ...NO_FUNCTIONS, drift: '0.02' }, ['drift']],
  [{ ...NO_FUNCTIONS, leaseMs: '8000' }, ['leaseMs']],
  [{ ...NO_FUNCTIONS, ecs: 'true', leaseMs: '8000' }, []],
  [{ preferEcs: 'true' }, ['preferEcs']],
  [{ ecs: 'true', preferEcs: 'true' }, []],
  [{ ...NO_FUNCTIONS, leaseApi: 'true', leaseMs: '8000', drift: '0.02' }, []],
])('with cdk.json and %j, these settings are reported to have no effect: %j', (given, names) => {
  const warnings: string[] = [];
  readConfig({ ...cdkJson.context, ...given }, (message) => warnings.push(message));
  expect(warnings.map((message) => message.split(' has no effect')[0])).toEqual(names);
});
