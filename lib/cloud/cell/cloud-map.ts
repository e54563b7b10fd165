/** The Cloud Map name by which clients find a cell's gateways without a load balancer. */
import type { IVpc } from 'aws-cdk-lib/aws-ec2';
import type { CloudMapOptions } from 'aws-cdk-lib/aws-ecs';
import {
  type CfnPrivateDnsNamespace,
  DnsRecordType,
  type INamespace,
  NamespaceType,
  PrivateDnsNamespace,
} from 'aws-cdk-lib/aws-servicediscovery';
import { Duration, Names, Token } from 'aws-cdk-lib/core';
import type { Construct } from 'constructs';
import { show, synthesisError } from '../shared/errors.js';

/**
 * The DNS name of a cell's gateways is `<name>.<namespace>`. Its records last 10 s, and an answer has at most eight gateways.
 * Resolvers cache the answer that there is none for 10 s too, or in a namespace of your own for the TTL of its SOA record.
 */
export interface CellCloudMapOptions {
  /**
   * A private DNS namespace that the VPC resolves, or the name of one to create, such as `shop.internal`. A new namespace
   * hides every other name in its domain from the VPC. Default: a new one, named after the stack and the construct.
   */
  readonly namespace?: INamespace | string;
  /** The first label of the name. Default: the name of the cell, with `-` for `.` and `_`. */
  readonly name?: string;
}

/** Of the records, and of the answer that there are none. */
const TTL_SECONDS = 10;

/**
 * ECS sends SIGTERM as soon as it has deregistered a task, but clients get its address for longer: Route 53 may take 60 s
 * to apply the change, resolvers keep the old answer for its TTL, and a JVM for another 30 s.
 */
export const SHUTDOWN_DELAY = Duration.seconds(60 + TTL_SECONDS + 30);

/** Java's URLs and most certificate authorities reject an underscore, although Cloud Map allows it. */
const isLabel = (text: string): boolean => /^[a-z\d]([a-z\d-]{0,61}[a-z\d])?$/i.test(text);

const isValid = (value: unknown, check: (text: string) => boolean): boolean =>
  typeof value === 'string' && (Token.isUnresolved(value) || check(value));

/** Returns the full name, and the options that make an ECS service register its tasks under it. */
export function cloudMapOf(
  scope: Construct,
  vpc: IVpc,
  cell: string,
  options: CellCloudMapOptions,
): { readonly hostName: string; readonly registration: CloudMapOptions } {
  const { name = labelOf(cell), namespace = uniqueDomain(scope) } = options;
  if (!isValid(name, isLabel)) {
    const expected = '1 to 63 letters, digits or `-`, with no `-` at either end';
    throw synthesisError(scope, `\`cloudMap.name\` must be ${expected}, but is ${show(name)}.`);
  }
  const cloudMapNamespace = typeof namespace === 'string' ? makeNamespace(scope, vpc, namespace) : namespace;
  if (cloudMapNamespace?.type !== NamespaceType.DNS_PRIVATE) {
    const found = cloudMapNamespace?.type ? `has the type ${cloudMapNamespace.type}` : 'is neither';
    throw synthesisError(scope, `\`cloudMap.namespace\` must be a private DNS namespace or a name, but ${found}.`);
  }
  return {
    hostName: `${name}.${cloudMapNamespace.namespaceName}`,
    registration: { cloudMapNamespace, name, dnsRecordType: DnsRecordType.A, dnsTtl: Duration.seconds(TTL_SECONDS) },
  };
}

const labelOf = (text: string): string =>
  text
    .toLowerCase()
    .replace(/[._]/g, '-')
    .slice(0, 63)
    .replace(/^-+|-+$/g, '') || 'cell';

/** A VPC cannot have two namespaces of one name, and cells in different tables can have the same name. */
const uniqueDomain = (scope: Construct): string =>
  `${labelOf(Names.uniqueResourceName(scope, { maxLength: 40, separator: '-' }))}.internal`;

function makeNamespace(scope: Construct, vpc: IVpc, name: string): PrivateDnsNamespace {
  // The full name must fit in 253 characters.
  if (!isValid(name, (text) => text.length <= 189 && text.split('.').every(isLabel))) {
    const expected = 'a domain of up to 189 characters, such as "shop.internal"';
    throw synthesisError(scope, `\`cloudMap.namespace\` must be ${expected}, but is ${show(name)}.`);
  }
  const namespace = new PrivateDnsNamespace(scope, 'Namespace', { vpc, name });
  const resource = namespace.node.defaultChild as CfnPrivateDnsNamespace;
  resource.properties = { dnsProperties: { soa: { ttl: TTL_SECONDS } } };
  return namespace;
}
