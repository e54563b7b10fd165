/** The end-to-end run on an emulated AWS: counted by its own closing line, or left out, which it says itself. */
import { spawn } from 'node:child_process';
import { join } from 'node:path';

const TITLE = 'end to end on an emulated AWS';

/** @param {import('./steps.mjs').Steps} steps */
export async function endToEnd({ root, tally }) {
  console.log(`\n== ${TITLE}`);
  const began = performance.now();
  const child = spawn(process.execPath, [join(root, 'test', 'e2e', 'aws', 'run.mjs')], {
    cwd: root,
    stdio: ['ignore', 'pipe', 'inherit'],
  });
  let output = '';
  child.stdout.setEncoding('utf8').on('data', (text) => {
    process.stdout.write(text);
    output += text;
  });
  const code = await new Promise((resolve) => {
    child.on('error', () => resolve(1));
    child.on('close', resolve);
  });
  tally.took(TITLE, (performance.now() - began) / 1000);
  const counts = /^(\d+) passed, (\d+) failed$/m.exec(output);
  tally.passed += Number(counts?.[1] ?? 0);
  // It lists what has failed before that line, each with what came indented below it.
  const failures = [...(output.split(/^failed:$/m)[1] ?? '').matchAll(/^- (.*)\n((?: {4}.*\n)*)/gm)];
  for (const [, what, came] of failures) tally.fail(`${TITLE}: ${what}`, came);
  if (code !== 0 && failures.length === 0) tally.fail(TITLE, output.slice(-2_000));
  else if (code === 0 && /^e2e: left out/m.test(output)) tally.skipped += 1;
}
