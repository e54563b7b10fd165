/**
 * The security group rules for a cluster's wake-up datagrams. Each rule admits a sender to a listener's port. Security
 * groups are stateful, so a worker's reply to a waiter needs none.
 */
import { type Connections, type IConnectable, type ISecurityGroup, Port } from 'aws-cdk-lib/aws-ec2';
import { NetworkMode, type TaskDefinition } from 'aws-cdk-lib/aws-ecs';
import { Stack } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { afterAspects, constructsOf, stageOf } from '../shared/after-aspects.js';
import type { Connectable } from '../shared/connect.js';
import { synthesisError } from '../shared/errors.js';
import { allowInternally, allowTo } from '../shared/outbound-rules.js';
import { allReferencesOf, linksOf, mayReferTo } from '../shared/stack-links.js';
import { type Known, warnOfUnknownOptions } from '../shared/unknown-props.js';
import { checkWakePort } from '../shared/wake-port.js';

/** Optional settings for connecting a member or a worker. */
export interface MemberConnectOptions {
  /**
   * For an ECS service, the UDP port (1 to 65535) on which its tasks are woken after a join, a crash or a new task. It is
   * opened to every service that is connected to this cluster with a `wakePort`, in any stack of the same network.
   * Default: tasks detect changes by polling.
   */
  readonly wakePort?: number;
}

const MEMBER_CONNECT: Known<MemberConnectOptions> = { wakePort: true };

interface Listener {
  readonly port: number;
  /** The pools that it works for. */
  readonly pools: Set<string>;
}

interface Rule {
  readonly source: ISecurityGroup;
  readonly target: ISecurityGroup;
  readonly port: number;
}

export class WakeRules {
  readonly #listeners = new Map<Connections, Listener>();
  readonly #ports = new Map<TaskDefinition, number>();
  readonly #submitters: { readonly connections: Connections; readonly pool: string }[] = [];
  readonly #betweenStacks: Rule[] = [];
  /** The rules so far. Several constructs can stand for one group, as when it is imported twice, and EC2 refuses a duplicate. */
  readonly #known = new Set<string>();

  constructor(
    private readonly scope: Construct,
    private readonly cluster: string,
  ) {}

  /**
   * Lets a service with a `wakePort` reach all others, and be reached by them.
   * @param caller the construct that errors name
   * @returns the variables that the options add
   */
  connect(
    caller: Construct,
    target: Connectable,
    options: MemberConnectOptions,
    pool?: string,
  ): Record<string, string> {
    warnOfUnknownOptions(caller, options, MEMBER_CONNECT);
    const { wakePort: port } = options;
    if (port === undefined) return {};
    const { connections, node, taskDefinition } = checkWakePort(caller, target, port, 'members');
    if (taskDefinition.networkMode !== NetworkMode.AWS_VPC) {
      const problem = `\`wakePort\` needs the network mode awsvpc, but ${node.path} has ${taskDefinition.networkMode}`;
      throw synthesisError(
        caller,
        `${problem}, in which a task has no address of its own. Change it, or drop the option.`,
      );
    }
    const earlier = this.#ports.get(taskDefinition) ?? port;
    if (earlier !== port) {
      const problem = `\`wakePort\` is ${port}, but the task of ${node.path} is already connected with ${earlier}`;
      throw synthesisError(caller, `${problem}. A member has one port for all of its pools, so pass the same number.`);
    }
    this.#ports.set(taskDefinition, port);
    const listener = this.#listeners.get(connections) ?? { port, pools: new Set() };
    this.#listeners.set(connections, listener);
    if (pool !== undefined) listener.pools.add(pool);
    for (const [other, { port: otherPort }] of this.#listeners) {
      this.#allow(other, connections, port);
      this.#allow(connections, other, otherPort);
    }
    for (const submitter of this.#submitters)
      if (submitter.pool === pool) this.#allow(submitter.connections, connections, port);
    return { [ENVIRONMENT.clusterWakePort]: `${port}` };
  }

  /** Lets a submitter reach the workers of a pool, also those that are connected later. */
  addSubmitter({ connections }: IConnectable, pool: string): void {
    this.#submitters.push({ connections, pool });
    for (const [worker, { port, pools }] of this.#listeners)
      if (pools.has(pool)) this.#allow(connections, worker, port);
  }

  get #description(): string {
    return `Tenure, cluster ${this.cluster}: wake-up datagrams`;
  }

  #allow(from: Connections, to: Connections, port: number): void {
    for (const target of to.securityGroups) {
      if (from.securityGroups.length === 0) this.#allowPeer(from, target, port);
      for (const source of from.securityGroups) {
        if (!this.#isNew(source.securityGroupId, target, port)) continue;
        const rule = { source, target, port };
        if (Stack.of(source) === Stack.of(target)) this.#add(rule, target);
        else if (this.#betweenStacks.push(rule) === 1)
          afterAspects(new Construct(this.scope, 'WakeRules'), () => this.#addBetweenStacks());
      }
    }
  }

  /** @param peer a range of addresses, or a prefix list */
  #allowPeer(peer: Connections, target: ISecurityGroup, port: number): void {
    const source = `submitter ${this.#submitters.findIndex(({ connections }) => connections === peer)}`;
    if (this.#isNew(source, target, port)) target.connections.allowFrom(peer, Port.udp(port), this.#description);
  }

  #isNew(source: string, target: ISecurityGroup, port: number): boolean {
    const before = this.#known.size;
    return this.#known.add(`${source} ${target.securityGroupId} ${port}`).size > before;
  }

  /**
   * A rule refers to both groups, so it goes into the stack that can depend on the other. That is known only at
   * synthesis. If either can, it is the stack that was created later.
   */
  #addBetweenStacks(): void {
    const stage = stageOf(this.scope);
    const stacks = constructsOf(stage).filter(Stack.isStack);
    const rankOf = (group: ISecurityGroup) => stacks.indexOf(Stack.of(group));
    const links = linksOf(stage, allReferencesOf);
    for (const rule of this.#betweenStacks) {
      const { source, target } = rule;
      const [later, earlier] = rankOf(source) > rankOf(target) ? [source, target] : [target, source];
      const [owner, other] = mayReferTo(links, later, earlier) ? [later, earlier] : [earlier, later];
      links.push([owner, other]);
      this.#add(rule, owner);
    }
  }

  /** @param owner the group whose stack gets the rule */
  #add({ source, target, port }: Rule, owner: ISecurityGroup): void {
    const description = this.#description;
    if (source === target) allowInternally(target.connections, Port.udp(port), description);
    else if (owner === target) target.connections.allowFrom(source, Port.udp(port), description);
    else allowTo(source.connections, target.connections, Port.udp(port), description);
  }
}
