/** The rules as a CDK validation plugin, which checks the final templates at each synthesis. */
import { readFileSync } from 'node:fs';
import type { IPolicyValidationContext, IPolicyValidationPlugin, PolicyValidationPluginReport } from 'aws-cdk-lib/core';
import { Deployment, type StackTemplate } from './deployment.js';
import { RULES, type Rule } from './rules.js';

/** The id of a rule, for `Validations.of(construct).acknowledge({ id, reason })`. */
export type RuleId = keyof typeof RULES;

/** A violation of a rule, and its fix. */
interface Violation {
  readonly rule: RuleId;
  readonly stack: string;
  readonly logicalId: string;
  /** The construct path, if the template has path metadata. */
  readonly path?: string;
  readonly message: string;
  readonly fix: string;
}

/** Checks the templates of any app. Pass all of its stacks together, because they refer to each other. */
export function checkTemplates(stacks: readonly StackTemplate[]): readonly Violation[] {
  const deployment = new Deployment(stacks);
  return (Object.entries(RULES) as [RuleId, Rule][]).flatMap(([rule, { fix, find }]) =>
    find(deployment).map(({ resource: { stack, logicalId, metadata }, message }) => ({
      rule,
      stack: stack.name,
      logicalId,
      path: metadata['aws:cdk:path'] as string | undefined,
      message,
      fix,
    })),
  );
}

/**
 * Fails synthesis for problems that AWS would reject or that would go unnoticed: alarms that cannot reach their topic,
 * a policy on a new replica, too many readers of a stream, colliding names, lost events, ineffective grants and invalid
 * health checks.
 *
 * The rules do not evaluate managed policies or permissions boundaries. So they report no missing grant of a role with
 * a managed policy that may hold it. A policy of AWS for logs or traces cannot, and nor can one of your app that lacks
 * the action.
 *
 * @example
 * Validations.of(app).addPlugins(new TenureRules());
 */
export class TenureRules implements IPolicyValidationPlugin {
  readonly name = 'Tenure';
  readonly ruleIds = Object.keys(RULES);

  validate({ stackTemplates }: IPolicyValidationContext): PolicyValidationPluginReport {
    const stacks = stackTemplates.map(({ stackConstructPath, templatePath, accountId, region }) => ({
      name: stackConstructPath,
      region: known(region),
      account: known(accountId),
      template: JSON.parse(readFileSync(templatePath, 'utf8')) as StackTemplate['template'],
    }));
    const paths = new Map(stackTemplates.map((one) => [one.stackConstructPath, one.templatePath]));
    const found = checkTemplates(stacks);
    return {
      success: found.length === 0,
      violations: found.map(({ rule, stack, logicalId, path, message, fix }) => ({
        ruleName: rule,
        description: `${path ?? logicalId}: ${message}.`,
        fix,
        severity: 'error',
        violatingResources: [
          { resourceLogicalId: logicalId, constructPath: path, templatePath: paths.get(stack), locations: [] },
        ],
      })),
    };
  }
}

const known = (value: string | undefined): string | undefined => (value?.startsWith('unknown-') ? undefined : value);
