/** Runs an election with the installed CLI and library, on each Node version. */
import { join } from 'node:path';
import { type Engine, engineEnv } from '../../../lib/local/engine/engine.js';
import { type Checks, run } from './checks.js';
import type { NodeRelease } from './nodes.js';
import { MANIFEST } from './packed.js';

/** The documented exit code for "no leader". */
const NOBODY = 3;
/** The SDK's warning about Node 20. The CLI suppresses it; the library must not. */
export const NOTICE_OF_THE_SDK =
  /^\(node:\d+\) Warning: NodeVersionSupportWarning: [\s\S]*?https:\S+\n\(Use `node --trace-warnings[^\n]*\n/;

/** The environment that points a user's program at the local engine. */
export function engineOfAUser(engine: Engine): NodeJS.ProcessEnv {
  const env = engineEnv(engine.endpoint);
  // The programs must handle the SDK's warning themselves.
  delete env.AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED;
  return env;
}

export async function electionOn(
  checks: Checks,
  { version, file }: NodeRelease,
  project: string,
  engine: Engine,
): Promise<void> {
  const on = `Node ${version}`;
  const table = `smoke-${version}`;
  const env = engineOfAUser(engine);
  const tenure = (...args: string[]) =>
    run(file, [join('node_modules', 'tenure', MANIFEST.bin.tenure), '--table', table, ...args], project, env);

  checks.ended(`${on}: the CLI prints its version`, await tenure('--version'), new RegExp(`^${MANIFEST.version}\\n$`));
  checks.ended(`${on}: the CLI creates a table`, await tenure('table', 'create'), /is ready/);
  const worker = [file, '-p', 'process.env.TENURE_TERM'];
  checks.ended(
    `${on}: the CLI leads and runs a command`,
    await tenure('run', 'by-command', '--once', '--quiet', '--', ...worker),
    /^1\n$/,
  );
  checks.ended(
    `${on}: the CLI reports how that term ended`,
    await tenure('status', 'by-command', '--json'),
    /"term":1,.*"reason":"resigned"/,
    { code: NOBODY },
  );
  const led = await run(file, ['lead.mjs', table], project, env);
  const expected = /^leads term 1\n{"term":1,"reason":"resigned","isMine":true}\n$/;
  checks.ended(`${on}: the library leads, proclaims and resigns`, led, expected, {
    err: led.err.replace(NOTICE_OF_THE_SDK, ''),
  });
}
