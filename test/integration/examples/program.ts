/** Runs an example as a child process, which ends with the tests. */

import { fileURLToPath } from 'node:url';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { built } from '../../support/built.js';
import { until } from '../../support/until.js';

const ROOT = fileURLToPath(new URL('../../..', import.meta.url));
const running = new Set<Program>();

export class Program extends Subprocess {
  /** @param file relative to `examples/` */
  constructor(file: string, endpoint: string, env: Record<string, string>) {
    super(process.execPath, [built(`examples/${file}`)], {
      cwd: ROOT,
      env: { ...process.env, ...engineEnv(endpoint), ...env },
      stdin: 'pipe',
    });
    running.add(this);
  }

  /** The lines of JSON that it has printed. */
  lines<T>(): T[] {
    const whole = this.output.slice(0, this.output.lastIndexOf('\n') + 1).split('\n');
    return whole.filter((line) => line.startsWith('{')).map((line) => JSON.parse(line) as T);
  }

  /** Waits for the first line of JSON that satisfies the predicate. */
  line<T>(what: string, passes: (line: T) => boolean): Promise<T> {
    return until(what, () => this.lines<T>().find(passes)).catch((error: Error) => {
      throw new Error(`${error.message}\nit printed:\n${this.output}`, { cause: error });
    }) as Promise<T>;
  }
}

/** For `afterEach`: no process outlives its test, stopped ones included. */
export async function endPrograms(): Promise<void> {
  await Promise.all([...running].map((program) => program.end()));
  running.clear();
}
