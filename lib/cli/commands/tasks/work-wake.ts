/** Decides where `tenure work` listens for wake-up datagrams. */
import { show } from '../../../base/errors.js';
import type { WakeOptions } from '../../../election/options.js';
import { ENVIRONMENT } from '../../../names/environment.js';
import { parsePort } from '../../option-values.js';
import type { Environment } from '../../tables.js';

export interface WakeFlags {
  readonly wake?: boolean;
  readonly wakePort?: number;
  readonly wakeAdvertise?: string;
}

export interface WorkWake {
  /** Undefined if it does not listen. */
  readonly wake: WakeOptions | undefined;
  /** Whether the port is that of `TENURE_WAKE_PORT`. No command can listen there, so none inherits the variable. */
  readonly usesVariable: boolean;
}

/**
 * `--wake-port` defaults to `TENURE_WAKE_PORT`, which a pool's `connect()` sets. An election's `connect()` sets it too, in
 * every container of the task, and only one process can have the port. So beside `TENURE_ELECTION`, it is left to the
 * candidate.
 */
export function wakeOf(flags: WakeFlags, env: Environment, warn: (message: string) => void): WorkWake {
  const fromVariable = flags.wakePort === undefined ? portIn(env, warn) : undefined;
  const port = flags.wakePort ?? fromVariable;
  const wake = flags.wake || port !== undefined ? { port, advertise: flags.wakeAdvertise } : undefined;
  return { wake, usesVariable: fromVariable !== undefined };
}

function portIn(env: Environment, warn: (message: string) => void): number | undefined {
  const { wakePort, election } = ENVIRONMENT;
  const text = env[wakePort];
  if (!text) return undefined;
  if (env[election]) {
    warn(`${wakePort} has no effect beside ${election}, whose candidate may need the port: use --wake-port.`);
    return undefined;
  }
  try {
    return parsePort(text);
  } catch {
    // Polling is safe, so the worker starts. Kubernetes gives this variable a URL if a service is named tenure-wake.
    warn(`${wakePort} has no effect: it must be a port, 0 to 65535, but is ${show(text)}.`);
    return undefined;
  }
}
