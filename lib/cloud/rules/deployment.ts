/** All templates of an app as one deployment, with references resolved to names that are the same in every stack. */

/** One synthesised stack. */
export interface StackTemplate {
  /** The stack's construct path or name. */
  readonly name: string;
  readonly region?: string;
  readonly account?: string;
  readonly template: Template;
}

/** The parts of a template that the rules read. */
export interface Template {
  readonly Resources?: Readonly<Record<string, Resource>>;
  readonly Outputs?: Readonly<
    Record<string, { readonly Value: unknown; readonly Export?: { readonly Name: unknown } }>
  >;
}

interface Resource {
  readonly Type: string;
  readonly Properties?: Readonly<Record<string, unknown>>;
  readonly Metadata?: Readonly<Record<string, unknown>>;
}

/** A resource, with its stack. */
export interface StackResource {
  /** `<stack>.<logical id>`, as it appears in resolved references. */
  readonly id: string;
  readonly logicalId: string;
  readonly type: string;
  readonly stack: StackTemplate;
  readonly properties: Readonly<Record<string, unknown>>;
  readonly metadata: Readonly<Record<string, unknown>>;
}

/** All resources of an app. */
export class Deployment {
  readonly resources: readonly StackResource[];
  readonly #byId: ReadonlyMap<string, StackResource>;
  readonly #exports = new Map<string, string>();

  constructor(stacks: readonly StackTemplate[]) {
    this.resources = stacks.flatMap((stack) =>
      Object.entries(stack.template.Resources ?? {}).map(([logicalId, { Type, Properties = {}, Metadata = {} }]) => ({
        id: `${stack.name}.${logicalId}`,
        logicalId,
        type: Type,
        stack,
        properties: Properties,
        metadata: Metadata,
      })),
    );
    this.#byId = new Map(this.resources.map((one) => [one.id, one]));
    for (const stack of stacks) {
      for (const [id, { Value, Export }] of Object.entries(stack.template.Outputs ?? {})) {
        const value = this.text(stack, Value);
        this.#exports.set(`${stack.name}.${id}`, value);
        if (Export) this.#exports.set(this.text(stack, Export.Name), value);
      }
    }
  }

  of(...types: string[]): readonly StackResource[] {
    return this.resources.filter(({ type }) => types.includes(type));
  }

  /** Returns the resource that a `Ref` or an attribute refers to. */
  resolveResource(stack: StackTemplate, value: unknown): StackResource | undefined {
    const [, id] = /^\{(.+?)(?:!.*)?\}$/.exec(this.text(stack, value)) ?? [];
    return id === undefined ? undefined : this.#byId.get(id);
  }

  /** Resolves a value to text, with `{stack.id}` for a resource and `{stack.id!Arn}` for an attribute. */
  text(stack: StackTemplate, value: unknown): string {
    if (typeof value !== 'object' || value === null) return String(value ?? '');
    const {
      Ref: ref,
      'Fn::GetAtt': att,
      'Fn::Join': join,
      'Fn::ImportValue': imported,
    } = value as Record<string, unknown>;
    if (typeof ref === 'string') return this.#reference(stack, ref);
    if (Array.isArray(att)) return `{${stack.name}.${att[0]}!${att[1]}}`;
    if (Array.isArray(join)) return (join[1] as unknown[]).map((part) => this.text(stack, part)).join(String(join[0]));
    if (imported !== undefined)
      return this.#exports.get(this.text(stack, imported)) ?? `{import ${this.text(stack, imported)}}`;
    const output = (value as Record<string, { StackName?: string; OutputName?: string }>)['Fn::GetStackOutput'];
    if (output) return this.#exports.get(`${output.StackName}.${output.OutputName}`) ?? JSON.stringify(value);
    return JSON.stringify(value);
  }

  #reference(stack: StackTemplate, name: string): string {
    if (name === 'AWS::Region') return stack.region ?? '<Region>';
    if (name === 'AWS::AccountId') return stack.account ?? '<account>';
    if (name === 'AWS::Partition') return 'aws';
    if (name === 'AWS::StackName') return stack.name;
    return name.startsWith('AWS::') ? `<${name}>` : `{${stack.name}.${name}}`;
  }
}

/** Whether a resource is a function with `TENURE_` variables. */
export const isTenureFunction = (one: StackResource | undefined): boolean =>
  JSON.stringify((one?.properties.Environment as { Variables?: object } | undefined)?.Variables ?? {}).includes(
    '"TENURE_',
  );
