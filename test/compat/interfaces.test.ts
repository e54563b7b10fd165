/** Programs written against a release keep working: its types, commands, routes, events and stacks are still there. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ACCEPTED, type Part, unexplained } from './accepted.js';
import { ROOT, workingTree } from './builds.js';
import { INTERFACES } from './interfaces/index.js';
import { commitOf } from './release-table.js';
import { hasSnapshot, readSnapshot, releases } from './snapshots.js';

describe.each(Object.entries(INTERFACES))('%s', (part, { describe: describeBuild, compare }) => {
  let current: unknown;
  beforeAll(async () => {
    current = await describeBuild(workingTree());
  });

  // The templates came with 0.8.
  const recorded = releases().filter((release) => part !== 'templates' || hasSnapshot(release, part));
  test.each(recorded)('nothing of release %s is broken', (release) => {
    expect(unexplained(release, part as Part, compare(readSnapshot(release, part), current))).toEqual([]);
  });
});

test.each([
  ['iam_path', 'IamPath'],
  ['function_url', 'FunctionUrl'],
  ['kms_key_arn', 'KmsKeyArn'],
])("the record of 0.9 reports the loss of the templates' input %s", (variable, parameter) => {
  const recorded = readSnapshot(commitOf('0.9'), 'templates');
  const changed = structuredClone(recorded);
  delete changed.locks.cloudformation.inputs[parameter];
  delete changed.locks.terraform.inputs[variable];
  expect(INTERFACES.templates.compare(recorded, changed)).toEqual([
    `locks.cloudformation.inputs.${parameter} was removed`,
    `locks.terraform.inputs.${variable} was removed`,
  ]);
});

test.each(ACCEPTED)('the accepted difference "$heading" has a release and an upgrade step', ({ release, heading }) => {
  const page = ['docs/reference/compatibility.md', 'CHANGELOG.md']
    .map((file) => readFileSync(join(ROOT, file), 'utf8'))
    .join('');
  expect(releases()).toContain(release);
  expect([...page.matchAll(/^#+ (.+)$/gm)].map(([, text]) => text)).toContain(heading);
});
