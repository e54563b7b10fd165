/** The docs match the CDK app's outputs, settings and permissions. */
import { expect, test } from 'vitest';
import { readConfig } from '../../../bin/config.js';
import { ServerlessElection } from '../../../lib/cloud/index.js';
import { firstColumn } from '../../support/markdown.js';
import { sectionOf, tableAt } from '../../support/markers.mjs';
import { makeDemo, makeStack, Synthesised } from '../cloud/template.js';

test("the stack outputs that the app's page names exist", () => {
  const outputs = Object.keys(new Synthesised(makeDemo({ ecs: true, leaseApi: true })).json.Outputs ?? {});
  const named = sectionOf('demo-app').match(/(?<=`<?)([A-Z][a-z]+){2,}(?=>?`)/g)!;
  expect(outputs).toEqual(expect.arrayContaining(named));
});

test("every name in the runbook's commands can be found in a stack of the user's own", () => {
  const stack = makeStack();
  const work = { entry: 'examples/heartbeater-work.ts' };
  new ServerlessElection(stack, 'Job', { election: 'job', candidates: 1, crashRelease: true, work });
  const resources = Object.entries(new Synthesised(stack).json.Resources);
  const runbook = ['runbook-alarms', 'runbook-operations', 'runbook-recovery'].map(sectionOf).join('\n');
  const listed = new RegExp(/grep -E '(.*)'/.exec(runbook)![1]!);
  const rows = [...runbook.matchAll(/^\| `([A-Z_]+)` \| `(AWS::.*)` \| `(\w+)` \|$/gm)];
  for (const [, variable, type, part] of rows) {
    expect(`${type}\t`).toMatch(listed);
    expect(
      resources.filter(([id, { Type }]) => Type === type && id.includes(part!)),
      variable,
    ).toHaveLength(1);
  }
  expect(new Set(runbook.match(/(?<=\$)[A-Z_]+/g))).toEqual(new Set(rows.map(([, variable]) => variable)));
  expect(runbook, 'an output, which only the demo has').not.toMatch(/<[A-Z]\w+>/);
});

test('the way back from a cell defines the variables of its commands', () => {
  const section = sectionOf('leave');
  const defined = sectionOf('leave-variables').match(/(?<=`)[A-Z_]+(?=`)/g);
  expect(new Set(section.match(/(?<=\$\{?)[A-Z_]+/g))).toEqual(new Set(defined));
});

test('the table of settings lists exactly the settings of the app', () => {
  const documented = firstColumn(tableAt('demo-settings'));
  // The error for an unknown setting ends with the list of known ones.
  expect(() => readConfig({ nonsense: 1 })).toThrow(new RegExp(`: ${documented.join(', ')}\\.?$`, 'm'));
});

test('every action of every role is documented', () => {
  const permissions = Object.values(new Synthesised(makeDemo()).permissions()).flat();
  const actions = new Set(permissions.flatMap((line) => line.split(' on ')[0]!.split(', ')));
  const page = sectionOf('iam');
  for (const action of actions) expect(page).toContain(action.split(':')[1]);
});
