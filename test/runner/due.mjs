/** `npm run test:due` lists the parts of the long tier that must still pass before a release, and fails if any must. */
import { lastPassed, whyDue } from './last-passed.mjs';
import { LONG_TIER } from './runs.mjs';

const parts = Object.keys(LONG_TIER);
const width = Math.max(...parts.map((part) => part.length));
const due = [];
try {
  for (const part of parts) {
    const why = whyDue(part);
    if (why !== undefined) due.push(part);
    console.log(`${part.padEnd(width)}  ${why === undefined ? `passed  at ${lastPassed()[part]}` : `due     ${why}`}`);
  }
} catch (error) {
  console.error(error.message);
  process.exit(2);
}
if (due.length === 0) console.log('\nNothing is due.');
else
  console.log(
    `\nDue: ${due.length} of ${parts.length}. Run them together or one by one:\n  npm run test:long -- ${due.join(' ')}`,
  );
process.exitCode = due.length === 0 ? 0 : 1;
