/** In a user's project: loads each entry point by `import` and by `require`, and prints how many names it exports. */
import assert from 'node:assert/strict';
import { createRequire } from 'node:module';

const require = createRequire(import.meta.url);
for (const entry of process.argv.slice(2)) {
  const names = Object.keys(await import(entry));
  assert.notEqual(names.length, 0, `${entry} exports nothing`);
  assert.deepEqual(Object.keys(require(entry)).sort(), names.sort());
  console.log(`${entry}: ${names.length} names`);
}
