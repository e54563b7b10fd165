/** Lints every template, deploys one of the last release with SAM, upgrades it, rolls it back, and removes it by the manual's steps. */
import { TEMPLATE_KINDS } from '../../../lib/names/templates.js';
import { buildLastRelease } from '../../compat/release-table.js';
import { until } from '../../support/until.js';
import { keptResourcesOf } from '../aws/kept-resources.js';
import { payloadOf } from './jobs.js';
import { logOf } from './metrics.js';
import { PATIENTLY, type Project, type State, TENURE } from './project.js';

const STACK = 'with-sam';
const NEVER = '0 0 29 2 *';
const PAYLOAD = { note: `a \${AWS::Region}` };

export async function cloudFormation(project: Project, { outputs }: State): Promise<void> {
  const { cloud, report } = project;
  for (const kind of TEMPLATE_KINDS)
    await project.run(`${TENURE} template "$1" --format cloudformation --out "stacks/$1"`, kind);
  const { cli } = await buildLastRelease();
  await project.run('node "$1" template function-job --format cloudformation --out last-release/function-job', cli);
  await project.run('aws s3 mb s3://code');
  const deploy = (schedule: string, folder = 'stacks'): Promise<string> =>
    project.run(
      `cd ${folder}/function-job
      sam deploy --template-file template.json --stack-name ${STACK} --s3-bucket code --capabilities CAPABILITY_IAM \\
        --parameter-overrides "$@"`,
      `Name=${STACK}`,
      `FunctionArn=${outputs.echo_arn}`,
      'IamPath=/platform/',
      `KmsKeyArn=${outputs.key_arn}`,
      `Schedule="${schedule}"`,
      `Payload='${JSON.stringify(PAYLOAD)}'`,
    );
  const refusal = await deploy('0 25 * * *').then(() => 'deployed', String);
  report.check('CloudFormation refuses `0 25 * * *`', /Parameter '?Schedule/.test(refusal), refusal);
  await deploy(NEVER, 'last-release');
  const kept = await keptResourcesOf(cloud, STACK);
  for (const [step, schedule, folder] of [
    ['the upgrade', NEVER, 'stacks'],
    ['the rollback', NEVER, 'last-release'],
    ['the second upgrade', '* * * * *', 'stacks'],
  ] as const) {
    await deploy(schedule, folder);
    report.equal(`${step} of a stack replaces no table, queue or log group`, await keptResourcesOf(cloud, STACK), kept);
  }
  await project.check(
    'cfn-lint finds nothing in any template',
    'cfn-lint -t stacks/*/template.json --regions eu-west-1 us-gov-west-1 eu-central-2',
  );
  report.equal('a job that SAM has deployed runs, with its payload', await payloadOf(project, STACK), PAYLOAD);
  report.unchecked("the protection, backups and policy of a stack's table", 'the emulator ignores `Replicas`');

  // The emulator would recreate the log group for an invocation that ends after the removal.
  const group = (await cloud.outputsOf(STACK)).LogGroupName!;
  await until('the end of the invocation', async () => (await logOf(project, group)).length > 0, PATIENTLY);
  await remove(project);
}

/** Each deletion fails unless the stack has retained its resource. */
async function remove(project: Project): Promise<void> {
  const listed = await project.run(`aws cloudformation describe-stack-resources --stack-name ${STACK}`);
  await project.run(`aws cloudformation delete-stack --stack-name ${STACK}
    aws cloudformation wait stack-delete-complete --stack-name ${STACK}`);
  const steps: Readonly<Record<string, string>> = {
    'AWS::DynamoDB::GlobalTable': `aws dynamodb update-table --table-name "$1" --no-deletion-protection-enabled
      aws dynamodb delete-table --table-name "$1"`,
    'AWS::Logs::LogGroup': 'aws logs delete-log-group --log-group-name "$1"',
  };
  for (const { ResourceType, PhysicalResourceId } of JSON.parse(listed).StackResources) {
    const script = steps[ResourceType];
    if (script !== undefined) await project.run(script, PhysicalResourceId);
  }
}
