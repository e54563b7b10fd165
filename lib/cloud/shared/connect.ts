/** Gives a candidate what it needs, wherever it runs: its environment and its permissions, in one call. */

import { BaseService, ContainerDefinition, TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import type { IGrantable } from 'aws-cdk-lib/aws-iam';
import { Function as LambdaFunction } from 'aws-cdk-lib/aws-lambda';
import { Aspects, type IAspect, Validations } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';

/** What can be connected: a function, an ECS service or task definition, or any other principal, which only gets the grants. */
export type Connectable = LambdaFunction | BaseService | TaskDefinition | IGrantable;

/** How a candidate is connected. All of it is optional. */
export interface ConnectOptions {
  /** Its id. Default: the process makes one of its own; tasks of ECS should keep that. */
  readonly candidate?: string;
  /**
   * For an ECS service: the UDP port by which its tasks wake each other when the office becomes vacant, 1 to 65535. The security group
   * of the service lets them. Default: they find a vacancy when they poll.
   */
  readonly wakePort?: number;
}

/** Sets `environment` on a function or a task definition, and returns the principal for the grants. */
export function equip(target: Connectable, environment: Record<string, string>): IGrantable {
  if (target instanceof LambdaFunction) {
    for (const [name, value] of Object.entries(environment)) target.addEnvironment(name, value);
    return target;
  }
  if (target instanceof BaseService) return equip(target.taskDefinition, environment);
  if (target instanceof TaskDefinition) {
    // An aspect, so that it reaches containers that are added later.
    Aspects.of(target).add(new ContainerEnvironment(environment));
    return target.taskRole;
  }
  return target;
}

/** The settings of Tenure are no finding: but those that users have in the environment may be. */
const OWN_SETTINGS = {
  id: 'AwsSolutions-ECS2',
  reason:
    'The environment holds nothing but settings of Tenure: the election, its table and its timings. None of them is a secret, ' +
    'and a candidate needs them before it can read any secret.',
};

class ContainerEnvironment implements IAspect {
  readonly #environment: Record<string, string>;

  constructor(environment: Record<string, string>) {
    this.#environment = environment;
  }

  visit(node: IConstruct): void {
    if (node instanceof TaskDefinition) this.#acknowledge(node);
    if (!(node instanceof ContainerDefinition)) return;
    for (const [name, value] of Object.entries(this.#environment)) node.addEnvironment(name, value);
  }

  /** cdk-nag looks at a task definition as a whole, so it is left to its finding if a container has other variables. */
  #acknowledge(task: TaskDefinition): void {
    const containers = task.node.children.filter((child) => child instanceof ContainerDefinition);
    const names = containers.flatMap((container) => {
      const { environment = [] } = container.renderContainerDefinition();
      return Array.isArray(environment)
        ? environment.map((one) => ('name' in one ? one.name : undefined))
        : [undefined];
    });
    if (names.every((name) => name?.startsWith('TENURE_'))) Validations.of(task).acknowledge(OWN_SETTINGS);
  }
}
