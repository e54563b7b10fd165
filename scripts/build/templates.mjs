/** Runs `scripts/templates` in a process of its own, whose output is shown only if it fails. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { promisify } from 'node:util';

const ROOT = fileURLToPath(new URL('../..', import.meta.url));

/** @param {string} dist @returns {Promise<void>} */
export async function writeTemplates(dist) {
  // The caller's CDK settings must not change the result, and the flags of `npm pack` must not reach CDK's `npx esbuild`.
  const inherited = Object.entries(process.env).filter(([name]) => !/^(CDK_|npm_config_)/i.test(name));
  // CDK's validation is slow, and would see markers in place of the inputs. The tests run cfn-lint on the result.
  const env = { ...Object.fromEntries(inherited), CDK_DOCKER: 'false', CDK_VALIDATION: 'false' };
  const args = ['--import', 'tsx', 'scripts/templates/main.ts', join(dist, 'templates')];
  await promisify(execFile)(process.execPath, args, { cwd: ROOT, env });
}
