import { expect, test } from 'vitest';
import { read, sectionOf } from '../../support/markdown.js';

test("the README's failover times are the medians on the page of benchmarks", () => {
  const readme = sectionOf('README.md', 'Failover times');
  const page = read('docs/reference/benchmarks.md');
  const quoted = [...readme.matchAll(/^\| (.+?) \| .+ \| ([\d,]+) ms \| ([\d,]+) ms \|$/gm)];
  const measured = [...page.matchAll(/^\| (.+?) \| ([\d,]+) \/ [\d,]+ \| ([\d,]+) \//gm)];
  expect(quoted).toHaveLength(4);
  expect(measured.map((row) => row.slice(1))).toEqual(expect.arrayContaining(quoted.map((row) => row.slice(1))));
  expect(readme).toContain(/a lease of \d+ s/.exec(page)![0]);
});
