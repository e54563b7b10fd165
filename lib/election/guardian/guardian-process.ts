/** The one guardian of this process, for all of its elections: started when it is needed, and again if it was killed. */
import { type ChildProcess, spawn } from 'node:child_process';
import { readlinkSync } from 'node:fs';
import { basename } from 'node:path';
import type { SignedRequest } from '../../dynamo/signed-request.js';
import { GUARDIAN_PROGRAM, SEES_NO_PARENT } from './guardian-program.js';

/** What it is given for an office: what to send at this process's death, and for how long that is of use without another. */
interface LastWill {
  readonly request: SignedRequest;
  readonly leaseMs: number;
  /** Where the other candidates hear that it was sent. */
  readonly wake: {
    readonly election: string;
    readonly to: readonly { readonly host: string; readonly port: number }[];
  };
}

/** Why no guardian can be of use here, as far as that can be known before one is started. */
function whyNone(): string | undefined {
  if (process.platform === 'win32') return 'Windows does not say when a parent process has ended';
  if (process.pid === 1) return 'this process is the first of its container, and all others end with it';
  if (process.env.AWS_LAMBDA_FUNCTION_NAME) return 'a Lambda function is frozen with all of its processes';
  if (/^node/.test(basename(process.execPath))) return undefined;
  return `this program is run by ${process.execPath}, which is not Node`; // started again, it might be this very program
}

class GuardianProcess {
  readonly #wills = new Map<number, string>();
  readonly #onFailure = new Map<number, (why: string) => void>();
  #child: ChildProcess | undefined;
  #failure: string | undefined;
  #offices = 0;
  #group = '{}\n';

  /** Undefined while there is none. */
  get pid(): number | undefined {
    return this.#child?.pid;
  }

  /** For one more election: its number. @param failed called once, if there can be no guardian */
  enter(failed: (why: string) => void): number {
    this.#offices += 1;
    this.#onFailure.set(this.#offices, failed);
    if (this.#failure !== undefined) failed(this.#failure);
    else this.#start();
    return this.#offices;
  }

  /** The last one to leave ends the guardian. */
  leave(office: number): void {
    this.bequeath(office, undefined);
    this.#onFailure.delete(office);
    if (this.#onFailure.size > 0) return;
    this.#child?.stdin?.end();
    this.#child = undefined;
  }

  /** What is to be sent for this office if this process dies from now on; undefined: nothing. */
  bequeath(office: number, will: LastWill | undefined): void {
    const line = `${JSON.stringify({ office, ...will })}\n`;
    if (will === undefined) this.#wills.delete(office);
    else this.#wills.set(office, line);
    if (this.#child !== undefined) this.#child.stdin?.write(line);
    else if (will !== undefined) this.#start();
  }

  /** A process group that works for this process's offices: it is killed before they are vacated. Undefined: it has ended. */
  killFirst(group: number | undefined): void {
    this.#group = `${JSON.stringify({ group })}\n`;
    this.#child?.stdin?.write(this.#group);
  }

  #start(): void {
    if (this.#failure !== undefined || this.#child !== undefined || this.#onFailure.size === 0) return;
    const why = whyNone();
    if (why !== undefined) {
      this.#fail(why);
      return;
    }
    try {
      const child = spawn(process.execPath, ['-e', GUARDIAN_PROGRAM, `${process.pid}`, namespaceOfPids()], {
        detached: true, // a session of its own: what is sent to this process's group does not reach it
        cwd: '/',
        stdio: ['pipe', 'ignore', 'ignore'],
        // What the application has Node load or measure is no business of the guardian's.
        env: { ...process.env, NODE_OPTIONS: '', NODE_V8_COVERAGE: '' },
      });
      this.#child = child;
      // The next heartbeat starts another one, unless that would end in the same way.
      const isGone = () => {
        if (this.#child === child) this.#child = undefined;
      };
      const failed = (reason: string | undefined) => {
        isGone();
        if (reason !== undefined) this.#fail(reason);
      };
      child.on('error', ({ message }) => failed(message));
      child.on('exit', (code) => failed(whyEnded(code)));
      child.stdin.on('error', isGone).on('close', isGone);
      child.unref();
      (child.stdin as unknown as { unref(): void }).unref();
      for (const line of [this.#group, ...this.#wills.values()]) child.stdin.write(line);
    } catch (error) {
      this.#fail((error as Error).message); // the permission model allows no child processes
    }
  }

  #fail(why: string): void {
    this.#failure = why;
    for (const failed of this.#onFailure.values()) failed(why);
  }
}

/** Empty where there are none. */
function namespaceOfPids(): string {
  try {
    return readlinkSync('/proc/self/ns/pid');
  } catch {
    return '';
  }
}

/** Undefined if another one may do better: it was killed, or its input was closed. */
function whyEnded(code: number | null): string | undefined {
  if (code === null || code === 0) return undefined;
  if (code === SEES_NO_PARENT) return 'it was started in another namespace of process ids, and cannot see this process';
  return `it ended with exit code ${code}`;
}

export const guardianProcess = new GuardianProcess();
