/** The OpenAPI document and the schemas of the events. Snapshots hold them as published, without their descriptions. */
import { readdirSync } from 'node:fs';
import { join } from 'node:path';
import { type Build, readJson } from '../builds.js';
import { type Model, mapValues, type Shape } from '../shapes.js';

export interface Schema {
  readonly $ref?: string;
  readonly type?: string | string[];
  readonly const?: unknown;
  /** A `const` that is hidden from client generators. */
  readonly 'x-const'?: unknown;
  readonly enum?: unknown[];
  readonly anyOf?: Schema[];
  readonly oneOf?: Schema[];
  readonly allOf?: Schema[];
  readonly items?: Schema;
  readonly properties?: Record<string, Schema>;
  readonly additionalProperties?: Schema | boolean;
  readonly required?: string[];
}

interface Message {
  readonly required?: boolean;
  readonly content?: Record<string, { schema?: Schema }>;
  readonly headers?: Record<string, { schema?: Schema }>;
}

interface Operation {
  readonly operationId?: string;
  readonly parameters?: { in: string; name: string; required?: boolean; schema?: Schema }[];
  readonly requestBody?: Message;
  readonly responses: Record<string, Message>;
}

export interface OpenApi {
  readonly paths: Record<string, Record<string, Operation>>;
  readonly components?: { schemas?: Record<string, Schema> };
}

const LIMIT = /^((min|max)(imum|Length|Items|Properties)|exclusiveM..imum|multipleOf|pattern)$/;

export function describeOpenApi({ root }: Build): OpenApi {
  return withoutProse(readJson(root, 'docs/openapi.json'));
}

export function describeEvents({ root }: Build): Record<string, Schema> {
  const folder = join(root, 'docs/events');
  return withoutProse(Object.fromEntries(readdirSync(folder).map((file) => [file, readJson(folder, file)])));
}

function withoutProse<T>(document: T): T {
  const isProse = (key: string, value: unknown) => /^(description|summary)$/.test(key) && typeof value === 'string';
  return JSON.parse(JSON.stringify(document, (key, value) => (isProse(key, value) ? undefined : value)));
}

export function modelOfOpenApi({ paths, components }: OpenApi): Model {
  const routes = Object.entries(paths).flatMap(([path, methods]) =>
    Object.entries(methods).map(([method, operation]) => [`${method.toUpperCase()} ${path}`, shapeOfRoute(operation)]),
  );
  return { values: Object.fromEntries(routes), named: mapValues(components?.schemas ?? {}, shapeOfSchema) };
}

export function modelOfEvents(schemas: Record<string, Schema & { title?: string }>): Model {
  // The title is the `detail-type` that rules match.
  const values = mapValues(schemas, (schema: Schema & { title?: string }): Shape => {
    return { kind: 'object', members: { title: JSON.stringify(schema.title), detail: shapeOfSchema(schema) } };
  });
  return { values };
}

/** A route is a function from its parameters and body to its responses. */
function shapeOfRoute({ operationId, parameters = [], requestBody, responses }: Operation): Shape {
  const members: Record<string, Shape> = {};
  for (const one of parameters) members[`${one.in} ${one.name}${one.required ? '' : '?'}`] = shapeOfSchema(one.schema);
  if (requestBody) members[requestBody.required ? 'body' : 'body?'] = shapeOfMessage(requestBody);
  // Generated clients name their methods after the id.
  const id = { operationId: JSON.stringify(operationId ?? '') };
  return {
    kind: 'function',
    members,
    returns: { kind: 'object', members: { ...id, ...mapValues(responses, shapeOfMessage) } },
  };
}

function shapeOfMessage({ content, headers }: Message): Shape {
  const parts = Object.entries({ ...content, ...headers }).map(([name, { schema }]) => [
    `${name}?`,
    shapeOfSchema(schema),
  ]);
  return { kind: 'object', members: Object.fromEntries(parts) };
}

function shapeOfSchema(schema: Schema = {}): Shape {
  const { $ref, type, properties = {}, required = [], additionalProperties: others } = schema;
  if (schema.allOf) throw new Error('The comparison of schemas does not support `allOf` yet.');
  if ($ref) return `#${$ref.split('/').at(-1)}`;
  if ('const' in schema) return JSON.stringify(schema.const);
  if ('x-const' in schema) return JSON.stringify(schema['x-const']);
  if (schema.enum) return schema.enum.map((value) => JSON.stringify(value));
  const alternatives = schema.anyOf ?? schema.oneOf;
  if (alternatives) return alternatives.map(shapeOfSchema);
  if (Array.isArray(type)) return type.map((one) => shapeOfSchema({ ...schema, type: one }));
  const limits = Object.fromEntries(Object.entries(schema).filter(([key]) => LIMIT.test(key)));
  if (type === 'integer') return { kind: 'number', limits: { multipleOf: 1, ...limits } };
  if (type === 'array') return { kind: 'Array', of: [shapeOfSchema(schema.items)], limits };
  if (type !== 'object') return { kind: type ?? 'unknown', limits };
  const members: Record<string, Shape> = typeof others === 'object' ? { '[key]?': shapeOfSchema(others) } : {};
  for (const [name, one] of Object.entries(properties))
    members[required.includes(name) ? name : `${name}?`] = shapeOfSchema(one);
  return { kind: 'object', members, limits };
}
