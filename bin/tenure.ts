#!/usr/bin/env node
/** The `tenure` command. See docs/reference/cli.md. */
import { main } from '../lib/cli/main.js';
import { stopWithNpm } from '../lib/cli/process/termination.js';

stopWithNpm();
process.exitCode = await main(process.argv.slice(2));
