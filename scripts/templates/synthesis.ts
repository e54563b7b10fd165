/** Synthesises a CloudFormation template for each kind. The Terraform modules are translated from these. */
import { join } from 'node:path';
import { App } from 'aws-cdk-lib/core';
import { TEMPLATE_KINDS, type TemplateKind } from '../../lib/names/templates.js';
import type { Template } from './cloudformation.js';
import { addOptionalKey } from './encryption.js';
import { KINDS } from './kinds.js';
import { TemplateStack } from './stack.js';

export interface Synthesised {
  readonly kind: TemplateKind;
  readonly template: Template;
  /** The folder of each function's bundle, by the name of its archive. */
  readonly code: Readonly<Record<string, string>>;
}

const LOCAL_PATH_WARNING = 'W3002';

export const snakeCase = (name: string): string => name.replace(/([a-z\d])([A-Z])/g, '$1_$2').toLowerCase();

export function synthesise(outdir: string, { bundles = true } = {}): Synthesised[] {
  const context = { 'aws:cdk:bundling-stacks': bundles ? TEMPLATE_KINDS : [] };
  const app = new App({ outdir, context, analyticsReporting: false, treeMetadata: false });
  const stackOf = (kind: TemplateKind, hasKey: boolean): TemplateStack => {
    const stack = new TemplateStack(app, kind, KINDS[kind].description, hasKey);
    KINDS[kind].fill(stack);
    stack.applySharedInputs();
    return stack;
  };
  const stacks = TEMPLATE_KINDS.map((kind) => ({ kind, stack: stackOf(kind, false), encrypted: stackOf(kind, true) }));
  const assembly = app.synth();
  return stacks.map(({ kind, stack, encrypted }) => {
    const template = withInputs(stack, assembly.getStackArtifact(stack.artifactId).template);
    addOptionalKey(stack, template, assembly.getStackArtifact(encrypted.artifactId).template);
    const code: Record<string, string> = {};
    for (const [id, resource] of Object.entries(template.Resources)) {
      const { Type, Properties } = resource;
      // cfn-lint fails on a dependency that a reference implies.
      resource.DependsOn &&= resource.DependsOn.filter(
        (one) => !JSON.stringify(Properties).includes(`["${one}","Arn"]`),
      );
      if (Type !== 'AWS::Lambda::Function') continue;
      const name = id === 'JobFunction' ? kind : snakeCase(id.replace(/Function$/, '')).replaceAll('_', '-');
      code[`${name}.zip`] = join(outdir, `asset.${(Properties.Code as { S3Key: string }).S3Key.replace('.zip', '')}`);
      Properties.Code = `${name}.zip`; // SAM and `aws cloudformation package` upload a local path
      resource.Metadata = { ...resource.Metadata, 'cfn-lint': { config: { ignore_checks: [LOCAL_PATH_WARNING] } } };
    }
    return { kind, template, code };
  });
}

function withInputs(stack: TemplateStack, template: Template): Template {
  const unused = new Set(stack.markers.keys());
  const replaced = JSON.parse(JSON.stringify(template), (_, value: unknown) => {
    if (typeof value !== 'string') return value;
    let text = value;
    for (const [marker, input] of stack.markers) {
      if (!text.includes(marker)) continue;
      unused.delete(marker);
      if (text === marker) return stack.resolve(input);
      text = text.replaceAll(marker, () => input as string);
    }
    return stack.resolve(text);
  });
  if (unused.size > 0) throw new Error(`The constructs of ${stack.node.id} no longer write ${[...unused].join(', ')}.`);
  return replaced;
}
