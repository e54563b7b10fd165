/** Writes a template as a module of native Terraform resources. */
import { block, Expression, expression } from '../../lib/cli/commands/operations/print/hcl.js';
import type { Resource, Template } from './cloudformation.js';
import { TOO_LARGE } from './environment-size.js';
import { type Input, inputsOf } from './inputs.js';
import { addressOf, conditionOf, labelOf, resolve, typeOf, untranslatable } from './references.js';
import { Blocks, type Body, tableHasKey, translate } from './resources.js';
import { snakeCase } from './synthesis.js';

/** An older provider refuses the runtime `python3.14`, which the Python client needs. */
export const VERSIONS = { terraform: '>= 1.9', provider: '~> 6.20' };

/** Every module has all three data sources, because users' override files may refer to them. */
const PREAMBLE = `data "aws_caller_identity" "this" {}

data "aws_partition" "this" {}

data "aws_region" "this" {}

# Its random id keeps instances apart. It keeps the first name, so that a new one replaces no table, role or function.
resource "terraform_data" "instance" {
  input = substr(replace(var.name, ".", "-"), 0, 32)

  lifecycle {
    ignore_changes = [input]
  }
}

locals {
  id     = substr(terraform_data.instance.id, 0, 8)
  prefix = "tenure-\${terraform_data.instance.output}-\${local.id}"
}`;

export function terraformFiles(template: Template): Record<string, string> {
  const providers = block('required_providers', { aws: { source: 'hashicorp/aws', version: VERSIONS.provider } });
  const resources = Object.entries(template.Resources).flatMap(([id, one]) => resourcesOf(template, id, one));
  const outputs = Object.entries(template.Outputs).map(([name, { Description, Value }]) =>
    block(`output "${snakeCase(name)}"`, { description: Description, value: resolve(template, Value) }),
  );
  return {
    'versions.tf': fileOf([block('terraform', { required_version: VERSIONS.terraform }, [providers])]),
    'variables.tf': fileOf(inputsOf(template, 'terraform').map(([name, input]) => variable(snakeCase(name), input))),
    'main.tf': fileOf([[PREAMBLE], ...resources, keyCheck(template)]),
    'outputs.tf': fileOf(outputs),
  };
}

const fileOf = (blocks: readonly string[][]): string =>
  ['# Written by `tenure template`. Do not edit it.\n', ...blocks.map((lines) => `${lines.join('\n')}\n`)].join('\n');

function resourcesOf(template: Template, id: string, resource: Resource): string[][] {
  const {
    Type,
    Properties,
    Condition,
    DependsOn = [],
    DeletionPolicy = 'Delete',
    UpdateReplacePolicy = DeletionPolicy,
    Metadata: _,
    ...unknown
  } = resource;
  const { type, nameIn, hasTags, retained, lifecycle, rules } = typeOf(template, id);
  for (const name of Object.keys(unknown)) untranslatable(`The attribute ${name}`);
  const onDeletion = { Delete: {}, Retain: retained }[DeletionPolicy];
  if (onDeletion === undefined || UpdateReplacePolicy !== DeletionPolicy)
    untranslatable(`The deletion policy of ${Type}`);
  const label = labelOf(id);
  const { tablePolicy, ...body } = translate(resolve(template, Properties) as object, rules);
  const dependencies = [...DependsOn, ...(type === 'aws_dynamodb_table' ? keptLogGroups(template) : [])];
  const main = nested(`resource "${type}" "${label}"`, {
    ...(Condition && { count: new Expression(`${conditionOf(Condition)} ? 1 : 0`) }),
    ...(nameIn && { [nameIn]: new Expression(`"\${local.prefix}-${label.replaceAll('_', '-')}"`) }),
    ...body,
    ...onDeletion,
    ...(hasTags && { tags: new Expression('var.tags') }),
    ...(dependencies.length > 0 && {
      depends_on: dependencies.map((other) => new Expression(addressOf(template, other))),
    }),
    ...(lifecycle && { lifecycle: new Blocks([lifecycle]) }),
  });
  if (tablePolicy === undefined) return [main];
  const policy = { resource_arn: new Expression(`${type}.${label}.arn`), policy: tablePolicy };
  return [main, block(`resource "aws_dynamodb_resource_policy" "${label}"`, policy)];
}

/**
 * The table depends on these, so that they stay in the state when its protection stops a destroy. Otherwise the next
 * apply would fail to create them again.
 */
const keptLogGroups = ({ Resources }: Template): string[] =>
  Object.keys(Resources).filter((id) => Resources[id]!.Type === 'AWS::Logs::LogGroup');

function keyCheck(template: Template): string[] {
  const table = Object.keys(template.Resources).find((id) => typeOf(template, id).type === 'aws_dynamodb_table')!;
  const precondition = tableHasKey(addressOf(template, table));
  return nested('resource "terraform_data" "key_check"', { lifecycle: new Blocks([{ precondition }]) });
}

function nested(header: string, body: Body): string[] {
  const entries = Object.entries(body);
  const inner = entries.flatMap(([name, value]) =>
    value instanceof Blocks ? value.bodies.map((one) => nested(name, one)) : [],
  );
  return block(header, Object.fromEntries(entries.filter(([, value]) => !(value instanceof Blocks))), inner);
}

function variable(name: string, input: Input): string[] {
  const { type, description, pattern, values, condition, sizeConditions = [] } = input;
  const matches = (value: string): string => `can(regex(${expression(`^(${pattern})$`)}, ${value}))`;
  const ofList = `length(var.${name}) > 0 && alltrue([for item in var.${name} : ${matches('item')}])`;
  const conditions = [
    pattern && (type === 'list(string)' ? ofList : matches(`var.${name}`)),
    values && `contains([${values.map(expression).join(', ')}], var.${name})`,
    condition,
  ].filter(Boolean);
  const validation = (test: string, message: string): string[] =>
    block('validation', { condition: new Expression(test), error_message: `Invalid ${name}. ${message}` });
  const validations = [
    ...(conditions.length === 0 ? [] : [validation(conditions.join(' && '), description)]),
    ...sizeConditions.map((test) => validation(test, TOO_LARGE)),
  ];
  const settings = {
    description,
    type: new Expression(type),
    ...('default' in input && { default: new Expression(JSON.stringify(input.default)) }),
    nullable: false,
  };
  return block(`variable "${name}"`, settings, validations);
}
