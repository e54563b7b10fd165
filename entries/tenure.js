#!/usr/bin/env node
/** Starts the `tenure` command, which is built from `bin/tenure.ts`. */
import { createRequire } from 'node:module';

try {
  createRequire(import.meta.url)('./assert-built.cjs');
} catch (error) {
  console.error(`tenure: ${error.message}`);
  process.exit(1);
}
await import('../dist/bin/tenure.js');
