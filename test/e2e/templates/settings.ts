/** Checks the plans, and that inputs and the table's settings have reached the account. */
import {
  DeleteTableCommand,
  DescribeContinuousBackupsCommand,
  DescribeTimeToLiveCommand,
  GetResourcePolicyCommand,
} from '@aws-sdk/client-dynamodb';
import { type Project, type Resource, resourcesOf, type State, TAG, TEXT } from './project.js';

export async function plans(project: Project, state: State): Promise<void> {
  await project.check('the modules and the example are formatted', 'terraform fmt -check -diff -recursive');
  await project.check(
    "they pass tflint's default rules",
    'for folder in modules/*; do tflint --chdir "$folder"; done; tflint --filter main.tf',
  );
  await project.check('a second plan is empty', 'terraform plan -detailed-exitcode');
  const badInputs = '-var "bad_schedule=0 25 * * *" -var "tag=$1" -var zone_of_rate=Europe/London';
  const refusal = await project.run(`! terraform plan -refresh=false ${badInputs}`, TEXT);
  project.report.check('`0 25 * * *` is refused at plan time', refusal.includes('Invalid schedule.'), refusal);
  project.report.check('so is a tag with quotes, which AWS does not allow', refusal.includes('Invalid tags.'), refusal);
  project.report.check('so is a rate with a time zone', refusal.includes('Invalid time_zone.'), refusal);
  await environmentLimit(project, state);
}

/** Lambda measures the variables as JSON. The emulator has no limit, so this fills those of the deployed functions. */
async function environmentLimit(project: Project, state: State): Promise<void> {
  const filling = (module: string, variable: string, bytes: number): string => {
    const [{ variables }] = resourcesOf(state, module, 'aws_lambda_function')[0]!.attributes.environment;
    const text = (padding: number) =>
      JSON.stringify([...Array(330).fill(''), `<é&\\${'x'.repeat(padding)}`], null, '\t');
    return text(bytes - Buffer.byteLength(JSON.stringify({ ...variables, [variable]: text(0) })));
  };
  const refusedAt = async (bytes: number) => {
    const inputs = [filling('broken', 'TENURE_JOB_PAYLOAD', bytes), filling('given', 'TENURE_JOB_EVENT', bytes)];
    const plan =
      'terraform plan -refresh=false -target module.broken -target module.given -var "payload=$1" -var "event=$2"';
    const output = await project.run(`${plan} && echo accepted || true`, ...inputs);
    return output.match(/^accepted$|(?<=Invalid )\w+(?=\. With the job)/gm)?.sort();
  };
  project.report.equal('variables of 4,096 bytes pass the plan', await refusedAt(4096), ['accepted']);
  project.report.equal('one byte more is refused', await refusedAt(4097), ['event', 'payload']);
}

export async function settings(project: Project, state: State): Promise<void> {
  const { cloud, report } = project;
  for (const module of ['election', 'locks', 'job', 'container'])
    await checkTable(project, resourcesOf(state, module, 'aws_dynamodb_table')[0]!);
  const ttl = await cloud.dynamodb.send(new DescribeTimeToLiveCommand({ TableName: state.outputs.locks.table_name }));
  report.equal('the table of the locks has a TTL', ttl.TimeToLiveDescription?.TimeToLiveStatus, 'ENABLED');

  const checkAll = (what: string, attribute: string, expected: unknown, except?: string): void => {
    const having = resourcesOf(state, 'election').filter(
      ({ type, attributes }) => type !== except && attribute in attributes,
    );
    const values = new Set(having.map(({ attributes }) => JSON.stringify(attributes[attribute])));
    report.equal(`all ${having.length} ${what}`, [...values], [JSON.stringify(expected)]);
  };
  checkAll('resources that take tags have the tag', 'tags_all', { note: TAG });
  checkAll('roles have the boundary', 'permissions_boundary', state.outputs.boundary_arn);
  checkAll('log groups have the retention', 'retention_in_days', 30);
  checkAll('roles and policies have the path', 'path', '/platform/tenure/');
  // As in the constructs, a mapping has no key. It would only encrypt the filter's pattern.
  for (const attribute of ['kms_key_arn', 'kms_key_id', 'kms_master_key_id', 'kms_key_identifier'])
    checkAll(
      `resources with ${attribute} have the key`,
      attribute,
      state.outputs.key_arn,
      'aws_lambda_event_source_mapping',
    );
  checkAll('tables have the key', 'server_side_encryption', [{ enabled: true, kms_key_arn: state.outputs.key_arn }]);
  const mayDecrypt = (module: string): number =>
    resourcesOf(state, module).filter(({ attributes }) => String(attributes.policy).includes('kms:Decrypt')).length;
  report.equal(
    'its six policies allow the key, and those without one do not',
    ['election', 'locks'].map(mayDecrypt),
    [6, 0],
  );
  const urls = resourcesOf(state, 'private', 'aws_lambda_function_url');
  report.equal('`function_url = false` leaves out the URL', [urls, state.outputs.private.api_url], [[], null]);

  // Two instances would silently share an alarm, a queue or a dashboard of the same name.
  const shared = state.resources.flatMap(({ module, type, attributes: { arn, dashboard_arn } }) => {
    const instance = state.resources.find((one) => one.module === module && one.name === 'instance')!;
    const name = type === 'aws_lambda_event_source_mapping' ? undefined : (arn ?? dashboard_arn); // Lambda names it
    return typeof name !== 'string' || name.includes(String(instance.attributes.id).slice(0, 8)) ? [] : name;
  });
  report.equal("every name contains its instance's id", shared, []);
}

async function checkTable({ cloud: { dynamodb }, report }: Project, { module, attributes }: Resource): Promise<void> {
  const TableName = String(attributes.name);
  const refusal = await dynamodb.send(new DeleteTableCommand({ TableName })).then(() => 'deleted', String);
  report.check(`${module}: the table refuses its deletion`, /protect/i.test(refusal), refusal);
  const backups = await dynamodb.send(new DescribeContinuousBackupsCommand({ TableName }));
  const recovery = backups.ContinuousBackupsDescription?.PointInTimeRecoveryDescription;
  report.equal(`${module}: it has backups`, recovery?.PointInTimeRecoveryStatus, 'ENABLED');
  const { Policy = '' } = await dynamodb.send(new GetResourcePolicyCommand({ ResourceArn: String(attributes.arn) }));
  report.check(`${module}: it has its policy`, Policy.includes('RecordsOfElectionsAreNeverDeletedOrReplaced'), Policy);
}
