/**
 * Synthesizes apps that use each construct of the build, and then the build's own app. Snapshots hold the logical ids of these
 * stacks, so add new stacks and leave the existing ones as they are.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type * as Cdk from 'aws-cdk-lib';
import type * as Cloud from 'tenure/cloud';
import { load, programInput, readJson } from '../builds.js';

const { build, input: outdir } = programInput<string>();
const NO_BUNDLING = { 'aws:cdk:bundling-stacks': [] };
const env = { account: '111111111111', region: 'us-east-1' };
process.env.CDK_VALIDATION = 'false';

const cdk: typeof Cdk = createRequire(join(build.root, 'package.json'))('aws-cdk-lib');
const cloud: typeof Cloud = await load(build, 'tenure/cloud');
const app = new cdk.App({ outdir, context: NO_BUNDLING });
const stack = (name: string) => new cdk.Stack(app, name, { env });
const image = cdk.aws_ecs.ContainerImage.fromRegistry('app');

/** A task in a stack of its own: connecting it creates exports. */
function taskIn(name: string): Cdk.aws_ecs.FargateTaskDefinition {
  const task = new cdk.aws_ecs.FargateTaskDefinition(stack(name), 'Task', { memoryLimitMiB: 2048, cpu: 1024 });
  task.addContainer('app', { image });
  return task;
}

function electionForOtherStacks(): void {
  const election = new cloud.ServerlessElection(stack('Shared'), 'Billing', { election: 'billing', candidates: 0 });
  election.connect(taskIn('Service'));
  new cdk.aws_events.Rule(stack('Listener'), 'Changed', {
    eventBus: election.bus,
    eventPattern: { source: ['tenure'] },
  });
  election.shareAt('/tenure/billing');
}

function electionsOnOneTable(): void {
  const scope = stack('OneTable');
  const table = new cloud.LeaseTable(scope, 'Leases');
  new cloud.ServerlessElection(scope, 'A', {
    election: 'a',
    table,
    candidates: [{ id: 'ada' }],
    succession: 'seniority',
  });
  new cloud.ServerlessElection(scope, 'B', { election: 'b', table, candidates: 1, mode: 'scheduled', leaseMs: 30_000 });
  const api = new cloud.LeaseApi(scope, 'Api', { table, elections: ['a'] });
  api.grantInvoke(taskIn('Caller').taskRole);
}

function multiRegionElection(): void {
  const multiRegion = { replicas: ['us-east-2'], witness: 'us-west-2' };
  new cloud.ServerlessElection(stack('MultiRegion'), 'Global', { election: 'global', candidates: 1, multiRegion });
}

function separateConstructs(): void {
  const scope = stack('Separate');
  const table = new cloud.LeaseTable(scope, 'Leases');
  const own = { election: 'billing', table };
  const deadLetterQueue = new cdk.aws_sqs.Queue(scope, 'DeadLetters');
  const watchdog = new cloud.Watchdog(scope, 'Watchdog', own);
  const { bus } = new cloud.LeadershipEvents(scope, 'Events', own);
  const heartbeater = new cloud.Heartbeater(scope, 'Ada', { ...own, candidate: 'ada', watchdog, deadLetterQueue });
  new cloud.ReElection(scope, 'ReElection', { election: 'billing', bus, heartbeaters: [heartbeater], deadLetterQueue });
  new cloud.CrashRelease(scope, 'ProofOfDeath', own);
  new cloud.StandbyCounter(scope, 'RollCall', own);
  new cloud.Monitoring(scope, 'Monitoring', own);
}

function cluster(): void {
  const shop = new cloud.TenureCluster(stack('Cluster'), 'Shop', { cluster: 'shop' });
  const pool = shop.addPool('sums');
  pool.addLambdaWorker();
  pool.connect(taskIn('Worker'));
}

function cell(): void {
  const scope = stack('Cell');
  const vpc = new cdk.aws_ec2.Vpc(scope, 'Vpc', { maxAzs: 2 });
  new cloud.Cell(scope, 'Shop', { cell: 'shop', vpc, image }).grantGateway(taskIn('Gateway').taskRole);
}

/** Each protocol, standalone with and without TLS, and as a sidecar in another stack. */
function cellsOfEachProtocol(): void {
  const scope = stack('Protocols');
  const vpc = new cdk.aws_ec2.Vpc(scope, 'Vpc', { maxAzs: 2 });
  const cluster = new cdk.aws_ecs.Cluster(scope, 'Cluster', { vpc });
  const secret = cdk.aws_ecs.Secret.fromSecretsManager(new cdk.aws_secretsmanager.Secret(scope, 'Secret'));
  const tls = { key: secret, cert: secret };
  const variants: Record<string, Partial<Cloud.CellProps>> = {
    ZooKeeper: { zookeeper: { jaas: secret } },
    Etcd: { protocol: 'etcd' },
    EtcdTls: { protocol: 'etcd', etcd: { tls } },
    Registry: { protocol: 'registry', registry: { token: false } },
    RegistryTls: { protocol: 'registry', registry: { token: secret, tls } },
  };
  for (const [cell, props] of Object.entries(variants)) {
    const standalone = new cloud.Cell(scope, cell, { ...props, cell, vpc, image });
    const client = taskIn(`${cell}Client`).defaultContainer!;
    client.addEnvironment('ADDRESS', standalone.address!);
    if (cell.endsWith('Tls')) continue;
    const taskDefinition = taskIn(`${cell}Sidecar`);
    const service = new cdk.aws_ecs.FargateService(taskDefinition.stack, 'Service', { cluster, taskDefinition });
    for (const one of [standalone, new cloud.Cell(scope, `${cell}Alone`, { ...props, cell, image })]) {
      one.addSidecar(taskDefinition, one === standalone ? {} : { port: 12_000 });
      one.allowPeers(service);
    }
  }
}

electionForOtherStacks();
electionsOnOneTable();
multiRegionElection();
separateConstructs();
cluster();
cell();
cellsOfEachProtocol();
app.synth();

// As under the CDK CLI, the build's own app synthesizes itself when the process ends.
const { app: command, context } = readJson(build.root, 'cdk.json');
Object.assign(process.env, {
  CDK_OUTDIR: outdir,
  CDK_CONTEXT_JSON: JSON.stringify({ ...context, ...NO_BUNDLING }),
  CDK_DEFAULT_ACCOUNT: env.account,
  CDK_DEFAULT_REGION: env.region,
});
await import(pathToFileURL(join(build.root, command.split(' ').at(-1))).href);
