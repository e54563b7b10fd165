/**
 * Attributes that must not appear in errors or logs. For example, over HTTP anyone who knows a term's owner token
 * (`attempt`) can act as its leader.
 */
const SECRETS: ReadonlySet<string> = new Set([
  'attempt',
  'mark',
  'marks',
  'program',
  'token',
  'seal',
  'sealed',
  'secret',
]);

const REDACTED = '(hidden)';

/** A `JSON.stringify` replacer that redacts secrets. */
export const redactSecret = (name: string, value: unknown): unknown =>
  SECRETS.has(name) && value !== undefined ? REDACTED : value;

/** Deep-copies plain objects and arrays with their secrets redacted. Other values are returned unchanged. */
export function withoutSecrets<T>(value: T): T {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(withoutSecrets) as T;
  if (!isPlainObject(value)) return value;
  const copy = { ...value } as Record<string, unknown>;
  for (const name of Object.keys(copy)) copy[name] = withoutSecrets(redactSecret(name, copy[name]));
  return copy as T;
}

function isPlainObject(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
