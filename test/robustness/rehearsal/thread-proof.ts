/**
 * Proves that a worker thread made a snapshot: its first chunk begins with bytes that a worker sent to the serving
 * thread. Seeing those messages takes a preloaded script, the only addition to the image.
 */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import type { RuledRequest } from '../../support/dynamo-rules/proxy.js';

const HEAD_BYTES = 16;
const FILE = '/thread-observer.cjs';
const OBSERVER = `
const show = (value) => {
  if (value instanceof Uint8Array) console.log('worker sent', Buffer.from(value.subarray(0, ${HEAD_BYTES})).toString('hex'));
  else if (value?.constructor === Object) Object.values(value).forEach(show);
};
process.on('worker', (worker) => worker.on('message', show));
`;

/** Writes the script into an image's root, and returns the option of Node that loads it. */
export function addObserver(root: string): string {
  writeFileSync(join(root, FILE), OBSERVER);
  return `--require=${FILE}`;
}

export class ThreadProof {
  readonly #sentByWorkers = new Set<string>();
  /** The first bytes of the snapshot that each gateway is writing, and of those that are complete. */
  readonly #writing = new Map<string | undefined, string>();
  readonly #complete: string[] = [];

  get holds(): boolean {
    return this.#complete.some((head) => this.#sentByWorkers.has(head));
  }

  /** Takes each line of a gateway's standard output. */
  onOutput(line: string): void {
    const [, head] = /^worker sent (\w+)$/.exec(line) ?? [];
    if (head !== undefined) this.#sentByWorkers.add(head);
  }

  onRequest({ accesses, from, outcome, writes }: RuledRequest): void {
    if (outcome !== 'done' || writes === 0) return;
    const { pk, sk, body } = accesses[0]!.item;
    if (body?.B && /^snap#.*#0$/.test(pk!.S!))
      this.#writing.set(from, Buffer.from(body.B.subarray(0, HEAD_BYTES)).toString('hex'));
    if (sk?.S === 'snapshot' && this.#writing.has(from)) this.#complete.push(this.#writing.get(from)!);
  }
}
