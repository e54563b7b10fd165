/** An alarm's description leads to each of its causes, and names only what was deployed. */
import { mkdtempSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { ScheduledJob, ServerlessElection } from '../../../lib/cloud/index.js';
import type { TemplateKind } from '../../../lib/names/templates.js';
import type { Template } from '../../../scripts/templates/cloudformation.js';
import { MAX_NAME_CHARS } from '../../../scripts/templates/inputs.js';
import { synthesise } from '../../../scripts/templates/synthesis.js';
import { makeStack, Synthesised } from './template.js';

const ALL = synthesise(mkdtempSync(join(tmpdir(), 'descriptions-')), { bundles: false });
const REGION = 'ap-southeast-7';

type Value = string | { Ref: string } | { 'Fn::Join': [string, Value[]] };

/** Each name starts with its logical id, and is as long as in a stack whose own name has the full 128 characters. */
function render(template: Template, value: Value): string {
  if (typeof value === 'string') return value;
  if ('Fn::Join' in value) return value['Fn::Join'][1].map((part) => render(template, part)).join('');
  const id = value.Ref;
  if (id === 'AWS::Region') return REGION;
  if (id === 'Name') return id.padEnd(MAX_NAME_CHARS, '_');
  const isFunction = template.Resources[id]!.Type === 'AWS::Lambda::Function';
  return id.padEnd(isFunction ? 64 : 128 + `-${id}-`.length + 13, '_');
}

function descriptionsOf(kind: TemplateKind): Record<string, string> {
  const { template } = ALL.find((one) => one.kind === kind)!;
  const alarms = Object.entries(template.Resources).filter(([, { Type }]) => Type === 'AWS::CloudWatch::Alarm');
  return Object.fromEntries(
    alarms.map(([id, { Properties }]) => [id, render(template, Properties.AlarmDescription as Value)]),
  );
}

test.each<[TemplateKind, RegExp]>([
  ['election', /noTick|minute tick|heartbeater|ECS|function errors/],
  ['function-job', /loaded|task|container/],
  ['container-job', /loaded|threw|invoked/],
])('those of %s fit with the longest names, and name no part that it lacks', (kind, lacking) => {
  expect.hasAssertions();
  for (const text of Object.values(descriptionsOf(kind))) {
    expect(text.length, text).toBeLessThanOrEqual(1_024);
    expect(text).not.toMatch(lacking);
  }
});

test.each<[TemplateKind, string]>([
  ['function-job', "the invoked function's own log"],
  ['container-job', "the container's own log"],
])('those of %s start with the log, because the status cannot show an invalid input', (kind, ownLog) => {
  const { JobFailedAlarm, JobDidNotRunAlarm } = descriptionsOf(kind);
  for (const text of [JobFailedAlarm, JobDidNotRunAlarm]) {
    expect(text).toMatch(/FIRST [^`]*`aws logs tail JobLogs_+ .* THEN run `tenure job status /);
    expect(text).toMatch(/`tenure job run Name_+ --unfinished`.*`tenure job dismiss Name_+`/);
  }
  expect(JobFailedAlarm).toContain(ownLog);
  expect(JobDidNotRunAlarm).toMatch(/function JobFunction_+ is not throttled/);
});

test("an election's cover the causes that are not its candidates' fault", () => {
  const { NoLeaderAlarm, FlappingAlarm, MarginTooSmallAlarm, TermFellAlarm, DeadLettersAlarm } =
    descriptionsOf('election');
  expect(NoLeaderAlarm).toMatch(/renewedAt is recent.* LeaderCheckFunction_/);
  expect(FlappingAlarm).toContain('revoked: an operator');
  for (const text of [NoLeaderAlarm, FlappingAlarm]) expect(text).toContain('throttled');
  expect(DeadLettersAlarm).toContain('ERROR_MESSAGE');
  for (const text of [MarginTooSmallAlarm, TermFellAlarm]) expect(text).toContain('other elections of this name');
});

test.each([
  [undefined, /get-item.*paused/],
  ['https://wiki.example.com/tenure#', /get-item/],
])('with the runbook %s, the advice on a pause does not push out the step that reads the record', (runbook, steps) => {
  const stack = makeStack();
  const work = { entry: 'examples/serverless-election/work.ts' };
  new ServerlessElection(stack, 'E', { election: 'payments-reconciler-prod', work, monitoring: { runbook } });
  const template = new Synthesised(stack);
  expect(template.text(template.resources['E/Monitoring/NoLeader']!.Properties.AlarmDescription)).toMatch(steps);
});

test('the constructs keep the advice for the parts that they have, also beside a runbook', () => {
  const stack = makeStack();
  const runbook = 'https://wiki.example.com/platform/runbooks/tenure/operations/on-call/pages#';
  const monitoring = { runbook, series: 'both' } as const;
  new ServerlessElection(stack, 'Billing', { election: 'billing', crashRelease: true, monitoring });
  const work = { entry: 'examples/scheduled-job/report.ts' };
  new ScheduledJob(stack, 'Report', { job: 'r'.repeat(64), work, schedule: '@daily', monitoring: { runbook } });
  const template = new Synthesised(stack);
  const text = (path: string): string => template.text(template.resources[path]!.Properties.AlarmDescription);
  expect(text('Billing/Monitoring/NoLeader')).toMatch(/noTick.* FIRST invoke a candidate/);
  expect(text('Billing/Monitoring/Flapping')).toMatch(/function errors.* ECS service/);
  for (const alarm of ['NoLeader', 'Flapping']) expect(text(`Billing/Monitoring/${alarm}`)).toContain('throttled');
  expect(text('Billing/Monitoring/TermFell')).toMatch(/UpdateItem\. Runbook/);
  expect(text('Report/Monitoring/Failed')).toMatch(/cannot be loaded.*`tenure job status/);
  expect(text('Report/Monitoring/DidNotRun')).toMatch(/schedule is enabled.*`tenure job status/);
});
