/** The upgrade of an app of several stacks from release 0.1, as the changelog describes it. */
import { readFileSync } from 'node:fs';
import * as cdk from 'aws-cdk-lib';
import { describe, expect, test } from 'vitest';
import { keepOldExports } from '../../../../examples/upgrade-stacks.js';
import * as cloud from '../../../../lib/cloud/index.js';
import { Account } from './account.js';
import { APPS, synthesize, type Templates } from './apps.js';

const RELEASED: Record<string, Templates> = JSON.parse(
  readFileSync(new URL('templates-0.1.json', import.meta.url), 'utf8'),
);

function deployed(name: string): Account {
  const account = new Account();
  account.deploy(RELEASED[name]!);
  return account;
}

describe.each(Object.entries(APPS))('%s', (name, define) => {
  test('a plain deployment is refused, and the two documented deployments succeed', () => {
    const plain = synthesize(cdk, cloud, define);
    expect(() => deployed(name).deploy(plain)).toThrow(/cannot be deleted as it is in use/);

    const account = deployed(name);
    const transitional = synthesize(cdk, cloud, define, keepOldExports);
    account.deploy(transitional);
    account.deploy(plain);

    // The first deployment deletes no table, bus or queue.
    for (const [stack, { Resources }] of Object.entries(RELEASED[name]!)) {
      const stateful = Object.keys(Resources).filter((id) => /Table|EventBus|Queue$/.test(Resources[id]!.Type));
      expect(Object.keys(transitional[stack]!.Resources)).toEqual(expect.arrayContaining(stateful));
    }
    const stacks = Object.entries(transitional).map(([stack, template]) => ({ name: stack, template }));
    expect(cloud.checkTemplates(stacks as cloud.StackTemplate[])).toEqual([]);
  });
});

test('the model refuses a replaced resource behind an export, and an import that comes too early', () => {
  const name = 'another stack watches two elections of one table';
  const renamed = synthesize(cdk, cloud, APPS[name], (election) => {
    keepOldExports(election);
    const bus = election.node.findChild('OfficeEvents').node.findChild('Bus');
    (bus.node.defaultChild as cdk.aws_events.CfnEventBus).name = `${election.election}-renamed`;
  });
  expect(() => deployed(name).deploy(renamed)).toThrow(/cannot be updated as it is in use by Service/);
  expect(() => deployed(name).deploy({ Service: renamed.Service! })).toThrow(/No export named/);
});
