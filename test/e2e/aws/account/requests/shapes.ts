/** Checks a value against a shape of an AWS service's model. The SDKs leave most of these constraints to the service. */

interface Member {
  readonly shape: string;
  readonly location?: string;
  readonly locationName?: string;
}

interface Shape {
  readonly type: string;
  readonly required?: readonly string[];
  readonly members?: Readonly<Record<string, Member>>;
  readonly member?: Member;
  readonly key?: Member;
  readonly value?: Member;
  readonly payload?: string;
  readonly enum?: readonly string[];
  readonly min?: number;
  readonly max?: number;
  readonly pattern?: string;
}

export type Shapes = Readonly<Record<string, Shape>>;

const JSON_TYPES: Readonly<Record<string, string>> = {
  structure: 'object',
  map: 'object',
  list: 'array',
  string: 'string',
  blob: 'string',
  boolean: 'boolean',
};

/** @param where names the value in each complaint */
export function violations(shapes: Shapes, name: string, value: unknown, where: string): string[] {
  const shape = shapes[name]!;
  const [came, expected] = [Array.isArray(value) ? 'array' : typeof value, JSON_TYPES[shape.type] ?? 'number'];
  if (came !== expected || value === null) return [`${where} is no ${shape.type}`];
  const inner = (member: Member, part: unknown, key: string) =>
    violations(shapes, member.shape, part, `${where}.${key}`);
  const entries = typeof value === 'object' ? Object.entries(value) : [];
  const found = entries.flatMap(([key, part]) => {
    const member = shape.member ?? shape.value ?? shape.members?.[key];
    if (member === undefined) return [`${where}.${key} is unknown`];
    return [...(shape.key ? inner(shape.key, key, key) : []), ...inner(member, part, key)];
  });
  const missing = (shape.required ?? []).filter((key) => !entries.some(([given]) => given === key));
  found.push(...missing.map((key) => `${where}.${key} is missing`));

  const size = typeof value === 'number' ? value : typeof value === 'string' ? [...value].length : entries.length;
  if (size < (shape.min ?? size)) found.push(`${where} is below the minimum of ${shape.min}`);
  if (size > (shape.max ?? size)) found.push(`${where} is above the maximum of ${shape.max}`);
  if (shape.enum?.includes(value as string) === false) found.push(`${where} is "${value}", which is not in its enum`);
  if (shape.pattern !== undefined && !matches(shape.pattern, value as string)) {
    found.push(`${where} is "${value}", which does not match ${shape.pattern}`);
  }
  return found;
}

/** AWS matches the whole value. Its patterns are Java's, which allows more escapes than JavaScript's Unicode mode. */
function matches(pattern: string, value: string): boolean {
  return new RegExp(`^(?:${pattern})$`, pattern.includes('\\p{') ? 'su' : 's').test(value);
}
