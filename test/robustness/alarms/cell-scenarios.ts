/** A registry's gateways behind a load balancer, from the image that ships. A registry has every alarm of a cell. */
import assert from 'node:assert/strict';
import type { Stack } from 'aws-cdk-lib';
import { Vpc } from 'aws-cdk-lib/aws-ec2';
import { ContainerImage } from 'aws-cdk-lib/aws-ecs';
import { Cell } from 'tenure/cloud';
import { writeDockerfile, writePrograms } from '../../../lib/cloud/cell/image-context.js';
import type { Account } from '../../support/account/account.js';
import { scratchFolder } from '../../support/account/scratch.js';
import { isWrite } from '../../support/account/services/tables.js';
import { synthesise } from '../../support/account/synthesis.js';
import { MINUTE } from '../../support/account/timeline.js';
import { expectWidgets, settle } from './checks.js';
import { once, type Scenario, type SetUp } from './scenario.js';
import { type SingleFault, singleFault } from './single-fault.js';

const CONSUL_PORT = 8_500;
const EUREKA_PORT = 8_761;

function cellOf(name: string, gateways: number, image?: () => ContainerImage): SetUp {
  const props = { cell: 'shop', protocol: 'registry', registry: { token: false }, gateways } as const;
  const fill = (stack: Stack) =>
    new Cell(stack, 'Registry', { ...props, image: image?.(), vpc: new Vpc(stack, 'Vpc') });
  return { name: 'cell', kind: 'cell', assembly: once(() => synthesise(name, fill)) };
}

const PAIR = cellOf('Pair', 2);
/** Takes half the time, for the faults that one gateway shows. */
const SINGLE = cellOf('Single', 1);
const OWN_IMAGE: SetUp = { ...cellOf('OwnImage', 1, ownImage), name: 'cell with its own image' };

/** As `tenure cell image` writes it. */
function ownImage(): ContainerImage {
  const folder = scratchFolder();
  writeDockerfile(folder);
  writePrograms(folder);
  return ContainerImage.fromAsset(folder);
}

const gatewaysOf = ({ services }: Account) => services[0]!;
const tableOf = (account: Account) => account.resources('DynamoDB::GlobalTable')[0]!.name;

async function request(account: Account, port: number, method: string, path: string, body: string): Promise<void> {
  const headers = { 'content-type': 'application/json' };
  const response = await account.until(gatewaysOf(account).tasks[0]!.request(port, { method, path, headers, body }));
  assert.ok(response !== 'reset' && response.status < 300, `${method} ${path} failed: ${JSON.stringify(response)}`);
}

const put = (account: Account, key: string, value: string) =>
  request(account, CONSUL_PORT, 'PUT', `/v1/kv/${key}`, value);

function stopGateways(account: Account, left: number): void {
  gatewaysOf(account).capacity = left;
  for (const task of gatewaysOf(account).tasks.slice(left)) task.kill();
}

/** Every third write is throttled. */
function throttle(account: Account): void {
  let writes = 0;
  account.api.fault = ({ operation }) => (isWrite(operation) && writes++ % 3 === 0 ? 'throttle' : undefined);
}

async function fillQuota(account: Account): Promise<void> {
  const command = gatewaysOf(account).run([
    'cell',
    'quota',
    '--table',
    tableOf(account),
    '--cell',
    'shop',
    '--mb',
    '1',
  ]);
  assert.ok(await account.pass(MINUTE, () => !command.isAlive), '`tenure cell quota` did not end.');
  for (let key = 0; key < 7; key += 1) await put(account, `${key}`, 'x'.repeat(100_000));
}

/** Creates the cell with a log of 1,024 slots, because filling the usual 65,536 would take minutes. */
function shortenLog(account: Account): Promise<unknown> {
  const head = { format: { N: '1' }, machine: { S: 'registry/1' }, incarnation: { S: 'short' }, ring: { N: '1024' } };
  return account.tables.serve('PutItem', {
    TableName: tableOf(account),
    Item: { pk: { S: 'cell#shop' }, sk: { S: 'head' }, ...head },
  });
}

async function writeWithoutSnapshots(account: Account): Promise<void> {
  account.iam.deny(gatewaysOf(account).role, 'dynamodb:*', 'snap#*');
  for (let write = 0; write < 400; write += 1) await put(account, 'key', `${write}`);
}

/** The instances never renew their leases of 90 s. */
async function registerInstances(account: Account): Promise<void> {
  for (let number = 0; number < 20; number += 1) {
    const address = { instanceId: `web-${number}`, hostName: `web-${number}`, ipAddr: `10.0.1.${number}` };
    const instance = { ...address, app: 'WEB', status: 'UP', dataCenterInfo: { name: 'MyOwn' } };
    await request(account, EUREKA_PORT, 'POST', '/eureka/apps/WEB', JSON.stringify({ instance }));
  }
}

const report = (utilization: object) => (account: Account) =>
  Object.assign(gatewaysOf(account).utilization, utilization);

const LOST_PERMISSION: SingleFault = {
  title: 'a permission is lost',
  fires: { notServing: 5 },
  logged: [/denied|not authorized/i],
  inject: (account) => account.iam.deny(gatewaysOf(account).role, 'dynamodb:*'),
};

const FAULTS: readonly SingleFault[] = [
  { title: 'all gateways stop', fires: { noGateway: 4 }, inject: (account) => stopGateways(account, 0) },
  LOST_PERMISSION,
  { title: 'writes are throttled', fires: { throttled: 6 }, inject: throttle },
  { title: 'the data nears the quota', fires: { quota: 5 }, inject: fillQuota },
  {
    title: 'snapshots fail, and the log fills',
    fires: { snapshotOverdue: 10 },
    logged: [/denied|not authorized/i],
    prepare: shortenLog,
    inject: writeWithoutSnapshots,
  },
  { title: "Eureka's instances stop renewing", fires: { massExpiry: 4 }, inject: registerInstances },
  { title: 'memory is nearly full', fires: { memory: 7 }, inject: report({ MemoryUtilization: 90 }) },
  { title: 'the CPU is nearly full', fires: { cpu: 12 }, inject: report({ CPUUtilization: 90 }) },
];

async function healthy(account: Account): Promise<undefined> {
  const expectQuiet = await settle(account);
  await put(account, 'key', 'value');
  gatewaysOf(account).tasks[0]!.send({ is: 'signal', signal: 'SIGTERM' }); // ECS replaces it, as in a deployment
  await account.pass(7 * MINUTE);
  expectQuiet();
  expectWidgets(account, [
    'Gateways and clients',
    'Responses',
    'Nodes or keys',
    'Quota',
    'Ring usage',
    'Healthy gateways',
  ]);
}

export const CELL_SCENARIOS: readonly Scenario[] = [
  { setUp: PAIR, title: 'healthy', run: healthy },
  singleFault(PAIR, {
    title: 'one gateway stops',
    fires: { fewServing: 7, gatewaysMissing: 12 },
    inject: (account) => stopGateways(account, 1),
  }),
  ...FAULTS.map((fault) => singleFault(SINGLE, fault)),
  singleFault(OWN_IMAGE, LOST_PERMISSION),
];
