/** Every role of an election, compared in full. No policy has a wildcard or allows an invocation loop. */
import { RemovalPolicy } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { ManagedPolicy } from 'aws-cdk-lib/aws-iam';
import { Key } from 'aws-cdk-lib/aws-kms';
import { expect, test } from 'vitest';
import { ServerlessElection } from '../../../lib/cloud/index.js';
import { makeDemo, makeStack, Synthesised } from './template.js';

const OWN = 'if {"ForAllValues:StringEquals":{"dynamodb:LeadingKeys":["election#demo"]}}';
/** One watchdog serves all elections of the table. */
const ALL =
  'if {"ForAllValues:StringLike":{"dynamodb:LeadingKeys":["election#*"]},"ForAllValues:StringNotLike":{"dynamodb:LeadingKeys":["election#lock#*"]}}';
const LEASES = 'Election/Leases/Table.Arn';
const DEAD = 'sqs:SendMessage on Election/Leases/Shared/DeadLetters.Arn';
const logs = (part: string) => `logs:CreateLogStream, logs:PutLogEvents on Election/${part}/Logs.Arn`;

const heartbeater = (letter: string) => [
  logs(`Heartbeater${letter}/Heartbeater`),
  `dynamodb:GetItem, dynamodb:UpdateItem, dynamodb:ConditionCheckItem on ${LEASES} ${OWN}`,
  'sqs:SendMessage on Election/Leases/Shared/Watchdog/Notices.Arn',
  DEAD,
];
/** EventBridge Scheduler may invoke only these functions. */
const tick = (...letters: string[]) => ({
  'Election/ReElection/Tick/Role': [
    DEAD,
    ...letters.map((one) => `lambda:InvokeFunction on Election/Heartbeater${one}/Heartbeater/Function.Arn`),
  ],
});
const REST = {
  'Election/Leases/Shared/Watchdog/Watchdog/Role': [
    logs('Leases/Shared/Watchdog/Watchdog'),
    `dynamodb:GetItem, dynamodb:UpdateItem on ${LEASES} ${ALL}`,
    DEAD,
    'sqs:ReceiveMessage, sqs:DeleteMessage, sqs:GetQueueAttributes on Election/Leases/Shared/Watchdog/Notices.Arn',
  ],
  'Election/Leases/Shared/OfficeEvents/Publisher/Role': [
    logs('Leases/Shared/OfficeEvents/Publisher'),
    'dynamodb:DescribeStream, dynamodb:GetRecords, dynamodb:GetShardIterator, dynamodb:ListStreams on ' +
      'Election/Leases/Table.StreamArn',
    'events:PutEvents on Election/Leases/Shared/OfficeEvents/Bus.Arn',
    DEAD,
  ],
  'Election/ProofOfDeath/Undertaker/Role': [
    logs('ProofOfDeath/Undertaker'),
    `dynamodb:GetItem, dynamodb:UpdateItem on ${LEASES} ${OWN}`,
    DEAD,
  ],
};

test('every role of the app has exactly these permissions', () => {
  const count = 'dynamodb:UpdateItem on Work.Arn';
  expect(new Synthesised(makeDemo()).permissions()).toEqual({
    ...REST,
    ...tick('A', 'B', 'C'),
    'Election/HeartbeaterA/Heartbeater/Role': [...heartbeater('A'), count],
    'Election/HeartbeaterB/Heartbeater/Role': [...heartbeater('B'), count],
    'Election/HeartbeaterC/Heartbeater/Role': [...heartbeater('C'), count],
  });
});

/** The permissions that a key adds for users of the table, of logs, of queues, and of environment variables. */
const environmentKey = 'kms:Decrypt on Key.Arn';
const tableKey =
  'kms:Decrypt, kms:DescribeKey, kms:Encrypt, kms:GenerateDataKey, kms:ReEncryptFrom, kms:ReEncryptTo on Key.Arn';
const logKey = `${tableKey} if {"StringEquals":{"kms:ViaService":"logs.eu-west-1.amazonaws.com"}}`;
const sendKey = 'kms:Decrypt, kms:GenerateDataKey on Key.Arn';
const NETWORK =
  'ec2:CreateNetworkInterface, ec2:DescribeNetworkInterfaces, ec2:DescribeSubnets, ec2:DeleteNetworkInterface, ' +
  'ec2:AssignPrivateIpAddresses, ec2:UnassignPrivateIpAddresses on *';

