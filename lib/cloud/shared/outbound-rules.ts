/**
 * Security group rules that start at the sender. CDK warns about an egress rule for a group that allows all outbound
 * traffic, as most do, and `cdk synth --strict` then fails. These functions add only the ingress rule for such a group.
 */
import type { Connections, Port } from 'aws-cdk-lib/aws-ec2';

/** Like `from.allowTo(to)`, which puts the rules into the stack of `from`. */
export function allowTo(from: Connections, to: Connections, port: Port, description: string): void {
  if (allowsAllOutbound(from)) addIngress(from, to, port, description);
  else from.allowTo(to, port, description);
}

/** Like `members.allowInternally()`. */
export function allowInternally(members: Connections, port: Port, description: string): void {
  if (allowsAllOutbound(members)) addIngress(members, members, port, description);
  else members.allowInternally(port, description);
}

const allowsAllOutbound = ({ securityGroups }: Connections): boolean =>
  securityGroups.some(({ allowAllOutbound }) => allowAllOutbound);

function addIngress(from: Connections, to: Connections, port: Port, description: string): void {
  for (const target of to.securityGroups)
    for (const source of from.securityGroups) target.addIngressRule(source, port, description, from !== to);
}
