/** Support for settings that have a current and a deprecated name. */
import { isDeepStrictEqual } from 'node:util';
import { Construct, type IConstruct } from 'constructs';
import { synthesisError } from './errors.js';

/** Returns the setting under either name. Throws if both are given and differ. */
export function aliased<Settings, Name extends keyof Settings & string>(
  scope: IConstruct,
  settings: Settings,
  name: Name,
  deprecatedName: Name,
): Settings[Name] {
  const current = settings[name];
  const deprecated = settings[deprecatedName];
  if (current === undefined || deprecated === undefined || isSame(current, deprecated)) return current ?? deprecated;
  throw synthesisError(
    scope,
    `\`${deprecatedName}\` is the deprecated name of \`${name}\`, but they have different values. Remove \`${deprecatedName}\`.`,
  );
}

/** Compares constructs by identity, and plain settings by value. */
function isSame(a: unknown, b: unknown): boolean {
  return Construct.isConstruct(a) ? a === b : isDeepStrictEqual(a, b);
}
