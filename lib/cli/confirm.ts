/** Asks before a destructive step. */
import { createInterface } from 'node:readline/promises';
import { escapeInvisible } from '../base/plain-text.js';
import { usage } from './failure.js';

/**
 * @param step such as `Revoking`
 * @throws Failure without a terminal
 */
export async function confirmed(step: string, question: string): Promise<boolean> {
  if (!process.stdin.isTTY) throw usage(`${step} needs confirmation, but standard input is not a terminal: add --yes.`);
  const lines = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return /^y(es)?$/i.test((await lines.question(`${escapeInvisible(question)} [y/N] `)).trim());
  } finally {
    lines.close();
  }
}
