/** Carries the text of payloads and results through requests and responses, so that no number loses digits. */
import type { Context } from 'hono';
import type * as z from 'zod';
import { jsonLine, jsonMembers, stringifyJson } from '../../base/json-source.js';
import { JsonText } from '../../base/json-text.js';
import { MAX_JSON_BYTES } from '../../tasks/workforce/store/task-store.js';
import { bodyWithText } from '../api/request-parsing.js';

/** Parses and validates the body, in which `field` becomes a {@link JsonText}. */
export async function bodyKeeping<S extends z.ZodObject>(
  c: Context,
  schema: S,
  field: 'payload' | 'value' | 'progress',
): Promise<z.output<S>> {
  const { body, text } = await bodyWithText(c, schema);
  const json = jsonMembers(text).get(field);
  return json === undefined ? body : { ...body, [field]: new JsonText(jsonLine(json, MAX_JSON_BYTES)) };
}

/** Like `c.json()`, for a body that contains {@link JsonText}. */
export const exactJson = (c: Context, body: object): Response =>
  c.body(stringifyJson(body), 200, { 'content-type': 'application/json' });
