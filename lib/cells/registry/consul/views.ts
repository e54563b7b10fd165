/** The JSON of nodes, services and checks. */
import { hash } from 'node:crypto';
import { isIP } from 'node:net';
import { isAgent } from '../machine/catalog.js';
import type { View } from '../machine/state.js';
import type { Check, Indexed, Metadata, NodeDefinition, NodeRecord, Service } from '../machine/types.js';
import { Lazy, mapped } from './json.js';

/** An instance with more checks is encoded in parts. */
const FEW_CHECKS = 4;

export const indexesOf = (record: Indexed): object => ({
  CreateIndex: record.createIndex,
  ModifyIndex: record.modifyIndex,
});

export const uuidOf = (text: string): string =>
  hash('sha256', text).replace(/^(.{8})(.{4})(.{4})(.{4})(.{12}).*/, '$1-$2-$3-$4-$5');

/** An agent's node has the id, addresses and metadata that Consul's agent would give it. */
export function nodeView(node: NodeDefinition, Datacenter: string) {
  const { name: Node, address: Address, id, taggedAddresses, meta } = node;
  if (!isAgent(node))
    return { ID: id ?? '', Node, Address, Datacenter, TaggedAddresses: taggedAddresses ?? null, Meta: meta ?? null };
  const family = isIP(Address);
  const own = { lan: Address, [`lan_ipv${family}`]: Address, wan: Address, [`wan_ipv${family}`]: Address };
  const Meta: Metadata = { 'consul-network-segment': '', ...meta };
  return { ID: id ?? uuidOf(Node), Node, Address, Datacenter, TaggedAddresses: taggedAddresses ?? own, Meta };
}

export function agentServiceView({ id, name, tags, meta, port, address, fields }: Service) {
  const { TaggedAddresses, Weights = { Passing: 1, Warning: 1 }, EnableTagOverride = false, Locality } = fields ?? {};
  const service = { ID: id, Service: name, Tags: tags, Address: address, Meta: meta ?? {}, Port: port };
  return { ...service, TaggedAddresses, Weights, EnableTagOverride, Locality };
}

/** The same at every gateway. Checks are no part of it. */
export const contentHashOf = (service: Service): string =>
  hash('sha256', JSON.stringify(agentServiceView(service))).slice(0, 16);

const NO_MESH = { Proxy: { MeshGateway: {}, Expose: {} }, Connect: {} };

export function serviceView(service: Service): object {
  return { ...agentServiceView(service), Meta: service.meta ?? null, ...NO_MESH, ...indexesOf(service) };
}

/** One flat object, in which the service's fields have a prefix. */
export function serviceNodeView(node: NodeRecord, service: Service, datacenter: string): object {
  const { Meta: NodeMeta, ...others } = nodeView(node, datacenter);
  const { Service: Name, ...fields } = agentServiceView(service);
  const prefixed = Object.entries({ Kind: '', Name, ...fields, ...NO_MESH }).map(([name, value]) => [
    `Service${name}`,
    value,
  ]);
  return { ...others, NodeMeta, ...Object.fromEntries(prefixed), ...indexesOf(service) };
}

export function checkView({ services }: View, check: Check): object {
  const service = check.service === undefined ? undefined : services.get({ node: check.node, id: check.service });
  return {
    Node: check.node,
    CheckID: check.id,
    Name: check.name,
    Status: check.status,
    Notes: check.notes ?? '',
    Output: check.output,
    ServiceID: check.service ?? '',
    ServiceName: service?.name ?? '',
    ServiceTags: service?.tags ?? [],
    Type: check.type,
    Definition: {},
    ...check.fields,
    ...indexesOf(check),
  };
}

/** The checks that decide the health of a service: those of its node, and then its own. */
export function checksFor({ checksByService }: View, { node, id }: Service): Check[] {
  return [undefined, id].flatMap((service) =>
    [...checksByService.list({ node, service })].sort((a, b) => (a.id < b.id ? -1 : 1)),
  );
}

/** The fields, followed by `Checks`. */
export function withChecks(fields: object, view: View, checks: readonly Check[]): object {
  return { ...fields, Checks: checks.map((check) => checkView(view, check)) };
}

/** A record that has many `Checks` as a `Lazy`, and any other as it is. */
export function inParts(record: { readonly Checks?: readonly object[] } | undefined): object | undefined {
  const { Checks = [] } = record ?? {};
  return Checks.length <= FEW_CHECKS ? record : Lazy.object(Object.entries({ ...record, Checks: Lazy.list(Checks) }));
}

/** A JSON object of the items by their ids. Undefined stands for one that is left out. */
export const byId = <T extends { id: string }>(items: Iterable<T | undefined>, json: (item: T) => object): Lazy =>
  Lazy.object(mapped(items, (item) => item && ([item.id, json(item)] as const)));
