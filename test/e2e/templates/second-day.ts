/** An upgrade from the last release, and the recoveries of the manual. Each step starts from the state that the last one has left. */
import { cpSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { TEMPLATE_KINDS } from '../../../lib/names/templates.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { codeAt } from '../../support/markers.mjs';
import { until } from '../../support/until.js';
import { NAME, startCandidate } from './election.js';
import { PATIENTLY, type Project, type Resource, resourcesOf, TENURE } from './project.js';
import { follow } from './tutorial.js';

const EMPTY_PLAN = 'terraform plan -detailed-exitcode';

const addressOf = ({ module, type, name }: Resource): string => `${module}.${type}.${name}`;
const reported = (output: string, action: 'Creating' | 'Modifying' | 'Destroying'): string[] =>
  [...output.matchAll(new RegExp(`^(module[\\w.]+)\\S*: ${action}`, 'gm'))].map(([, address]) => address!).sort();

export async function secondDay(project: Project): Promise<void> {
  cpSync(join(import.meta.dirname, 'second-day'), project.folder, { recursive: true });
  cpSync(join(import.meta.dirname, 'project/candidate.py'), join(project.folder, 'candidate.py'));
  await follow(project, 'modules');
  await project.run('cp -r node_modules/tenure/clients/python/src/tenure .');
  await writeModules(project, (await buildLastRelease()).cli);
  await project.run('terraform init && terraform apply');
  for (const step of [upgrade, restoredTable, laterKey, replacedParents, stoppedDestroy])
    await project.report.scenario(step.name, () => step(project));
}

/** Only those that the project uses, because the last release may lack a kind. */
async function writeModules(project: Project, cli: string): Promise<void> {
  const main = readFileSync(join(project.folder, 'main.tf'), 'utf8');
  for (const kind of TEMPLATE_KINDS.filter((one) => main.includes(`modules/${one}"`)))
    await project.run('node "$1" template "$2" --format terraform --out "modules/$2"', cli, kind);
}

/** The state of the instance `other` has lost its log groups, which still exist. The other four are healthy. */
async function upgrade(project: Project): Promise<void> {
  const { report } = project;
  const before = project.state();
  const lost = resourcesOf(before, 'other', 'aws_cloudwatch_log_group');
  await project.run('terraform state rm "$@"', ...lost.map(addressOf));
  const errors = await project.run('! terraform apply -target module.other');
  const groups = [...errors.matchAll(/creating CloudWatch Logs Log Group \((\S+)\)[\s\S]*?with (\S+),/g)];
  report.equal('an apply fails for each log group that the state has lost', groups.length, 4);
  const importGroup = codeAt('terraform-import-log-group');
  for (const [, name, address] of groups) await project.run(`GROUP=$1 ADDRESS=$2\n${importGroup}`, name!, address!);

  await using observer = project.election(NAME, before.outputs.election.table_name);
  const leader = await startCandidate(project, before, 'first');
  await leader.waitFor('leads in term 1');
  await writeModules(project, TENURE);
  const output = await project.run('terraform apply');
  const upgradedAt = Date.now();
  const after = project.state();
  report.equal('the upgrade replaces nothing', reported(output, 'Destroying'), []);
  report.equal('every output stays, with both URLs', after.outputs, before.outputs);
  report.equal('the imports bring back all resources', after.resources.map(addressOf), before.resources.map(addressOf));
  const codeOf = ({ resources }) => resources.flatMap(({ attributes }) => attributes.code_sha256 ?? []);
  const unchanged = codeOf(after).filter((hash) => codeOf(before).includes(hash));
  report.equal('all functions have the new code', [codeOf(after).length, unchanged], [11, []]);
  await until('a heartbeat', async () => ((await observer.leader()).renewedAt ?? 0) > upgradedAt, PATIENTLY);
  report.equal('the leader keeps its term', [leader.isAlive, (await observer.leader()).term], [true, 1]);
  await leader.stop();
  await project.check('the next plan is empty', EMPTY_PLAN);
}

async function restoredTable(project: Project): Promise<void> {
  const { report } = project;
  const [table] = resourcesOf(project.state(), 'other', 'aws_dynamodb_table');
  await project.run(
    'aws dynamodb restore-table-to-point-in-time --source-table-name "$1" --target-table-name restored --use-latest-restorable-time',
    String(table!.attributes.name),
  );
  const steps = codeAt('terraform-restored-table');
  const output = await project.run(`MODULE=module.other LABEL=table TABLE=restored\n${steps}`);
  report.equal("a restored table replaces only its own stream's mapping", reported(output, 'Destroying'), [
    'module.other.aws_lambda_event_source_mapping.changes',
  ]);
  const usesIt = ({ type, attributes }: Resource): boolean =>
    type === 'aws_lambda_function' && JSON.stringify(attributes.environment).includes('"restored"');
  const modules = project.state().resources.flatMap((one) => (usesIt(one) ? one.module : []));
  report.equal("only that instance's functions use it", modules, Array(4).fill('module.other'));
}

async function laterKey(project: Project): Promise<void> {
  const { report } = project;
  const write = (name: string, value: object) =>
    writeFileSync(join(project.folder, `${name}.tf.json`), JSON.stringify(value));
  const setKey = (arn: string) => write('key_override', { module: { locks: { kms_key_arn: arn } } });
  setKey('arn:aws:kms:eu-north-1:123456789012:key/abc');
  const refusal = await project.run('! terraform plan -target module.locks');
  report.check('a key of another Region is refused', refusal.includes('It must be in this Region'), refusal);

  // The emulator cannot add a key to a log group. This also shows that an override can use the module's data sources.
  const group = { kms_key_id: null, tags: { region: `\${data.aws_region.this.region}` } };
  write('modules/locks/override', { resource: { aws_cloudwatch_log_group: { lease_api: group } } });
  write('key', { resource: { aws_kms_key: { later: {} } } });
  setKey(`\${aws_kms_key.later.arn}`);
  const output = await project.run('! terraform apply -target module.locks');
  report.check(
    'an apply fails if it cannot give a table a new key',
    output.includes('does not have the key yet'),
    output,
  );
  const policies = reported(output, 'Modifying').filter((address) => address.includes('.aws_iam_'));
  report.equal('it still lets the roles use the key', policies, [
    'module.locks.aws_iam_policy.caller',
    'module.locks.aws_iam_role_policy.lease_api',
  ]);
  await project.check('the next one succeeds', 'terraform apply -target module.locks');
}

async function replacedParents(project: Project): Promise<void> {
  const resources = ['election', 'job'].flatMap((module) => resourcesOf(project.state(), module));
  const all = (types: RegExp): string[] => resources.filter(({ type }) => types.test(type)).map(addressOf);
  const parents = all(/_(role|function|queue|schedule_group)$/);
  const output = await project.run('terraform apply "$@"', ...parents.map((one) => `-replace=${one}`));
  // The emulator keeps some of those that AWS deletes, so an empty plan alone would not prove it.
  const children = all(/_(role_policy|function_url|event_invoke_config|queue_policy|schedule)$/);
  const missing = children.filter((one) => !reported(output, 'Creating').includes(one));
  project.report.equal('what is deleted with a parent is created with it', [children.length, missing], [14, []]);
  await project.check('the plan after those replacements is empty', EMPTY_PLAN);
}

async function stoppedDestroy(project: Project): Promise<void> {
  const { report } = project;
  const before = project.state().resources.map(addressOf);
  const output = await project.run('! terraform destroy');
  report.equal(
    'the protection of each table stops a destroy',
    output.match(/^Error: deleting.*Table.*protect/gim)?.length,
    5,
  );
  await project.run('terraform apply');
  report.equal('the next apply brings everything back', project.state().resources.map(addressOf), before);
  await project.check('the plan after it is empty', EMPTY_PLAN);
}
