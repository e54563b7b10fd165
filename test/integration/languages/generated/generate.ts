/** Runs openapi-generator with its defaults, and builds Go programs on the client that it makes. */
import { execFile } from 'node:child_process';
import { cp, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';
import { goIn } from '../../../support/go.js';
import { ensureJars, JAVA_OPTIONS } from '../../../support/maven.js';

const run = promisify(execFile);
export const here = (file: string): string => fileURLToPath(new URL(file, import.meta.url));

export async function java(classPath: string, ...args: string[]): Promise<string> {
  return (await run('java', [...JAVA_OPTIONS, '-cp', classPath, ...args])).stdout;
}

export async function generate(language: string, document: object, folder: string): Promise<void> {
  const input = join(folder, 'openapi.json');
  await writeFile(input, JSON.stringify(document));
  const jars = join(await ensureJars('openapi-generator', here('pom.xml')), '*');
  await java(jars, 'org.openapitools.codegen.OpenAPIGenerator', 'generate', '-i', input, '-g', language, '-o', folder);
}

/** @returns the path of the program */
export async function buildGo(source: string, folder: string): Promise<string> {
  await cp(here(source), join(folder, 'cmd', 'main.go'));
  const program = join(folder, 'program');
  await goIn(folder)('build', '-buildvcs=false', '-o', program, './cmd');
  return program;
}
