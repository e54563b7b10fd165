/** Synthesises the `app.ts` of an example or a test, as the CDK's command does. */
import { execFile } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { packageRoot } from '../../../lib/base/package-root.js';
import { scratchFolder } from './scratch.js';
import type { Assembly } from './template.js';

/** @param name the name of its stack */
export const synthesiseExample = (example: string, name: string): Promise<Assembly> =>
  synthesiseFolder(join('examples', example), name);

/** @param path from the repository's root */
export async function synthesiseFolder(path: string, name: string, context: object = {}): Promise<Assembly> {
  const folder = scratchFolder();
  const env = {
    ...process.env,
    CDK_OUTDIR: folder,
    CDK_CONTEXT_JSON: JSON.stringify({
      'aws:cdk:enable-path-metadata': true,
      'aws:cdk:enable-asset-metadata': true,
      ...context,
    }),
    TSX_TSCONFIG_PATH: join(packageRoot(), 'tsconfig.json'),
  };
  const cwd = join(packageRoot(), path);
  await promisify(execFile)(process.execPath, ['--import', 'tsx', 'app.ts'], { cwd, env });
  return { name, folder, template: JSON.parse(readFileSync(join(folder, `${name}.template.json`), 'utf8')) };
}
