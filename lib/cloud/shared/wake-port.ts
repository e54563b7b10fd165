/** The option `wakePort` of an election's and a cluster's `connect()`. An ECS task has one variable for both. */
import { BaseService, TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { isInRange } from '../../base/option-checks.js';
import { processWide } from '../../base/process-wide.js';
import type { Connectable } from './connect.js';
import { show, synthesisError } from './errors.js';

type Role = 'candidates' | 'members';

interface TaskPorts extends Record<Role, Set<number>> {
  /** Called when the task gets a port as a member. */
  readonly listeners: (() => void)[];
}

const PORTS = processWide('wake-ports', () => new WeakMap<TaskDefinition, TaskPorts>());

function portsOf(task: TaskDefinition): TaskPorts {
  if (!PORTS.has(task)) PORTS.set(task, { candidates: new Set(), members: new Set(), listeners: [] });
  return PORTS.get(task)!;
}

/**
 * Checks the option, and records it for the service's task.
 * @returns the service
 */
export function claimWakePort(scope: Construct, target: Connectable, port: number, role: Role): BaseService {
  if (!(target instanceof BaseService)) {
    const remedy = `connect the service itself. Other ${role} need the option \`wake\` and their own security group rule`;
    throw synthesisError(scope, `\`wakePort\` is for the tasks of an ECS service: ${remedy}.`);
  }
  if (Token.isUnresolved(port) || !isInRange(port, 1, 65_535)) {
    throw synthesisError(scope, `\`wakePort\` must be a port, 1 to 65535, but is ${show(port)}.`);
  }
  const ports = portsOf(target.taskDefinition);
  // Each election can have a container and a port of its own, but a cluster's variables go to every container.
  const other = [...ports.members, ...(role === 'members' ? ports.candidates : [])].find((one) => one !== port);
  if (other !== undefined) {
    const problem = `\`wakePort\` is ${port}, but ${target.node.path} is already connected with ${other}`;
    throw synthesisError(scope, `${problem}. Its members and candidates share one port, so pass the same number.`);
  }
  ports[role].add(port);
  if (role === 'members') for (const listener of ports.listeners.splice(0)) listener();
  return target;
}

/** Calls `listener` if a cluster gives this ECS task a port, whether before or after this call. */
export function onMemberWakePort(target: Connectable, listener: (task: TaskDefinition) => void): void {
  const task = target instanceof BaseService ? target.taskDefinition : target;
  if (!(task instanceof TaskDefinition)) return;
  const { members, listeners } = portsOf(task);
  if (members.size > 0) listener(task);
  else listeners.push(() => listener(task));
}
