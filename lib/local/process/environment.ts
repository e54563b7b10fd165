/** Environment variables that Tenure sets for its own process, and hides from the user's commands. */

/** The earlier value of each variable that was changed. */
const given = new Map<string, string | undefined>();

/** Sets a variable for this process and its threads. Undefined removes it. */
export function overrideVariable(name: string, value: string | undefined): void {
  if (!given.has(name)) given.set(name, process.env[name]);
  assign(process.env, name, value);
}

/** The environment without those changes, for running the user's own commands. */
export function givenEnvironment(): NodeJS.ProcessEnv {
  const env = { ...process.env };
  for (const [name, value] of given) assign(env, name, value);
  return env;
}

function assign(env: NodeJS.ProcessEnv, name: string, value: string | undefined): void {
  if (value === undefined) delete env[name];
  else env[name] = value;
}
