/** Finds what an OpenAPI document adds to the responses of an earlier one. */
import type { OpenApi, Schema } from './schemas.js';

/** The new fields and enum values. Only responses have named schemas, and every response has one. */
export function responseAdditions(before: OpenApi, after: OpenApi): string[] {
  return Object.entries(before.components?.schemas ?? {}).flatMap(([name, schema]) =>
    additions(name, schema, after.components?.schemas?.[name]),
  );
}

function valuesOf(schema: Schema): unknown[] | undefined {
  const constant = schema.const ?? schema['x-const'];
  return constant === undefined ? schema.enum : [constant];
}

function newValues(path: string, before: Schema, after: Schema): string[] {
  const known = valuesOf(before);
  if (known === undefined) return [];
  const values = valuesOf(after) ?? ['anything'];
  return values.filter((value) => !known.includes(value)).map((value) => `${path} = ${value}`);
}

function additions(path: string, before?: Schema | boolean, after?: Schema | boolean): string[] {
  if (typeof before !== 'object' || typeof after !== 'object') return [];
  if (after.anyOf ?? after.oneOf ?? after.allOf) throw new Error(`${path}: combined schemas are not supported yet.`);
  if (before.$ref !== after.$ref) return [`${path} has another schema`];
  const fields = Object.entries(after.properties ?? {}).flatMap(([name, field]) => {
    const known = before.properties?.[name];
    return known ? additions(`${path}.${name}`, known, field) : [`${path}.${name}`];
  });
  return [
    ...newValues(path, before, after),
    ...fields,
    ...additions(`${path}[]`, before.items, after.items),
    ...additions(`${path}[key]`, before.additionalProperties, after.additionalProperties),
  ];
}
