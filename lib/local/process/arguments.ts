/** Parses the arguments of npm scripts, and reports bad ones with a message instead of a stack trace. */
import { type ParseArgsConfig, parseArgs } from 'node:util';

/** Invalid arguments. The message is meant for the user, and states what was expected. */
export class BadArguments extends Error {}

/**
 * @param command the program's invocation, for the error message
 * @throws BadArguments for an unknown option or a missing value
 */
export function parseArguments<O extends NonNullable<ParseArgsConfig['options']>>(
  argv: readonly string[],
  options: O,
  command: string,
): ReturnType<typeof parseArgs<{ args: string[]; options: O }>>['values'] {
  try {
    return parseArgs({ args: [...argv], options }).values;
  } catch (error) {
    // Keep only Node's first sentence: the rest is advice that does not apply here.
    const [what] = (error as Error).message.split(/\.\s|\n/);
    throw new BadArguments(`${what?.replace(/\.$/, '')}. For the options, run: ${command} -- --help`);
  }
}

/** Parses an integer from `min` to `max`. @throws BadArguments */
export function parseInteger(option: string, text: string, min: number, max: number): number {
  if (/^\d+$/.test(text) && Number(text) >= min && Number(text) <= max) return Number(text);
  throw invalidArgument(option, text, `a whole number from ${min} to ${max}`);
}

/** Parses one of a list of values. Returns undefined if the option is absent. @throws BadArguments */
export function oneOf<T extends string>(option: string, text: string | undefined, all: readonly T[]): T | undefined {
  const found = all.find((name) => name === text);
  if (text === undefined || found !== undefined) return found;
  throw invalidArgument(option, text, `one of ${all.join(', ')}`);
}

export function invalidArgument(option: string, found: string | undefined, expected: string): BadArguments {
  return new BadArguments(`${option} must be ${expected}, but is ${JSON.stringify(found)}.`);
}
