/** Checks the option `wakePort` of an election's or a cluster's `connect()`. */
import { BaseService } from 'aws-cdk-lib/aws-ecs';
import { Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { isInRange } from '../../base/option-checks.js';
import type { Connectable } from './connect.js';
import { show, synthesisError } from './errors.js';

/** @returns the target, which must be a service */
export function checkWakePort(
  scope: Construct,
  target: Connectable,
  port: number,
  role: 'candidates' | 'members',
): BaseService {
  if (!(target instanceof BaseService)) {
    const remedy = `connect the service itself. Other ${role} need the option \`wake\` and their own security group rule`;
    throw synthesisError(scope, `\`wakePort\` is for the tasks of an ECS service: ${remedy}.`);
  }
  if (Token.isUnresolved(port) || !isInRange(port, 1, 65_535)) {
    throw synthesisError(scope, `\`wakePort\` must be a port, 1 to 65535, but is ${show(port)}.`);
  }
  return target;
}
