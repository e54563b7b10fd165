/** The requirements of client generators for the OpenAPI document. The suite `languages` runs a real one. */
import { expect, test } from 'vitest';
import { openApiDocument } from '../../../lib/http/openapi-document.js';

type Json = Record<string, unknown>;

function schemasIn(value: unknown, type: string): Json[] {
  if (typeof value !== 'object' || value === null) return [];
  const inner = Object.values(value).flatMap((one) => schemasIn(one, type));
  return 'type' in value && value.type === type ? [value, ...inner] : inner;
}

const valuesOf = (schemas: Json[], keyword: string): unknown[] => [...new Set(schemas.map((one) => one[keyword]))];
const document = openApiDocument({ agent: true });

test('numbers have 64 bits, except integers that are limited to 32', () => {
  const isSmall = ({ maximum }: Json): boolean => Number(maximum) < 2 ** 31;
  const integers = schemasIn(document, 'integer');
  const large = integers.filter((one) => !isSmall(one));
  expect(valuesOf(large, 'format')).toEqual(['int64']);
  expect(valuesOf(integers.filter(isSmall), 'format')).toEqual([undefined]);
  expect(valuesOf(schemasIn(document, 'number'), 'format')).toEqual(['double']);
});

test('responses allow unknown fields, and requests do not', () => {
  const objectsIn = (part: unknown): Json[] => schemasIn(part, 'object').filter((one) => 'properties' in one);
  expect(valuesOf(objectsIn(document.components), 'additionalProperties')).toEqual([true]);
  expect(valuesOf(objectsIn(document.paths), 'unevaluatedProperties')).toEqual([false]);
  expect(valuesOf(objectsIn(document.paths), 'additionalProperties')).toEqual([undefined]);
});

test.each(['const', 'enum'])('no boolean has the keyword %s', (keyword) => {
  expect(valuesOf(schemasIn(document, 'boolean'), keyword)).toEqual([undefined]);
});
