/** The routes below `catalog/`, `health/` and `status/`. */
import { isIPv6 } from 'node:net';
import * as z from 'zod';
import { sortInSlices } from '../../gateway/slices.js';
import { markedFor, withTrustedAddress } from '../access/addresses.js';
import { serviceTopic, type View } from '../machine/state.js';
import type { Check, NodeRecord, Register, Result, Service, Topic } from '../machine/types.js';
import { CATALOG_CHECK, CATALOG_SERVICE, catalogCheckOf, INDEXES, metadata, serviceOf } from './definitions.js';
import { filterOf } from './filter/filter.js';
import {
  CHECK_FIELDS,
  type FieldType,
  INSTANCE_FIELDS,
  NODE_FIELDS,
  SERVICE_FIELDS,
  SERVICE_NODE_FIELDS,
} from './filter/selectors.js';
import { fields, mapOf, name, parseBoolean, refuse, text } from './input.js';
import { Lazy, mapped } from './json.js';
import type { ConsulRequest, Routes } from './request.js';
import {
  byId,
  checksFor,
  checkView,
  indexesOf,
  inParts,
  nodeView,
  serviceNodeView,
  serviceView,
  withChecks,
} from './views.js';

/** Of one service, or of a node itself. */
const MAX_CHECKS = 64;

const REGISTRATION = fields(
  {
    ID: z.union([z.guid(), z.literal('')], 'expected a UUID').optional(),
    Node: name,
    Address: name,
    Datacenter: text,
    TaggedAddresses: mapOf(name),
    NodeMeta: metadata,
    SkipNodeUpdate: z.boolean().optional(),
    Service: CATALOG_SERVICE.optional(),
    Check: CATALOG_CHECK.optional(),
    Checks: z.array(CATALOG_CHECK).default([]),
  },
  {},
  `${INDEXES} Locality Token WriteRequest`,
);
const DEREGISTRATION = fields(
  { Node: name, Datacenter: text, ServiceID: name, CheckID: name },
  {},
  'Address Token WriteRequest',
);

