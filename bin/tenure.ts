#!/usr/bin/env node
/** The `tenure` command. See docs/reference/cli.md. */
import { main } from '../lib/cli/main.js';

process.exitCode = await main(process.argv.slice(2));
