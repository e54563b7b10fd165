/** A model of CloudFormation's rules for exports: an import needs its export, and an export in use cannot be dropped or changed. */
import type { StackTemplate, Templates } from './apps.js';

/** The properties whose change replaces a resource, for the types that the apps export. */
const REPLACED_BY: Readonly<Record<string, readonly string[]>> = {
  'AWS::DynamoDB::GlobalTable': ['TableName', 'KeySchema', 'LocalSecondaryIndexes', 'StreamSpecification'],
  'AWS::Events::EventBus': ['Name', 'EventSourceName'],
  'AWS::SQS::Queue': ['QueueName', 'FifoQueue'],
};

/** The values of a template's exports by name. Two values are equal if they name the same attribute of the same physical resource. */
function exportsOf({ Resources, Outputs = {} }: StackTemplate): Map<string, string> {
  const values = new Map<string, string>();
  for (const { Export, Value } of Object.values(Outputs)) {
    if (Export === undefined) continue;
    const { Ref, 'Fn::GetAtt': attribute } = Value as { Ref?: string; 'Fn::GetAtt'?: string[] };
    const { Type, Properties } = Resources[Ref ?? attribute![0]!]!;
    const identifying = REPLACED_BY[Type];
    if (identifying === undefined) throw new Error(`The model does not know when ${Type} is replaced`);
    values.set(Export.Name, JSON.stringify([Value, Type, identifying.map((name) => Properties?.[name])]));
  }
  return values;
}

const importsOf = (template: StackTemplate): string[] =>
  [...JSON.stringify(template).matchAll(/"Fn::ImportValue":"([^"]+)"/g)].map(([, name]) => name!);

/** The deployed stacks of one account and Region. */
export class Account {
  readonly #stacks = new Map<string, StackTemplate>();

  /** Deploys the stacks one after the other, and throws at the first that CloudFormation would refuse. */
  deploy(templates: Templates): void {
    for (const [name, template] of Object.entries(templates)) this.#update(name, template);
  }

  #update(stack: string, template: StackTemplate): void {
    const others = [...this.#stacks].filter(([name]) => name !== stack);
    for (const name of importsOf(template)) {
      if (!others.some(([, other]) => exportsOf(other).has(name))) throw new Error(`No export named ${name} found`);
    }
    const next = exportsOf(template);
    for (const [name, value] of exportsOf(this.#stacks.get(stack) ?? { Resources: {} })) {
      const user = others.find(([, other]) => importsOf(other).includes(name))?.[0];
      if (user === undefined || next.get(name) === value) continue;
      throw new Error(`Export ${name} cannot be ${next.has(name) ? 'updated' : 'deleted'} as it is in use by ${user}`);
    }
    this.#stacks.set(stack, template);
  }
}
