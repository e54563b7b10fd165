/** The commands of `tenure` with their aliases, arguments, flags and environment variables. */
import type { Command, Option } from 'commander';
import { type Build, runProgram } from '../builds.js';
import type { Model, Shape } from '../shapes.js';

export async function describeCommands(build: Build): Promise<Model> {
  return JSON.parse(await runProgram('print-commands.ts', build));
}

/** Each command is a function of its arguments and flags, including the flags that it inherits. */
export function modelOfCommands(program: Command): Model {
  const values: Record<string, Shape> = {};
  const visit = (command: Command, path: string, inherited: Record<string, Shape>) => {
    const flags = Object.assign({}, inherited, ...command.options.map(flagsOf));
    const members = { ...flags };
    for (const [index, { required, variadic, argChoices }] of command.registeredArguments.entries()) {
      members[`argument ${index + 1}${required ? '' : '?'}`] = valuesOf(argChoices);
      if (variadic) members['more arguments?'] = valuesOf(argChoices);
    }
    values[path] = { kind: 'function', members };
    for (const inner of command.commands) {
      for (const name of [inner.name(), ...inner.aliases()]) visit(inner, `${path} ${name}`, flags);
    }
  };
  visit(program, program.name(), {});
  return { values };
}

function flagsOf({ long, short, envVar, required, optional, mandatory, defaultValue, argChoices }: Option) {
  const shape = required ? valuesOf(argChoices) : optional ? ['no value', valuesOf(argChoices)] : 'no value';
  // TENURE_TABLE need not be in the definitions: `runCommands` checks it by using it.
  const variable = envVar && envVar !== 'TENURE_TABLE' && `$${envVar}`;
  const [name, ...others] = [long, short, variable].filter(Boolean);
  const keys = [mandatory && defaultValue === undefined ? name : `${name}?`, ...others.map((other) => `${other}?`)];
  return Object.fromEntries(keys.map((key) => [key, shape]));
}

const valuesOf = (choices: string[] | undefined): Shape => choices?.map((one) => JSON.stringify(one)) ?? 'string';
