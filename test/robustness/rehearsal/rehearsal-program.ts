/** The first process of a rehearsal's namespaces. Its argument is the file of the plan, and it sends its parent the problems. */
import { readFileSync } from 'node:fs';
import { Rehearsal } from './rehearsal.js';

process.on('disconnect', () => process.exit(1));
const problems = await new Rehearsal(JSON.parse(readFileSync(process.argv[2]!, 'utf8'))).run();
process.send!(problems, () => process.exit(0));
