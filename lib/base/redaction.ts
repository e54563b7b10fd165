/**
 * What a record holds for its writer alone. A term's attempt is the key to it: over HTTP, a request that has it acts in
 * that term's name. Errors carry the items that they are about, and are logged: so they carry no secrets.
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

const HIDDEN = '(hidden)';

/** For `JSON.stringify`: shows a value, unless it stands under the name of a secret. */
export const hideSecret = (name: string, value: unknown): unknown =>
  SECRETS.has(name) && value !== undefined ? HIDDEN : value;

/** A copy without the secrets at any depth of plain objects and lists. What is neither is left as it is. */
export function withoutSecrets<T>(value: T): T {
  if (value === null || typeof value !== 'object') return value;
  if (Array.isArray(value)) return value.map(withoutSecrets) as T;
  if (!isPlain(value)) return value;
  const copy = { ...value } as Record<string, unknown>;
  for (const name of Object.keys(copy)) copy[name] = withoutSecrets(hideSecret(name, copy[name]));
  return copy as T;
}

function isPlain(value: object): boolean {
  const prototype: unknown = Object.getPrototypeOf(value);
  return prototype === Object.prototype || prototype === null;
}
