/** The construct `JobAlarms`. The rehearsal of the alarms runs its bundle under its role. */
import { TableV2 } from 'aws-cdk-lib/aws-dynamodb';
import { Key } from 'aws-cdk-lib/aws-kms';
import { Topic } from 'aws-cdk-lib/aws-sns';
import { expect, test } from 'vitest';
import { JobAlarms, LeaseTable, ScheduledJob } from '../../../lib/cloud/index.js';
import { makeStack, Synthesised } from './template.js';

const KEY = 'arn:aws:kms:eu-west-1:123456789012:key/abc';

test("it may only read its job's items, and decrypt an imported table", () => {
  const stack = makeStack({ region: 'eu-west-1' });
  const encryptionKey = Key.fromKeyArn(stack, 'Key', KEY);
  const imported = TableV2.fromTableAttributes(stack, 'Imported', { tableName: 'leases', encryptionKey });
  new JobAlarms(stack, 'Alarms', { job: 'report', table: LeaseTable.fromTable(stack, 'Leases', imported) });
  expect(new Synthesised(stack).permissions()['Alarms/Check/Role']).toEqual([
    expect.stringMatching(/^logs:CreateLogStream, logs:PutLogEvents on Alarms\/Check\/Logs/),
    `kms:Decrypt, kms:DescribeKey on ${KEY}`,
    expect.stringMatching(/^dynamodb:GetItem on \S+table\/leases if .*LeadingKeys":\["election#report"\]/),
  ]);
});

test('it has the alarms of a ScheduledJob, and notifies the topic', () => {
  const alarmsOf = (isOnServers: boolean): object[] => {
    const stack = makeStack();
    const common = { job: 'report', table: new LeaseTable(stack, 'Leases') };
    const topic = new Topic(stack, 'Pager');
    const work = { entry: 'examples/scheduled-job/report.ts' };
    if (isOnServers) new JobAlarms(stack, 'Job', { ...common, topic });
    else new ScheduledJob(stack, 'Job', { ...common, work, schedule: '@daily', monitoring: { topic } });
    return Object.values(new Synthesised(stack).of('AWS::CloudWatch::Alarm')).map(({ Properties }) => {
      const { AlarmDescription, WarmUpConfiguration, ...condition } = Properties;
      return condition;
    });
  };
  const alarms = alarmsOf(true);
  expect(alarms).toMatchObject([{ AlarmActions: [{}] }, { AlarmActions: [{}] }]);
  expect(alarms).toEqual(alarmsOf(false));
});

test('each description has the three commands, also beside a runbook', () => {
  const stack = makeStack();
  const runbook = 'https://wiki.example.com/platform/runbooks/tenure/operations/on-call/pages#';
  const job = 'payments-reconciler-prod';
  new JobAlarms(stack, 'Alarms', { job, table: new LeaseTable(stack, 'Leases'), runbook });
  const template = new Synthesised(stack);
  const [failed, didNotRun] = Object.values(template.of('AWS::CloudWatch::Alarm')).map(({ Properties }) =>
    template.text(Properties.AlarmDescription),
  );
  const commands = [`status ${job} --table Leases`, `run ${job} --unfinished\``, `dismiss ${job}\``];
  for (const text of [failed, didNotRun])
    for (const command of commands) expect(text).toContain(`\`tenure job ${command}`);
  expect(didNotRun).toContain('aws logs tail Alarms/Check/Logs');
});

test('a wrong table, name or alarm is refused with its remedy', () => {
  const stack = makeStack();
  const props = { job: 'report', table: new LeaseTable(stack, 'Leases') };
  const add = (id: string, more: object) => () => new JobAlarms(stack, id, { ...props, ...more });
  expect(add('A', { table: props.table.table })).toThrow(/`table` must be a lease table.*LeaseTable\.fromTable/);
  expect(add('B', { table: undefined })).toThrow(/must be a lease table, but is undefined/);
  expect(add('C', { job: 'two words' })).toThrow(/a job/);
  expect(add('D', { alarms: { noLeader: false } })).toThrow(/Known alarms: failed, didNotRun/);
});
