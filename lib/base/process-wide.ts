/** State that the package's two copies, the ES modules and CommonJS, share when one process loads both. */

/**
 * The process's one value of this name, created on first use.
 * @param name other releases in the process share the value too: change the name when the value's shape changes
 */
export function processWide<Value>(name: string, create: () => Value): Value {
  const values = globalThis as Record<symbol, Value | undefined>;
  const key = Symbol.for(`tenure.${name}`);
  values[key] ??= create();
  return values[key];
}
