/** The security group rules with which the gateways of a cell reach each other, and the services that they check. */
import { type Connections, type IConnectable, Port } from 'aws-cdk-lib/aws-ec2';
import { Stack } from 'aws-cdk-lib/core';
import { allowInternally, allowTo } from '../shared/outbound-rules.js';

/** The first gateway of a task uses the first port, and gateways of other cells in the same task the next ones. */
export const PEER_PORTS = { first: 21_820, count: 10 } as const;

const LAST = PEER_PORTS.first + PEER_PORTS.count - 1;
const PORTS = [Port.tcpRange(PEER_PORTS.first, LAST), Port.udpRange(PEER_PORTS.first, LAST)];
const DESCRIPTION = 'Gateways forward writes and notifications';
const CHECKS = 'Gateways run health checks';

/** Services whose gateways may all reach each other. */
export class Peers {
  readonly #members = new Set<Connections>();
  readonly #checked: [Connections, Port][] = [];
  /** In order of appearance. Rules go into the later of two stacks, so that they make no cycle. */
  readonly #stacks: Stack[];

  constructor(stackOfCell: Stack) {
    this.#stacks = [stackOfCell];
  }

  add({ connections }: IConnectable): void {
    if (this.#members.has(connections)) return;
    const rank = this.#rankOf(connections);
    for (const port of PORTS) {
      allowInternally(connections, port, DESCRIPTION);
      for (const member of this.#members) {
        const [owner, other] = rank >= this.#rankOf(member) ? [connections, member] : [member, connections];
        owner.allowFrom(other, port, DESCRIPTION);
        allowTo(owner, other, port, DESCRIPTION);
      }
    }
    this.#members.add(connections);
    for (const [service, port] of this.#checked) this.#allowCheck(connections, service, port);
  }

  /** Any gateway may be the one that runs the checks, also one that is added later. */
  allowChecks({ connections }: IConnectable, port: Port): void {
    this.#checked.push([connections, port]);
    for (const member of this.#members) this.#allowCheck(member, connections, port);
  }

  #allowCheck(gateway: Connections, service: Connections, port: Port): void {
    if (this.#rankOf(gateway) > this.#rankOf(service)) allowTo(gateway, service, port, CHECKS);
    else service.allowFrom(gateway, port, CHECKS);
  }

  #rankOf({ securityGroups: [group] }: Connections): number {
    if (group === undefined) return 0;
    const stack = Stack.of(group);
    if (!this.#stacks.includes(stack)) this.#stacks.push(stack);
    return this.#stacks.indexOf(stack);
  }
}
