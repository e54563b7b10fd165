/** Synthesises a generated app with the build under test, without bundling. */
import { readFileSync, rmSync } from 'node:fs';
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { App, NestedStack, Stack, Stage } from 'aws-cdk-lib/core';
import { scratchFolder } from '../../../../support/account/scratch.js';
import { type GeneratedApp, KINDS, STACKS } from './apps.js';
import type { DeployedStack } from './deployment.js';
import { type Built, shared } from './parts/kind.js';
import { addAspects, addBystanders } from './surroundings.js';

const CONTEXT = {
  // The flags that `cdk init` writes.
  ...createRequire(import.meta.url)('aws-cdk-lib/recommended-feature-flags.json'),
  'aws:cdk:bundling-stacks': [],
  'aws:cdk:enable-path-metadata': true,
  '@aws-cdk/core:suppressTemplateIndentation': true,
  // The quota is a fact of its own, so that a stack above it still has all the others.
  '@aws-cdk/core:stackResourceLimit': 0,
};
const EXPORTS = { '@aws-cdk/core:defaultCrossStackReferences': 'strong' };
const ENVIRONMENT = { account: '111111111111', region: 'eu-west-1' };

/** Returns a function that finds the stack for the parts of a name. */
function addStacks(app: App, { hasEnvironment, surroundings }: GeneratedApp): (name: string) => Stack {
  const env = hasEnvironment ? ENVIRONMENT : undefined;
  const root = surroundings?.inStage ? new Stage(app, 'Prod') : app;
  const outerOf = (name: string) => shared(root, name, () => new Stack(root, name, { env }));
  if (surroundings === undefined) return outerOf;
  const stackOf = (name: string) =>
    name === surroundings.nested
      ? shared<Stack>(outerOf(name), 'Nested', (scope, id) => new NestedStack(scope, id))
      : outerOf(name);
  for (const name of STACKS) {
    addAspects(outerOf(name), surroundings);
    addBystanders(stackOf(name));
  }
  return stackOf;
}

function addParts(app: App, generated: GeneratedApp): void {
  const stackOf = addStacks(app, generated);
  const built = new Map<string, Built>();
  for (const { kind, id, stack, otherStack, uses, settings } of generated.parts) {
    const used = uses.map((one) => built.get(one)!);
    const site = { id, stack: stackOf(stack), otherStack: stackOf(otherStack), uses: used };
    built.set(id, KINDS[kind].build(site, settings));
  }
}

/** A nested stack gets its name at deployment. */
const nameOf = (stack: Stack) => (stack.nested ? stack.node.path : stack.stackName);

function deployed(stack: Stack): DeployedStack {
  const template = JSON.parse(readFileSync(join(Stage.of(stack)!.outdir, stack.templateFile), 'utf8'));
  return { name: nameOf(stack), template, dependencies: stack.dependencies.map(nameOf) };
}

/** The stacks, or the error that `cdk synth` would print. */
export function synthesise(generated: GeneratedApp): DeployedStack[] | Error {
  const outdir = scratchFolder();
  try {
    const context = { ...CONTEXT, ...(generated.hasExports && EXPORTS) };
    const app = new App({ outdir, context, stackTraces: false, treeMetadata: false, autoSynth: false });
    addParts(app, generated);
    app.synth();
    return app.node.findAll().filter(Stack.isStack).map(deployed);
  } catch (error) {
    return error as Error;
  } finally {
    rmSync(outdir, { recursive: true, force: true });
  }
}
