/** The last release's types, commands, routes and events are still there, and so are the resources of every release. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from 'vitest';
import { ACCEPTED, type Part, unexplained } from './accepted.js';
import { ROOT, workingTree } from './builds.js';
import { INTERFACES } from './interfaces/index.js';
import { commitOf } from './release-table.js';
import { hasSnapshot, readSnapshot, releases, snapshotsIn, snapshotsOf } from './snapshots.js';

describe.each(Object.entries(INTERFACES))('%s', (part, { describe: describeBuild, compare }) => {
  let current: unknown;
  beforeAll(async () => {
    current = await describeBuild(workingTree());
  });

  const recorded = releases().filter((release) => hasSnapshot(release, part));
  test.each(recorded)('nothing of release %s is broken', (release) => {
    expect(unexplained(release, part as Part, compare(readSnapshot(release, part), current))).toEqual([]);
  });
});

test.each(releases())('release %s has exactly the snapshots that are listed for it', (release) => {
  expect(snapshotsIn(release).sort()).toEqual(snapshotsOf(release).sort());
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
  const page = readFileSync(join(ROOT, 'CHANGELOG.md'), 'utf8');
  expect(releases()).toContain(release);
  expect([...page.matchAll(/^#+ (.+)$/gm)].map(([, text]) => text)).toContain(heading);
});
