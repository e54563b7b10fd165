/** The docs match the CDK app's outputs, settings and permissions. */
import { expect, test } from 'vitest';
import { readConfig } from '../../../bin/config.js';
import { firstColumn, read, sectionOf } from '../../support/markdown.js';
import { makeDemo, Synthesised } from '../cloud/template.js';

test('the stack outputs that commands use exist', () => {
  const outputs = Object.keys(new Synthesised(makeDemo()).json.Outputs ?? {});
  for (const page of ['docs/operating/runbook.md', 'docs/operating/deploy.md']) {
    for (const name of read(page).match(/(?<=<)[A-Z]\w+(?=>)/g)!) expect(outputs, page).toContain(name);
  }
}, 600_000); // the first synthesis can take minutes on a busy machine

test('the table of settings lists exactly the settings of the app', () => {
  const documented = firstColumn(sectionOf('docs/operating/deploy.md', 'The demo app'));
  // The error for an unknown setting ends with the list of known ones.
  expect(() => readConfig({ nonsense: 1 })).toThrow(new RegExp(`: ${documented.join(', ')}\\.?$`, 'm'));
});

test('every action of every role is documented', () => {
  const permissions = Object.values(new Synthesised(makeDemo()).permissions()).flat();
  const actions = new Set(permissions.flatMap((line) => line.split(' on ')[0]!.split(', ')));
  const page = read('docs/operating/iam.md');
  for (const action of actions) expect(page).toContain(action.split(':')[1]);
});
