/** The parts of CloudFormation templates that an update must keep: stateful resources, outputs and exports. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Build, readJson, runProgram } from '../builds.js';

/** Resources that hold data or whose address others keep, with the properties whose change replaces them or their data. */
const STATEFUL: Record<string, string[]> = {
  'AWS::DynamoDB::GlobalTable': [
    'TableName',
    'KeySchema',
    'LocalSecondaryIndexes',
    'StreamSpecification',
    'MultiRegionConsistency',
  ],
  'AWS::DynamoDB::Table': ['TableName', 'KeySchema', 'LocalSecondaryIndexes', 'StreamSpecification'],
  'AWS::EC2::SecurityGroup': ['GroupName', 'GroupDescription', 'VpcId'],
  'AWS::ECS::Service': ['ServiceName', 'Cluster', 'LaunchType'],
  'AWS::ElasticLoadBalancingV2::Listener': ['LoadBalancerArn', 'Port'],
  'AWS::ElasticLoadBalancingV2::LoadBalancer': ['Name', 'Scheme', 'Type'],
  'AWS::Events::EventBus': ['Name'],
  'AWS::KMS::Key': ['KeySpec', 'KeyUsage'],
  'AWS::Lambda::Url': ['TargetFunctionArn'],
  'AWS::Logs::LogGroup': ['LogGroupName'],
  'AWS::S3::Bucket': ['BucketName'],
  'AWS::SecretsManager::Secret': ['Name'],
  'AWS::ServiceDiscovery::PrivateDnsNamespace': ['Name'],
  'AWS::ServiceDiscovery::Service': ['Name'],
  'AWS::SNS::Topic': ['TopicName', 'FifoTopic'],
  'AWS::SQS::Queue': ['QueueName', 'FifoQueue'],
  'AWS::SSM::Parameter': ['Name'],
};

export interface Template {
  readonly Resources?: Record<string, { Type: string; Properties?: Record<string, unknown> }>;
  readonly Outputs?: Record<string, { Value: unknown; Export?: { Name: string } }>;
}

/** Synthesizes the repository's app and the apps of `programs/synthesize.ts`. */
export async function describeStacks(build: Build): Promise<Record<string, unknown>> {
  const outdir = mkdtempSync(join(tmpdir(), 'tenure-stacks-'));
  try {
    await runProgram('synthesize.ts', build, outdir);
    const files = readdirSync(outdir).filter((file) => file.endsWith('.template.json'));
    return Object.fromEntries(files.sort().map((file) => [file.split('.')[0], lastingParts(readJson(outdir, file))]));
  } finally {
    rmSync(outdir, { recursive: true, force: true });
  }
}

export function lastingParts({ Resources = {}, Outputs = {} }: Template): Record<string, unknown> {
  const parts: Record<string, unknown> = {};
  for (const [id, { Type, Properties }] of Object.entries(Resources)) {
    // An unset property is recorded as null, because setting it also replaces the resource.
    const properties = STATEFUL[Type]?.map((name) => [name, Properties?.[name] ?? null]);
    if (properties) parts[`${Type} ${id}`] = Object.fromEntries(properties);
  }
  for (const [id, { Value, Export }] of Object.entries(Outputs)) {
    // CloudFormation refuses to remove or change an export that another stack imports.
    if (Export) parts[`export ${Export.Name}`] = JSON.stringify(Value);
    else parts[`output ${id}`] = true;
  }
  return parts;
}
