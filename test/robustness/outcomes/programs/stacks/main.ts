/** Generated CDK apps: what they synthesise to, and whether CloudFormation can update them when one property changes. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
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
import { isAtLeast } from './options.js';
import { resourceFacts } from './resources.js';
import { changedBystanders } from './surroundings.js';
import { synthesise } from './synthesis.js';
import { faultsOfExports, faultsOfResources, lostTables } from './updates.js';

const { version: INSTALLED } = JSON.parse(readFileSync('node_modules/tenure/package.json', 'utf8'));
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

/**
 * Apps that use only the constructs and properties of `release`. An earlier build reports no facts about them, so they
 * are compared only where both builds understand all of the app.
 */
function family(release: string, draw: typeof drawApp, changeCount: number, seeds: Family['seeds']): Family {
  const run = (seed: number): Result => {
    if (!isAtLeast(INSTALLED, release)) return { input: `an app that needs release ${release}`, facts: {} };
    const random = new SeededRandom(seed);
    const app = draw(random, release);
    const changes = Array.from({ length: changeCount }, () => drawChange(random, release, app));
    return observe(app, changes);
  };
  return { seeds, run };
}

/** A large app follows the upgrade step from 0.4 that keeps it within a stack. Earlier builds ignore the property. */
const drawUpgradedLargeApp: typeof drawApp = (random, release) => {
  const app = drawLargeApp(random, release);
  if (isAtLeast(process.env.TENURE_OLD!, '0.5')) return app;
  const parts = app.parts.map((part) =>
    part.kind === 'election' ? { ...part, settings: { ...part.settings, coreAlarmsOnly: true } } : part,
  );
  return { ...app, parts };
};

// CDK wants each entry below the nearest lock file, even if it bundles nothing, and the package is a link out of the project.
process.chdir('node_modules/tenure');
if (!existsSync('package-lock.json')) writeFileSync('package-lock.json', '{}');

// If no app could be synthesised here, nothing would be compared.
const control = synthesise(PLAIN_APP);
if (control instanceof Error) throw control;

await runFamilies({
  'apps of 0.4': family('0.4', drawApp, 1, { short: 4, full: 70 }),
  'apps of 0.5': family('0.5', drawApp, 3, { short: 2, full: 15 }),
  'apps of 0.6': family('0.6', drawApp, 3, { short: 0, full: 5 }),
  'surrounded apps of 0.5': family('0.5', drawSurroundedApp, 0, { short: 2, full: 20 }),
  'large apps of 0.4': family('0.4', drawUpgradedLargeApp, 0, { short: 1, full: 8 }),
  'large apps of 0.5': family('0.5', drawLargeApp, 0, { short: 0, full: 2 }),
});
