/** Runs the example clients as child processes. */

import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import type { Scene } from '../../support/scene.js';

/** The path of a client. */
export const file = (name: string) => fileURLToPath(new URL(`../../../examples/http/${name}`, import.meta.url));
/** The folder from which Python imports the client. */
export const PYTHONPATH = file('../../clients/python/src');
/** The clients run in real time, and their leases must outlast a stall. */
const LEASE_MS = '10000';

/** A running client. `ended` resolves with its exit code, once its output is complete. */
type Process = Subprocess & { readonly ended: Promise<number | null> };

/** Starts a program, and kills it when the test ends. */
export function run(scene: Scene, command: string, args: string[], env: Record<string, string> = {}): Process {
  // A process group, so that a shell and its command end together.
  const client = new Subprocess(command, args, {
    env: { ...process.env, PYTHONDONTWRITEBYTECODE: '1', LEASE_MS, STEP_S: '0.2', ...env },
    stdin: 'pipe',
    group: true,
  });
  scene.afterwards(() => client.kill('SIGKILL'));
  return Object.assign(client, { ended: client.closed.then(({ code }) => code) });
}

/** A temporary folder that is removed when the test ends. */
export function folder(scene: Scene): string {
  const path = mkdtempSync(join(tmpdir(), 'tenure-http-'));
  scene.afterwards(() => rmSync(path, { recursive: true, force: true }));
  return path;
}
