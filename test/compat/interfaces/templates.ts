/** The names in the folders of `tenure template`: addresses, logical ids, physical names, inputs and outputs. */
import { existsSync, mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { parse } from '@cdktf/hcl2json';
import { TEMPLATE_KINDS } from '../../../lib/names/templates.js';
import { folderOf } from '../../../scripts/templates/folders.js';
import { synthesise } from '../../../scripts/templates/synthesis.js';
import { type Build, ROOT, readJson } from '../builds.js';
import { changedValues } from '../shapes.js';
import { cloudFormationDefault, terraformDefault } from './default-inputs.js';

const mapValues = (object, each) =>
  Object.fromEntries(Object.entries(object).map(([key, value]) => [key, each(value, key)]));

/** The settings that name a resource, or whose change replaces it for another reason. */
const IDENTIFYING = {
  cloudformation: /Name$|^(Path|Qualifier|KeySchema|EventSourceArn|StartingPosition|TargetFunctionArn)$/,
  terraform:
    /(^|_)name(_prefix)?$|^(path|qualifier|hash_key|range_key|event_source_arn|starting_position|count|for_each)$/,
};
/** IAM cannot change the description of a policy. */
const POLICIES = ['AWS::IAM::ManagedPolicy', 'aws_iam_policy'];

/** The expressions that identify a resource. They form one text, because adding a name replaces the resource too. */
function identityOf(format: keyof typeof IDENTIFYING, type: string, settings: object, byDefault): string {
  const identifies = (key: string): boolean =>
    (type === 'terraform_data' && 'input' in settings) || // the source of every name's prefix
    IDENTIFYING[format].test(key) ||
    (POLICIES.includes(type) && key.toLowerCase() === 'description');
  return Object.entries(settings)
    .filter(([key]) => identifies(key))
    .map(([key, value]) => [key, byDefault(value)])
    .filter(([key, value]) => value !== undefined && !(key === 'count' && value === '1')) // Terraform moves it to [0]
    .map(([key, value]) => `${key} = ${typeof value === 'string' ? value : JSON.stringify(value)}`)
    .sort()
    .join('; ')
    .replace(/(aws_lambda_function\.\w+)\.id\b/, '$1.function_name') // these ids are the names
    .replace(/(aws_scheduler_schedule_group\.\w+)\.id\b/, '$1.name');
}

/** @param filesIn returns the text files of a format */
export async function namesOf(filesIn) {
  const template = JSON.parse(filesIn('cloudformation')['template.json']);
  const { Resources, Parameters, Outputs } = template;
  const module = Object.entries(filesIn('terraform')).flatMap(([name, text]) => (name.endsWith('.tf') ? [text] : []));
  const { resource, locals, variable, output } = await parse('main.tf', module.join('\n'));
  return {
    cloudformation: {
      ids: mapValues(Resources, ({ Type, Properties = {}, Condition }) => ({
        type: Condition ? cloudFormationDefault({ 'Fn::If': [Condition, Type, 'left out'] }, template) : Type,
        identity: identityOf('cloudformation', Type, Properties, (value) => cloudFormationDefault(value, template)),
      })),
      inputs: mapValues(Parameters, ({ Type, Default }) => ({
        type: Type,
        ...(Default !== undefined && { default: Default }),
      })),
      outputs: mapValues(Outputs, () => true),
    },
    terraform: {
      addresses: mapValues(resource, (ofType, type) =>
        mapValues(ofType, ([one]) => identityOf('terraform', type, one, (value) => terraformDefault(value, variable))),
      ),
      // Physical names are made of these.
      locals: Object.assign({}, ...locals),
      inputs: mapValues(variable, ([{ description: _, validation: __, ...rest }]) => rest),
      outputs: mapValues(output, () => true),
    },
  };
}

/** The kinds of template that a built release has. */
const templateKindsOf = (root: string) =>
  TEMPLATE_KINDS.filter((kind) => existsSync(join(root, `dist/templates/${kind}.terraform.json`)));

export async function describeTemplates({ root }: Build) {
  const names = {};
  if (root === ROOT) {
    const assembly = mkdtempSync(join(tmpdir(), 'templates-'));
    for (const one of synthesise(assembly, { bundles: false }))
      names[one.kind] = await namesOf((format) => folderOf(one, format).files);
    rmSync(assembly, { recursive: true });
  } else {
    for (const kind of templateKindsOf(root))
      names[kind] = await namesOf((format) => readJson(root, `dist/templates/${kind}.${format}.json`).files);
  }
  return names;
}

export function compareTemplates(before, after): string[] {
  const required = Object.entries(before).flatMap(([kind, formats]) =>
    Object.entries(formats).flatMap(([format, { inputs }]) =>
      Object.entries(after[kind]?.[format].inputs ?? {})
        .filter(([name, input]) => !(name in inputs) && !('default' in input))
        .map(([name]) => `${kind}.${format}.inputs.${name} is new and required`),
    ),
  );
  return [...changedValues(before, after), ...required];
}
