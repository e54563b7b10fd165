/**
 * Replaces child processes, which would run on real time and outlive their task. A child does nothing until it is
 * signalled, except that it acknowledges numbered messages, as the deadline enforcer of `tenure run` does.
 */
import childProcess from 'node:child_process';
import { EventEmitter } from 'node:events';
import { createInterface } from 'node:readline';
import { PassThrough } from 'node:stream';

/** Above Linux's highest process id. */
const FIRST_PID = 5_000_000;

class IdleChild extends EventEmitter {
  readonly stdin = new PassThrough();
  readonly stdout = new PassThrough();
  readonly stdio = [this.stdin, this.stdout, null, new PassThrough()];
  readonly exitCode = null;
  signalCode: string | null = null;

  constructor(readonly pid: number) {
    super();
    createInterface({ input: this.stdin }).on('line', (line) => {
      const { n } = JSON.parse(line);
      if (n !== undefined) this.stdout.write(`${n}\n`);
    });
  }

  kill(signal = 'SIGTERM'): boolean {
    this.signalCode = signal;
    process.nextTick(() => this.emit('exit', null, signal));
    return true;
  }

  ref = () => this;
  unref = () => this;
}

export function installChildren(): void {
  const children: IdleChild[] = [];
  Object.assign(childProcess, {
    spawn() {
      children.push(new IdleChild(FIRST_PID + children.length));
      return children.at(-1);
    },
  });
  // The exit guardian's program would leave the model, and use the real network.
  Reflect.deleteProperty(process, 'execve');
  const kill = process.kill.bind(process);
  process.kill = (pid, signal) => {
    if (pid === process.pid && signal === 'SIGKILL') return kill(pid, signal);
    const child = children.find((one) => one.pid === Math.abs(pid) && one.signalCode === null);
    if (child === undefined) throw Object.assign(new Error('kill ESRCH'), { code: 'ESRCH' });
    if (signal !== 0) child.kill(signal as string | undefined);
    return true;
  };
}
