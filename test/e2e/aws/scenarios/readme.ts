/**
 * A new user's first hour, in an account that is not bootstrapped. The commands are read from the README,
 * from the app's page and from what `cdk deploy` prints.
 */
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { commandsIn } from '../../../support/markdown.js';
import { codeAt, sectionOf } from '../../../support/markers.mjs';
import { until } from '../../../support/until.js';
import { Clone } from '../clone.js';
import type { Environment } from '../environment.js';
import { inventory } from '../inventory.js';
import { linesOf } from '../logs.js';
import { type Group, startGroup } from '../processes.js';
import { REGION } from '../signed.js';
import { Stack } from '../stack.js';
import { Watch } from '../watch.js';

const STACK = 'Tenure-demo';
/** The emulator's first tick comes late. */
const FIRST_LEADER_LIMIT_MS = 150_000;
const TURN_LIMIT_MS = 60_000;

type Outputs = Readonly<Record<string, string>>;

/** The commands of a section's blocks, without the `&&` that chains each to the next. */
const linesIn = (section: string): string[] =>
  commandsIn(section)
    .flatMap((block) => block.trim().split('\n'))
    .map((line) => line.replace(/ &&(?= *(#|$))/, ''));

/** The outputs, as `cdk deploy` prints them. */
function outputsIn(printed: string): Outputs {
  const lines = [...printed.matchAll(new RegExp(`^${STACK}\\.(\\w+) = (.*)$`, 'gm'))];
  return Object.fromEntries(lines.map(([, name, value]) => [name, value]));
}

export async function readme(world: Environment): Promise<void> {
  const { cloud, report } = world;
  const section = sectionOf('aws-demo');
  const [install, bootstrap, deploy, destroy, ...others] = linesIn(section);
  report.equal('the README installs, and has three more commands', [install, others], ['npm ci', []]);
  const clone = new Clone(cloud);
  clone.linkDependencies();
  await clone.run(bootstrap!);
  const before = await inventory(cloud);
  report.log(`${deploy} ...`);
  const outputs = outputsIn(await clone.run(deploy!));
  const named = section.match(/(?<=`)[A-Z]\w+(?=`)/g) ?? [];
  report.equal(
    'it prints the outputs that the README names',
    named.filter((name) => name in outputs),
    ['DashboardUrl', 'FailoverCommand'],
  );
  const { Dashboard = '', DashboardUrl = '' } = outputs;
  const exists = (await inventory(cloud)).includes(`dashboard ${Dashboard}`);
  const isNamed = DashboardUrl.includes(Dashboard) && DashboardUrl.includes(REGION);
  report.check("the URL names the stack's dashboard and Region", exists && isNamed, DashboardUrl);

  await firstFailover(world, clone, outputs);
  await takeTurns(world, clone);

  report.log(`${destroy} ...`);
  const destroyedAt = Date.now();
  cloud.deletions.set(STACK, destroyedAt);
  await clone.run(destroy!);
  const left = (await inventory(cloud, destroyedAt)).filter((thing) => !before.includes(thing));
  report.equal('the removal leaves nothing', left, []);
}

async function firstFailover(world: Environment, clone: Clone, outputs: Outputs): Promise<void> {
  const { cloud, report } = world;
  const stack = await Stack.of(cloud, STACK);
  const watch = new Watch(cloud.dynamodb, stack.table, stack.election);
  const { record } = await watch
    .until('the first leader', ({ holder, beat }) => holder !== undefined && beat > 0, {
      limitMs: FIRST_LEADER_LIMIT_MS,
    })
    .finally(() => watch.stop());
  const status = await clone.run(outputs.StatusCommand!);
  report.check('StatusCommand names the leader', status.includes(record.holder!), status);
  await failover(world, clone, outputs, record.holder!);
  await until("the failover's metric in the publisher's log", async () =>
    (await linesOf(cloud.account, stack.publisher.logGroup)).some(({ message }) => message.includes('"FailoverTime"')),
  );
  report.check('the publisher counts it as a failover', true);
}

async function failover({ report }: Environment, clone: Clone, outputs: Outputs, leader: string): Promise<void> {
  const said = await clone.run(outputs.FailoverCommand!);
  const result = /^\S+ (took over from \S+|was elected again) in term \d+ of demo, [\d.]+ s after .*$/m.exec(said)?.[0];
  const isRight = result !== undefined && said.includes(`Revoked ${leader},`);
  report.check(`FailoverCommand makes ${leader} fail: ${result}`, isRight, said);
}

/** Without Docker the image cannot be published, so the ECS part is only synthesised, and its command runs here. */
async function takeTurns(world: Environment, clone: Clone): Promise<void> {
  const { report } = world;
  const [deploy = ''] = codeAt('aws-demo-with-container').split('\n');
  report.log(`${deploy}, without the container ...`);
  const deployed = outputsIn(await clone.run(deploy.replace(' -c ecs=true', '')));
  await clone.run(deploy.replace('cdk deploy', 'cdk synth --quiet'));
  const { container, TurnOfContainer } = await startContainer(world, clone);
  const turn = async (command: string, candidate: string): Promise<void> => {
    const said = await clone.run(command);
    report.check(`${candidate} gets its turn`, new RegExp(`^${candidate} (already )?leads demo`, 'm').test(said), said);
  };
  let curl: Group | undefined;
  try {
    await until('the container to campaign', () => container.output.includes('campaigning for demo'));
    await turn(TurnOfContainer, 'demo-ecs');
    await until("the container's work", () => container.output.includes('working in term'));
    await turn(deployed.TurnOfFunction!, 'demo-a');
    const started = clone.start(deployed.TurnOfCurl!, { CURL_OPTIONS: `--config ${routeToEmulator(world)}` });
    curl = started;
    await until('curl to get its turn', () => started.output.includes('demo-curl leads demo in term'), {
      limitMs: TURN_LIMIT_MS,
    });
    await failover(world, clone, deployed, 'demo-curl');
    report.check('curl has stopped its work', /term \d+ is over: superseded/.test(curl.output), curl.output);
    await turn(TurnOfContainer, 'demo-ecs');
    await failover(world, clone, deployed, 'demo-ecs');
    report.check('the container has stopped its work', container.output.includes('(revoked'), container.output);
  } finally {
    await curl?.stop();
    await container.stop();
  }
}

/** Starts the synthesised task's command from its image's files, on the deployed table. */
async function startContainer(
  { cloud }: Environment,
  clone: Clone,
): Promise<{ container: Group; TurnOfContainer: string }> {
  const assembly = join(clone.folder, 'cdk.out');
  const readJson = (kind: string) => JSON.parse(readFileSync(join(assembly, `${STACK}.${kind}.json`), 'utf8'));
  const resources = await cloud.resourcesOf(STACK);
  const resolve = (value: string | { Ref?: string; 'Fn::Join'?: [string, string[]] }): string => {
    if (typeof value === 'string') return value;
    if (value['Fn::Join']) return value['Fn::Join'][1].map(resolve).join(value['Fn::Join'][0]);
    return resources.find(({ LogicalResourceId }) => LogicalResourceId === value.Ref)!.PhysicalResourceId!;
  };
  const { Resources, Outputs } = readJson('template');
  const taskId = Object.keys(Resources).find((id) => Resources[id].Type === 'AWS::ECS::TaskDefinition')!;
  const command: string[] = Resources[taskId].Properties.ContainerDefinitions[0].Command.map(resolve);
  const [image] = Object.values<{ source: { directory: string } }>(readJson('assets').dockerImages);
  const program = join(assembly, image!.source.directory, 'tenure.mjs');
  const log = join(cloud.folder, 'container.log');
  return {
    container: startGroup(process.execPath, [program, ...command], { env: cloud.env(), log }),
    TurnOfContainer: resolve(Outputs.TurnOfContainer.Value),
  };
}

/** Writes options that send all of curl's requests to the emulator, whose certificate lacks the function URL's name. */
function routeToEmulator({ cloud }: Environment): string {
  const file = join(cloud.folder, 'emulator.curl');
  const { host } = new URL(cloud.emulator.endpoint);
  writeFileSync(file, `connect-to = "::${host}"\nnoproxy = "*"\ninsecure\n`);
  return file;
}
