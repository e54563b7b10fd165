/** Synthesises a stack with its bundles, as `cdk synth` does. */
import { App, Stack } from 'aws-cdk-lib';
import { reusedPath, scratchFolder } from './scratch.js';
import type { Assembly } from './template.js';

/** In one folder, CDK bundles each function only once. */
const assemblyFolder = reusedPath(scratchFolder);

export function synthesise(name: string, fill: (stack: Stack) => unknown): Assembly {
  return synthesiseApp((app) => {
    const stack = new Stack(app, name);
    fill(stack);
    return stack;
  });
}

export function synthesiseApp(makeStack: (app: App) => Stack): Assembly {
  const outdir = assemblyFolder();
  process.env.CDK_VALIDATION = 'false'; // other tests validate templates, which takes seconds
  const context = { 'aws:cdk:enable-path-metadata': true, 'aws:cdk:enable-asset-metadata': true };
  const app = new App({ outdir, context, stackTraces: false, treeMetadata: false });
  const name = makeStack(app).stackName;
  return { name, folder: outdir, template: app.synth().getStackByName(name).template };
}