export const catalogRoutes: Routes = {
  'GET status/leader': (request) => request.json(leaderOf(request)),
  'GET status/peers': (request) => request.json([leaderOf(request)]),
  'GET catalog/datacenters': (request) => request.json([datacenterOf(request)]),

  async 'PUT catalog/register'(request) {
    const given = request.body(REGISTRATION);
    const { ID, Address: address, NodeMeta: meta, TaggedAddresses: taggedAddresses, Service, Check, Checks } = given;
    const name = nodeNameOf(request, given);
    if (!address && !given.SkipNodeUpdate) refuse(500, 'Must provide address if SkipNodeUpdate is not set');
    const checks = [...Checks, ...(Check ? [Check] : [])].map((check) =>
      check.Node && check.Node !== name
        ? refuse(500, `check node "${check.Node}" does not match node "${name}"`)
        : catalogCheckOf(check),
    );
    const node = { name, kind: 'catalog', address, id: ID || undefined, meta, taggedAddresses } as const;
    const service = Service && serviceOf(Service, Service.Service);
    const command = { node: markedFor(request.access, node), keepsNode: given.SkipNodeUpdate, service, checks };
    const { error } = await (command.keepsNode ? registerOnKeptNode : register)(request, command);
    return error
      ? refuse(500, `failed inserting check: Missing service registration on node "${name}"`)
      : request.json(true);
  },
  async 'PUT catalog/deregister'(request) {
    const given = request.body(DEREGISTRATION);
    const service = given.ServiceID || undefined;
    const check = given.CheckID || undefined;
    await request.write({ do: 'deregister', node: nodeNameOf(request, given), service, check });
    return request.json(true);
  },

  'GET catalog/nodes'(request) {
    const filter = filterOf(request, NODE_FIELDS);
    return readAll(request, ['nodes'], ({ nodes }, isSelected) =>
      Lazy.list(
        filter(mapped(nodes.list(), (node) => (isSelected(node.name) ? fullNodeView(request, node) : undefined))),
      ),
    );
  },
  'GET catalog/services'(request) {
    const filter = filterOf(request, SERVICE_NODE_FIELDS);
    // A filter can select by the fields of nodes.
    return readAll(request, request.params.get('filter') ? ['services', 'nodes'] : ['services'], (view, isSelected) => {
      const services = mapped(view.servicesByName.list(), (service) =>
        isSelected(service.node) ? service : undefined,
      );
      const json = (service: Service) =>
        serviceNodeView(view.nodes.get({ name: service.node })!, service, datacenterOf(request));
      return Lazy.object(tagsByName(filter(services, json)));
    });
  },
  'GET catalog/node/'(request) {
    const filter = filterOf(request, SERVICE_FIELDS);
    return readNode(request, null, ({ services }, node) =>
      byId(filter(services.list({ node }), serviceView), serviceView),
    );
  },
  'GET catalog/node-services/'(request) {
    const filter = filterOf(request, SERVICE_FIELDS);
    return readNode(request, { Node: null, Services: null }, ({ services }, node) =>
      services.first({ node }) ? Lazy.list(filter(mapped(services.list({ node }), serviceView))) : null,
    );
  },
  'GET catalog/service/': (request) =>
    readService(request, SERVICE_NODE_FIELDS, (_, node, service) =>
      hasTags(request, service) ? [serviceNodeView(node, service, datacenterOf(request))] : [],
    ),

  'GET health/service/'(request) {
    const passing = request.params.get('passing') ?? 'false';
    const onlyPassing = parseBoolean(passing || 'true') ?? refuse(400, 'Invalid value for ?passing');
    return readService(request, INSTANCE_FIELDS, (view, node, service) => {
      const checks = checksFor(view, service);
      if (!hasTags(request, service) || (onlyPassing && checks.some(({ status }) => status !== 'passing'))) return [];
      return [withChecks({ Node: fullNodeView(request, node), Service: serviceView(service) }, view, checks)];
    });
  },
  'GET health/checks/': (request) =>
    readService(request, CHECK_FIELDS, (view, _, service) =>
      checksFor(view, service).flatMap((check) => (check.service ? [checkView(view, check)] : [])),
    ),
  'GET health/node/'(request) {
    const node = request.name('node name');
    const filter = filterOf(request, CHECK_FIELDS);
    return request.read({ topics: ['checks'] }, (view) =>
      Lazy.list(filter(mapped(view.checks.list({ node }), (check) => checkView(view, check)))),
    );
  },
  'GET health/state/'(request) {
    const wanted = request.name('check state');
    const filter = filterOf(request, CHECK_FIELDS);
    return readAll(request, ['checks'], (view, isSelected) => {
      const matches = ({ status, node }: Check) => (wanted === 'any' || wanted === status) && isSelected(node);
      return Lazy.list(
        filter(mapped(view.checks.list(), (check) => (matches(check) ? checkView(view, check) : undefined))),
      );
    });
  },
};

/** The result's only error is `missingService`. */
export function register(request: ConsulRequest, command: Omit<Register, 'do'>): Promise<Result> {
  const node = command.replacesChecks ? undefined : request.context.state.nodes.get(command.node.name);
  const given = new Map(command.checks?.map(({ id, service }) => [id, service]));
  for (const service of new Set(given.values())) {
    const kept = [...(node?.checksByService.get(service) ?? [])].filter((id) => !given.has(id));
    if (kept.length + [...given.values()].filter((other) => other === service).length > MAX_CHECKS)
      refuse(400, `A ${service ? 'service' : 'node'} may have at most ${MAX_CHECKS} checks. Deregister some.`);
  }
  return request.write({ do: 'register', ...command });
}

/** The node may have been named by another service's token, also while this command was on its way. */
async function registerOnKeptNode(request: ConsulRequest, command: Omit<Register, 'do'>): Promise<Result> {
  const { context } = request;
  const { node, service } = command;
  if (service === undefined) return register(request, command);
  const trusted = () => withTrustedAddress(context.state, node, service);
  const refuseAddress = () =>
    refuse(
      403,
      `Permission denied: the address of the node "${node.name}" was set by a token that may not write "${service.name}". ` +
        'Send Address or Service.Address, or register the node with a token that has "write".',
    );
  if (trusted() !== service) {
    await context.sync();
    await context.authorize(request.access, { do: 'register', ...command });
  }
  const first = trusted() ?? refuseAddress();
  const result = await register(request, { ...command, service: first });
  if (result.error || first !== service) return result;
  const second = trusted();
  if (second === service) return result;
  if (second !== undefined) return register(request, { ...command, service: second });
  await request.write({ do: 'deregister', node: node.name, service: service.id });
  return refuseAddress();
}

const datacenterOf = (request: ConsulRequest): string => request.context.settings.datacenter;

