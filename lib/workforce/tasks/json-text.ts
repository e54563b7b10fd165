/** Payloads and results as the table keeps them: text of JSON, at most 8 KB. */
import { jsonText as textOf } from '../../base/json-text.js';
import { MAX_JSON_BYTES } from './dynamodb.js';

/** Serializes a payload or result, enforcing the size limit. */
export const jsonText = (what: string, value: unknown): string | undefined => textOf(what, value, MAX_JSON_BYTES);