/** An election with the user's own VPC, key and permissions boundary. */
function hardened() {
  const stack = makeStack({ region: 'eu-west-1' });
  const election = new ServerlessElection(stack, 'Election', {
    election: 'demo',
    candidates: 1,
    vpc: new Vpc(stack, 'Vpc', { maxAzs: 2, restrictDefaultSecurityGroup: false }),
    encryptionKey: new Key(stack, 'Key'),
    permissionsBoundary: ManagedPolicy.fromAwsManagedPolicyName('PowerUserAccess'),
    crashRelease: true,
    removalPolicy: RemovalPolicy.DESTROY,
  });
  return { stack, election };
}

test('with a VPC and a key, each role may also use those', () => {
  const { stack } = hardened();
  const permissions = new Synthesised(stack).permissions();
  const sorted = (lines: string[]) => [...new Set(lines)].sort();
  const found = Object.fromEntries(Object.entries(permissions).map(([role, lines]) => [role, sorted(lines)]));
  expect(found).toEqual({
    // The key also encrypts the schedules.
    'Election/ReElection/Tick/Role': sorted([...tick('A')['Election/ReElection/Tick/Role'], environmentKey, sendKey]),
    'Election/HeartbeaterA/Heartbeater/Role': sorted([
      ...heartbeater('A'),
      NETWORK,
      logKey,
      environmentKey,
      tableKey,
      sendKey,
    ]),
    'Election/Leases/Shared/Watchdog/Watchdog/Role': sorted([
      ...REST['Election/Leases/Shared/Watchdog/Watchdog/Role'],
      NETWORK,
      logKey,
      environmentKey,
      tableKey,
      sendKey,
    ]),
    'Election/Leases/Shared/OfficeEvents/Publisher/Role': sorted([
      ...REST['Election/Leases/Shared/OfficeEvents/Publisher/Role'],
      NETWORK,
      logKey,
      environmentKey,
      'kms:Decrypt, kms:DescribeKey on Key.Arn',
      sendKey,
    ]),
    'Election/ProofOfDeath/Undertaker/Role': sorted([
      ...REST['Election/ProofOfDeath/Undertaker/Role'],
      NETWORK,
      logKey,
      environmentKey,
      tableKey,
      sendKey,
    ]),
  });
});

test('no action or resource is a wildcard, except the network interfaces of a VPC', () => {
  for (const stack of [hardened().stack, makeDemo()]) {
    const lines = Object.values(new Synthesised(stack).permissions()).flat();
    // A condition may have a wildcard, to cover all elections of the table.
    const actions = lines.map((line) => line.split(' if ')[0]!);
    expect(actions.filter((line) => line.includes('*') && line !== NETWORK)).toEqual([]);
  }
});

test('every role has the permissions boundary', () => {
  const roles = Object.values(new Synthesised(hardened().stack).of('AWS::IAM::Role'));
  expect(roles).toHaveLength(5);
  for (const { Properties } of roles) {
    expect(JSON.stringify(Properties.PermissionsBoundary)).toContain('policy/PowerUserAccess');
  }
});

test('no function may write to a queue or table that invokes it, so no invocation loop can form', () => {
  for (const stack of [hardened().stack, makeDemo()]) {
    const template = new Synthesised(stack);
    const permissions = template.permissions();
    const mappings = Object.values(template.of('AWS::Lambda::EventSourceMapping'));
    expect(mappings).toHaveLength(2);
    for (const { Properties } of mappings) {
      const source = template.text(Properties.EventSourceArn).replace(/\.(Arn|StreamArn)$/, '');
      const role = template.text(Properties.FunctionName).replace(/\/Function$/, '/Role');
      const may = permissions[role]!.filter((line) => line.includes(`${source}.Arn`));
      expect(may.filter((line) => /SendMessage|UpdateItem|PutItem|DeleteItem/.test(line))).toEqual([]);
    }
    // Consumers of the bus cannot publish to it, and the publisher cannot change the leader.
    for (const lines of Object.values(permissions)) {
      const putsEvents = lines.some((line) => line.startsWith('events:PutEvents'));
      if (putsEvents) expect(lines.filter((line) => line.includes('dynamodb:UpdateItem'))).toEqual([]);
    }
    // Nothing consumes the dead letters.
    expect(mappings.map(({ Properties }) => template.text(Properties.EventSourceArn))).not.toContain(
      'Election/Leases/Shared/DeadLetters.Arn',
    );
  }
});

test('only Lambda can assume the roles of functions, and only EventBridge Scheduler the role of the tick', () => {
  for (const [path, { Properties }] of Object.entries(new Synthesised(hardened().stack).of('AWS::IAM::Role'))) {
    const Service = path.endsWith('/Tick/Role') ? 'scheduler.amazonaws.com' : 'lambda.amazonaws.com';
    expect(Properties.AssumeRolePolicyDocument).toMatchObject({
      Statement: [{ Action: 'sts:AssumeRole', Effect: 'Allow', Principal: { Service } }],
    });
  }
});