/** A cell has no leader, and every gateway that serves can write. So each names itself. */
function leaderOf(request: ConsulRequest): string {
  const { address } = request.context.settings.node;
  return `${isIPv6(address) ? `[${address}]` : address}:8300`;
}

function nodeNameOf(request: ConsulRequest, { Node, Datacenter }: { Node: string; Datacenter: string }): string {
  if (Datacenter && Datacenter !== datacenterOf(request)) refuse(500, 'No path to datacenter');
  return Node || refuse(500, 'Must provide node');
}

function fullNodeView(request: ConsulRequest, record: NodeRecord): object {
  return { ...nodeView(record, datacenterOf(request)), ...indexesOf(record) };
}

/** The name of each service with the tags of all its instances. Undefined stands for a step without output. */
function* tagsByName(services: Iterable<Service | undefined>) {
  /** Names that differ only in case are listed together. */
  const spellings = new Map<string, Set<string>>();
  let topic: Topic | undefined;
  for (const service of services) {
    yield;
    if (service === undefined) continue;
    const { name, tags } = service;
    if (serviceTopic(name) !== topic) yield* flush(spellings);
    topic = serviceTopic(name);
    spellings.set(
      name,
      tags.reduce((all, tag) => all.add(tag), spellings.get(name) ?? new Set<string>()),
    );
  }
  yield* flush(spellings);
}

function* flush(spellings: Map<string, Set<string>>) {
  for (const name of [...spellings.keys()].sort()) {
    const tags = yield* sortInSlices([...spellings.get(name)!], (a, b) => (a < b ? -1 : 1));
    yield [name, Lazy.list(tags)] as const;
  }
  spellings.clear();
}

function hasTags({ params }: ConsulRequest, { tags }: Service): boolean {
  return params.getAll('tag').every((wanted) => tags.some((tag) => tag.toLowerCase() === wanted.toLowerCase()));
}

function hasNodeMeta(request: ConsulRequest, record: NodeRecord): boolean {
  return request.params.getAll('node-meta').every((pair) => {
    const [key, ...value] = pair.split(':');
    return nodeView(record, '').Meta?.[key!] === value.join(':');
  });
}

/** Reads the node that the path names, with its services. A caller finds its own node even if that is not stored. */
function readNode(
  request: ConsulRequest,
  ifMissing: unknown,
  servicesOf: (view: View, node: string) => unknown,
): Promise<Response> {
  const name = request.name('node name');
  const own = name === request.node.name ? { ...request.node, createIndex: 0, modifyIndex: 0 } : undefined;
  const json = (view: View) => {
    const node = view.nodes.get({ name }) ?? (request.access.readsSomeService ? own : undefined);
    if (node === undefined) return ifMissing;
    return Lazy.object(Object.entries({ Node: fullNodeView(request, node), Services: servicesOf(view, name) }));
  };
  return request.read({ topics: ['nodes', 'services'] }, json, own);
}

/** Reads something of all the nodes that `node-meta` selects. */
function readAll(
  request: ConsulRequest,
  shown: readonly Topic[],
  json: (view: View, isSelected: (node: string) => boolean) => unknown,
): Promise<Response> {
  const selects = request.params.has('node-meta');
  const topics = [...new Set<Topic>(selects ? [...shown, 'nodes'] : shown)];
  return request.read({ topics }, (view) =>
    json(view, (name) => !selects || hasNodeMeta(request, view.nodes.get({ name })!)),
  );
}

type ItemsOf = (view: View, node: NodeRecord, service: Service) => object[];

function* serviceItems(request: ConsulRequest, view: View, name: string, itemsOf: ItemsOf) {
  for (const service of view.servicesByName.list({ name })) {
    const node = view.nodes.get({ name: service.node })!;
    const found = hasNodeMeta(request, node) ? itemsOf(view, node, service) : [];
    yield* found.length > 0 ? found : [undefined];
  }
}

/** Reads the instances of the service that the path names, on the nodes that `node-meta` selects. */
function readService(request: ConsulRequest, type: FieldType, itemsOf: ItemsOf): Promise<Response> {
  const name = request.name('service name');
  const filter = filterOf(request, type);
  const items = (view: View) => serviceItems(request, view, name, itemsOf);
  return request.read({ topics: [serviceTopic(name)] }, (view) => Lazy.list(mapped(filter(items(view)), inParts)));
}
