/** Reads a function's required environment variables. */

/** @throws Error if the variable is unset or empty */
export function required(name: string): string {
  const value = process.env[name];
  if (value !== undefined && value !== '') return value;
  throw new Error(
    `The environment variable ${name} must be set for this function. The constructs of tenure/cloud set it.`,
  );
}
