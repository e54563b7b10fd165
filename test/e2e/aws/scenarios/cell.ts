/**
 * A deployed cell. The emulator runs no containers, so the gateways are local processes with a role's
 * credentials. A stock ZooKeeper client elects a leader through them.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { until } from '../../../support/until.js';
import type { Environment } from '../environment.js';
import { startGroup } from '../processes.js';
import { REGION } from '../signed.js';
import { type DeployedApp, deployApp } from './deployed-app.js';

const PROGRAM = join(packageRoot(), 'bin', 'tenure.ts');
const CANDIDATE = join(packageRoot(), 'examples', 'zookeeper', 'candidate.ts');

export const deployCell = (world: Environment): Promise<DeployedApp> => deployApp(world, 'Tenure-cell', 'cell');

export async function cell({ cloud, report }: Environment, { stack, outputs }: DeployedApp): Promise<void> {
  const { Table = '', GatewayArn = '' } = outputs;
  const types = (await cloud.resourcesOf(stack.name)).map((one) => one.ResourceType);
  for (const type of ['AWS::ECS::Service', 'AWS::ElasticLoadBalancingV2::LoadBalancer', 'AWS::CloudWatch::Dashboard']) {
    report.check(`the stack of the cell has its ${type}`, types.includes(type), types);
  }
  const { accessKeyId, secretAccessKey, sessionToken } = await cloud.assume(GatewayArn);
  const credentials = { AWS_ACCESS_KEY_ID: accessKeyId, AWS_SECRET_ACCESS_KEY: secretAccessKey };
  const env = { ...cloud.env(), ...credentials, AWS_SESSION_TOKEN: sessionToken, AWS_REGION: REGION };
  const start = (name: string, program: string, ...args: string[]) => {
    const log = join(cloud.folder, `${name}.log`);
    const group = startGroup(process.execPath, ['--import', 'tsx', program, ...args], { env, log });
    return { group, said: () => readFileSync(log, 'utf8') };
  };
  const serve = ['serve', '--table', Table, '--cell', 'shop', '--zookeeper', '0', '--json'];
  const gateways = ['gateway-1', 'gateway-2'].map((name) => start(name, PROGRAM, ...serve));
  const all = [...gateways];
  try {
    const addresses = await until('both gateways to serve', () => {
      const found = gateways.flatMap(({ said }) => /"zookeeper":"([^"]+)"/.exec(said())?.[1] ?? []);
      return found.length === 2 ? found : undefined;
    });
    const candidates = ['ada', 'ben'].map((name) => start(name, CANDIDATE, addresses.join(), name));
    all.push(...candidates);
    const leads = () => candidates.findIndex(({ said }) => / leads/.test(said()));
    const first = await until('a leader', () => (leads() < 0 ? undefined : { at: leads() }));
    report.check('a stock client leads through gateways with the rights of the role', true);
    candidates[first.at]!.group.child.kill('SIGKILL');
    await until('the next leader', () => / leads/.test(candidates[1 - first.at]!.said()));
    report.check('it is killed, and the next one leads', true);
  } finally {
    for (const { group } of all) await group.stop();
  }
}
