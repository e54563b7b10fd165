/**
 * Suppresses the SDK's notice on Node 20 that its releases from January 2027 need Node 22, which users of these
 * programs cannot act on. Other warnings are still printed.
 */
import { overrideVariable } from '../process/environment.js';

const VARIABLE = 'AWS_SDK_JS_NODE_VERSION_SUPPORT_WARNING_DISABLED';

/** For the environment of a child process. */
export const QUIET_SDK_ENV = { [VARIABLE]: 'true' } as const;

/** Suppresses the notice in this process. Call it before creating the first client, when the SDK reads the variable. */
export function quietSdk(): void {
  if (process.env[VARIABLE] === undefined) overrideVariable(VARIABLE, 'true');
}
