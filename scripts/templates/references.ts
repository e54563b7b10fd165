/** Translates CloudFormation's logical ids and intrinsic functions to Terraform's addresses and expressions. */
import { Expression, expression } from '../../lib/cli/commands/operations/print/hcl.js';
import type { Template } from './cloudformation.js';
import { INPUTS, type Input } from './inputs.js';
import { Conditional, RESOURCE_TYPES } from './resources.js';
import { snakeCase } from './synthesis.js';

const PSEUDO_PARAMETERS: Readonly<Record<string, string>> = {
  'AWS::AccountId': 'data.aws_caller_identity.this.account_id',
  'AWS::NoValue': 'null',
  'AWS::Partition': 'data.aws_partition.this.partition',
  'AWS::Region': 'data.aws_region.this.region',
  'AWS::StackName': 'local.prefix',
  'AWS::URLSuffix': 'data.aws_partition.this.dns_suffix',
};

/** The constructs' `Fn::Select` of the first characters of the stack's UUID. */
const SHORT_STACK_ID = '[0,{"Fn::Split":["-",{"Fn::Select":[2,{"Fn::Split":["/",{"Ref":"AWS::StackId"}]}]}]}]';

export function untranslatable(what: string): never {
  throw new Error(`${what} has no translation to Terraform.`);
}

export const typeOf = ({ Resources }: Template, id: string): (typeof RESOURCE_TYPES)[string] =>
  RESOURCE_TYPES[Resources[id]!.Type] ?? untranslatable(`The resource ${Resources[id]!.Type}`);

/** Omits the words that only repeat the resource's type. */
export const labelOf = (id: string): string =>
  snakeCase(id.replace(/(Function|Role|Policy|Logs|Group|Url|Alarm|EventInvokeConfig)+$/, ''));

export const addressOf = (template: Template, id: string): string => `${typeOf(template, id).type}.${labelOf(id)}`;

/** A string with expressions in it. */
class Interpolation extends Expression {}

function concatenate(parts: readonly unknown[]): Interpolation {
  const texts = parts.map((part) =>
    typeof part === 'string' || part instanceof Interpolation
      ? expression(part).slice(1, -1)
      : `\${${expression(part)}}`,
  );
  // It would escape the expression after it.
  if (texts.slice(0, -1).some((text) => text.endsWith('$'))) untranslatable('A `$` before a reference');
  return new Interpolation(`"${texts.join('')}"`);
}

/** Replaces each intrinsic function in a value by an expression. */
export function resolve(template: Template, value: unknown): unknown {
  if (Array.isArray(value)) return value.map((one) => resolve(template, one));
  if (typeof value !== 'object' || value === null) return value;
  const entries = Object.entries(value);
  const [name = '', argument] = entries[0] ?? [];
  if (name === 'Ref') return reference(template, argument, 'Ref');
  if (name === 'Fn::GetAtt') return reference(template, argument[0], argument[1]);
  if (name === 'Fn::Select' && JSON.stringify(argument) === SHORT_STACK_ID) return new Expression('local.id');
  if (name === 'Fn::Join') return joined(argument[0], resolve(template, argument[1]));
  if (name === 'Fn::If') return conditional(resolve(template, argument) as [string, unknown, unknown]);
  if (name.startsWith('Fn::')) untranslatable(name);
  return Object.fromEntries(entries.map(([key, one]) => [key, resolve(template, one)]));
}

function reference(template: Template, id: string, name: string): Expression {
  if (id in template.Parameters) return new Expression(`var.${snakeCase(id)}`);
  if (!(id in template.Resources)) return new Expression(PSEUDO_PARAMETERS[id] ?? untranslatable(id));
  const { type, attributes } = typeOf(template, id);
  const field = attributes?.[name] ?? untranslatable(`${name} of ${id}`);
  if (template.Resources[id]!.Condition) return new Expression(`one(${addressOf(template, id)}[*].${field})`);
  const attribute = new Expression(`${addressOf(template, id)}.${field}`);
  // Only CloudFormation's ARN of a log group covers its streams.
  return type === 'aws_cloudwatch_log_group' && name === 'Arn' ? concatenate([attribute, ':*']) : attribute;
}

const joined = (separator: string, list: unknown): Expression =>
  Array.isArray(list)
    ? concatenate(list.flatMap((part) => [separator, part]).slice(1))
    : new Expression(`join(${expression(separator)}, ${expression(list)})`);

function conditional([condition, then, otherwise]: [string, unknown, unknown]): Expression {
  return new Conditional(conditionOf(condition), then, otherwise);
}

/** Knows only the conditions of `TemplateStack`. */
export function conditionOf(condition: string): string {
  const name = condition.replace(/^Has/, '');
  const input = (INPUTS as Record<string, Input>)[name] ?? untranslatable(`The condition ${condition}`);
  return `var.${snakeCase(name)}${input.type === 'bool' ? '' : ` != ${expression(input.default)}`}`;
}
