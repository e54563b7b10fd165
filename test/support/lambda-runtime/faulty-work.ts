/** A leader's work that logs what it does. `FAULT` says how it fails, and `FAULT_AFTER_MS` lists when in each term. */
import { spawn } from 'node:child_process';
import { writeSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import type { Leadership } from '../../../lib/index.js';
import { hostMs } from '../../../lib/local/process/host-clock.js';

/** A line of its log. */
export interface WorkLine {
  readonly work: 'starts' | 'fails' | 'steps';
  readonly term: number;
  /** By the clock that all processes of a machine share. */
  readonly at: number;
}

export const STEP_MS = 250;

function chargeCustomer(): never {
  const password = ['top', 'secret'].join('-'); // not a literal, because Node prints the line of source
  throw Object.assign(new Error('The customer has no account.'), { request: { password } });
}

const FAULTS = {
  exception: () => void setImmediate(chargeCustomer),
  rejection: () => void Promise.resolve().then(chargeCustomer),
  exit: () => process.exit(3),
  kill: () => void process.kill(process.pid, 'SIGKILL'),
  'exception with a child': () => void spawn('sleep', ['600'], { stdio: 'ignore' }).on('spawn', chargeCustomer),
  block: () => void Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0),
  async overrun(term: number) {
    for (;;) {
      log('steps', term);
      await sleep(STEP_MS);
    }
  },
};

export type Fault = keyof typeof FAULTS;

function log(work: WorkLine['work'], term: number): void {
  writeSync(1, `${JSON.stringify({ work, term, at: hostMs() } satisfies WorkLine)}\n`);
}

export async function lead({ term, signal }: Leadership): Promise<void> {
  log('starts', term);
  const afterMs: number | undefined = JSON.parse(process.env.FAULT_AFTER_MS ?? '[]')[term - 1];
  if (afterMs !== undefined) {
    await sleep(afterMs, undefined, { signal });
    log('fails', term);
    await FAULTS[process.env.FAULT as Fault](term);
  }
  for (;;) await sleep(STEP_MS, undefined, { signal });
}
