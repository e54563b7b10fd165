#!/usr/bin/env node
/** Starts the `tenure` command, which is built from `bin/tenure.ts`. */
import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';

try {
  createRequire(import.meta.url)('./assert-built.cjs');
} catch (error) {
  console.error(`tenure: ${error.message}`);
  process.exit(1);
}

/** The build saves these two answers, because loading the command costs several times as much as starting Node. */
const SAVED = new Map([
  ['--version', 'version.txt'],
  ['-V', 'version.txt'],
  ['--help', 'help.txt'],
  ['-h', 'help.txt'],
]);
const SAVED_COLUMNS = 80;

/** Whether it has printed the answer. The command itself wraps the help for a narrow terminal, and explains a failed write. */
async function printSaved(name) {
  if (process.stdout.columns < SAVED_COLUMNS) return false;
  const text = readFileSync(new URL(`../dist/bin/${name}`, import.meta.url));
  process.stdout.once('error', () => {});
  return new Promise((resolve) => process.stdout.write(text, (error) => resolve(!error)));
}

const saved = process.argv.length === 3 ? SAVED.get(process.argv[2]) : undefined;
if (saved === undefined || !(await printSaved(saved))) await import('../dist/bin/tenure.js');
