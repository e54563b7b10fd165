/** Generated CDK apps: what they synthesise to, and whether CloudFormation can update them when one property changes. */
import { existsSync, writeFileSync } from 'node:fs';
import { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { type Fact, type Family, type Result, runFamilies } from '../generated.js';
import {
  describeApp,
  drawApp,
  drawChange,
  drawLargeApp,
  drawSurroundedApp,
  type GeneratedApp,
  PLAIN_APP,
} from './apps.js';
import { Deployment } from './deployment.js';
import { monitoringFacts } from './monitoring.js';
import { resourceFacts } from './resources.js';
import { changedBystanders } from './surroundings.js';
import { synthesise } from './synthesis.js';
import { faultsOfExports, faultsOfResources, lostTables } from './updates.js';

const MAX_ERROR_LENGTH = 300;

function observe(app: GeneratedApp, changes: readonly { change: string; changed: GeneratedApp }[]): Result {
  const facts: Record<string, Fact> = {};
  const input = [describeApp(app)];
  // The error is no part of the fact: an app that already failed is not worse for failing with another message.
  const deploy = (fact: string, generated: GeneratedApp) => {
    const stacks = synthesise(generated);
    facts[fact] = { kept: stacks instanceof Error ? [] : ['its templates'] };
    if (!(stacks instanceof Error)) return new Deployment(stacks);
    input.push(`The ${fact} throws: ${stacks.message.replace(/\s+/g, ' ').slice(0, MAX_ERROR_LENGTH)}`);
    return undefined;
  };

  const before = deploy('synthesis', app);
  if (before) {
    Object.assign(facts, resourceFacts(before), monitoringFacts(before));
    if (app.surroundings) {
      const without = synthesise({ ...app, parts: [] });
      if (without instanceof Error) throw without;
      facts['changed resource that was not passed to Tenure'] = {
        forbidden: changedBystanders(before.stacks, without),
      };
    }
    for (const { change, changed } of changes) {
      const after = deploy(`synthesis with ${change}`, changed);
      if (after === undefined) continue;
      // A renamed table and a changed export harm any CDK app, so they only must not increase.
      facts[`update of ${change}`] = { faults: [...lostTables(before, after), ...faultsOfExports(before, after)] };
      facts[`impossible update of ${change}`] = { forbidden: faultsOfResources(before, after) };
    }
  }
  return { input: input.join('\n  '), facts };
}

function family(draw: typeof drawApp, changeCount: number, seeds: Family['seeds']): Family {
  const run = (seed: number): Result => {
    const random = new SeededRandom(seed);
    const app = draw(random);
    const changes = Array.from({ length: changeCount }, () => drawChange(random, app));
    return observe(app, changes);
  };
  return { seeds, run };
}

// CDK wants each entry below the nearest lock file, even if it bundles nothing, and the package is a link out of the project.
process.chdir('node_modules/tenure');
if (!existsSync('package-lock.json')) writeFileSync('package-lock.json', '{}');

// If no app could be synthesised here, nothing would be compared.
const control = synthesise(PLAIN_APP);
if (control instanceof Error) throw control;

await runFamilies({
  apps: family(drawApp, 2, { short: 4, full: 75 }),
  'surrounded apps': family(drawSurroundedApp, 0, { short: 2, full: 20 }),
  'apps of many elections': family((random) => drawLargeApp(random, 'election'), 0, { short: 1, full: 8 }),
  'apps of many jobs': family((random) => drawLargeApp(random, 'job'), 0, { short: 0, full: 2 }),
});
