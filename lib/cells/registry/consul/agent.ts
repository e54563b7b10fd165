/**
 * The routes below `agent/`. They act on the caller's node, at any gateway.
 *
 * Only `agent/service/ID` has a `ContentHash`, on which `?hash` blocks at any gateway. `consul info` shows no counters.
 */
import { SLICE_ITEMS, type Sliced } from '../../gateway/slices.js';
import { checkNodes } from '../access/commands.js';
import { SERF_HEALTH } from '../machine/catalog.js';
import { serviceTopic, type View } from '../machine/state.js';
import type { Check, CheckDefinition, Health, Service } from '../machine/types.js';
import { MAX_BODY_BYTES } from '../server/call.js';
import { register } from './catalog.js';
import { AGENT_CHECK, AGENT_SERVICE, agentCheckOf, agentServiceOf, health, truncated } from './definitions.js';
import { filterOf } from './filter/filter.js';
import { CHECK_FIELDS, SERVICE_FIELDS } from './filter/selectors.js';
import { fields, parseBoolean, refuse, text } from './input.js';
import { Lazy, mapped } from './json.js';
import { forceLeave, leave } from './leave.js';
import { type ConsulRequest, plain, type Routes } from './request.js';
import { agentServiceView, byId, checksFor, checkView, contentHashOf, inParts, nodeView, withChecks } from './views.js';

/** Nomad places no job with a service below this release. */
const VERSION = '1.8.0';
/** The versions of that release's gossip. A gateway does not gossip, but typed clients require them. */
const PROTOCOLS = { ProtocolMin: 1, ProtocolMax: 5, ProtocolCur: 2, DelegateMin: 2, DelegateMax: 5, DelegateCur: 4 };
/** The output of `consul info`. */
const STATS = { build: { prerelease: '', revision: '', version: VERSION }, consul: { server: 'false' } };
const CHECK_UPDATE = fields({ Status: health, Output: text });
const HTTP_STATUS = { passing: 200, warning: 429, critical: 503, maintenance: 503 } as const;

export const agentRoutes: Routes = {
  'GET agent/self'(request) {
    const { ID, Node, Address, Datacenter, Meta } = nodeView(request.node, request.context.settings.datacenter);
    const Config = {
      Datacenter,
      PrimaryDatacenter: Datacenter,
      NodeName: Node,
      NodeID: ID,
      Revision: '',
      Server: false,
      Version: VERSION,
    };
    const Member = { Name: Node, Addr: Address, Port: 8301, Status: 1, Tags: { dc: Datacenter, id: ID }, ...PROTOCOLS };
    return request.json({ Config, DebugConfig: {}, Coord: null, Member, Stats: STATS, Meta });
  },
  async 'GET agent/services'(request) {
    const filter = filterOf(request, SERVICE_FIELDS);
    const { services } = await request.currentView();
    const node = request.node.name;
    const selected = () => filter(services.list({ node }), agentServiceView);
    return request.largeJson(() => request.jsonParts(byId(selected(), agentServiceView)));
  },
  async 'GET agent/service/'(request) {
    const find = ({ services }: View) =>
      services.get({ node: request.node.name, id: request.rest }) ?? refuse(404, `unknown service ID: ${request.rest}`);
    const seen = request.params.get('hash');
    const hasChanged = (view: View) => contentHashOf(find(view)) !== seen;
    let service = find(await request.currentView());
    if (seen) service = find(await request.waitUntil({ topics: [serviceTopic(service.name)] }, hasChanged));
    const ContentHash = contentHashOf(service);
    return request.json({ ...agentServiceView(service), ContentHash }, 200, { 'X-Consul-ContentHash': ContentHash });
  },
  async 'GET agent/checks'(request) {
    const filter = filterOf(request, CHECK_FIELDS);
    const view = await request.currentView();
    const node = request.node.name;
    const json = (check: Check) => checkView(view, request.context.outputs.latest(check));
    const own = () => mapped(view.checks.list({ node }), (check) => (check.id === SERF_HEALTH ? undefined : check));
    return request.largeJson(() => request.jsonParts(byId(filter(own(), json), json)));
  },
  'GET agent/health/service/id/': (request) => serviceHealth(request, 'id'),
  'GET agent/health/service/name/': (request) => serviceHealth(request, 'name'),

  async 'PUT agent/service/register'(request) {
    const given = request.body(AGENT_SERVICE);
    const service = agentServiceOf(given);
    const checks = [...(given.Check ? [given.Check] : []), ...given.Checks].map((check, n, all) => {
      const id = check.CheckID || `service:${service.id}${all.length > 1 ? `:${n + 1}` : ''}`;
      return agentCheckOf(request, check, {
        id,
        name: check.Name || `Service '${service.name}' check`,
        service: service.id,
      });
    });
    const replacesChecks = ['', 'true', '1'].includes(request.params.get('replace-existing-checks') ?? 'false');
    await register(request, { node: request.node, service, checks, replacesChecks });
    return plain();
  },
  async 'PUT agent/check/register'(request) {
    const given = request.body(AGENT_CHECK);
    const name = given.Name || refuse(400, 'Missing check name');
    const service = given.ServiceID || undefined;
    const check = agentCheckOf(request, given, { id: given.ID || given.CheckID || name, name, service });
    const { error } = await register(request, { node: request.node, checks: [check] });
    return error ? refuse(500, `ServiceID "${service}" does not exist`) : plain();
  },
  'PUT agent/service/deregister/': (request) => deregister(request, { service: request.name('service ID') }),
  'PUT agent/check/deregister/': (request) =>
    request.rest === SERF_HEALTH ? plain() : deregister(request, { check: request.name('check ID') }),

  'PUT agent/check/pass/': (request) => updateCheck(request, 'passing'),
  'PUT agent/check/warn/': (request) => updateCheck(request, 'warning'),
  'PUT agent/check/fail/': (request) => updateCheck(request, 'critical'),
  'PUT agent/check/update/'(request) {
    const { Status, Output } = request.body(CHECK_UPDATE, request.bytes(MAX_BODY_BYTES).toString());
    return updateCheck(request, Status, Output);
  },
  'PUT agent/leave': (request) => leave(request),
  'PUT agent/force-leave/': forceLeave,
  'PUT agent/maintenance': (request) => setMaintenance(request, undefined),
  'PUT agent/service/maintenance/': (request) => setMaintenance(request, request.name('service ID')),
};

async function deregister(request: ConsulRequest, what: { service: string } | { check: string }): Promise<Response> {
  await request.write({ do: 'deregister', node: request.node.name, ...what });
  return plain();
}

/** A heartbeat that keeps the status is a renewal, which shares its write with others. */
async function updateCheck(
  request: ConsulRequest,
  status: Health,
  note = request.params.get('note') ?? '',
): Promise<Response> {
  const { context, rest: id } = request;
  const node = request.node.name;
  const output = truncated(note);
  await context.authorizeRenewal(request.access, 'ttl', node, id);
  const stored = () => context.state.nodes.get(node)?.checks.get(id);
  const isRenewal = () => stored()?.ttlMs !== undefined && context.outputs.absorbs(stored(), { status, output });
  // The state may have lagged, so it is read again after the renewal.
  if (isRenewal() && (await context.renew(request.call, 'ttl', node, id)) && isRenewal()) return plain();
  if (stored()?.ttlMs === undefined) await context.sync();
  const isMissing =
    stored()?.ttlMs === undefined || (await request.write({ do: 'updateCheck', node, id, status, output })).error;
  return isMissing ? refuse(500, `CheckID "${id}" does not have associated TTL`) : plain();
}

async function setMaintenance(request: ConsulRequest, service: string | undefined): Promise<Response> {
  const given = request.params.get('enable') ?? refuse(400, 'Missing value for enable');
  const enables = parseBoolean(given) ?? refuse(400, `Invalid value for enable: "${given}"`);
  const [id, subject] = service ? [`_service_maintenance:${service}`, 'Service'] : ['_node_maintenance', 'Node'];
  const missing = () => refuse(404, `No service registered with ID "${service}"`);
  const node = (await request.current()).nodes.get(request.node.name);
  if (service) request.access.checkService('write', node?.services.get(service)?.name ?? missing());
  else checkNodes(request.access);
  if (enables === Boolean(node?.checks.has(id))) return plain();
  if (!enables) return deregister(request, { check: id });
  const name = `${subject} Maintenance Mode`;
  const notes = request.params.get('reason') || 'No reason was given.';
  const check: CheckDefinition = { id, name, type: 'maintenance', status: 'critical', output: '', notes, service };
  return (await request.write({ do: 'register', node: request.node, checks: [check] })).error ? missing() : plain();
}

/** Reports the worst health of the caller's services with this id or name, also as the HTTP status. */
async function serviceHealth(request: ConsulRequest, by: 'id' | 'name'): Promise<Response> {
  const wanted = request.name(`service ${by}`);
  const node = request.node.name;
  const view = await request.currentView();
  const candidates = () =>
    by === 'id' ? view.services.list({ node, id: wanted }) : view.servicesByName.list({ name: wanted, node });
  const ownChecks = (service: Service) => checksFor(view, service).filter(({ id }) => id !== SERF_HEALTH);
  const healthOf = (service: Service) =>
    worst(ownChecks(service).map(({ type, status }) => (type === 'maintenance' ? type : status)));
  const states = mapped(candidates(), (service) => (service[by] === wanted ? healthOf(service) : undefined));
  const state = await request.context.inSlices(aggregate(states));
  const status = state ? HTTP_STATUS[state] : 404;
  if (request.params.get('format') === 'text') return plain(state ?? `No service has the ${by} ${wanted}`, status);
  const json = (service: Service) => {
    if (service[by] !== wanted) return undefined;
    const checks = ownChecks(service).map((check) => request.context.outputs.latest(check));
    return inParts(
      withChecks({ AggregatedStatus: healthOf(service), Service: agentServiceView(service) }, view, checks),
    );
  };
  const missing = { AggregatedStatus: 'critical', Service: null, Checks: null };
  const body = () =>
    by === 'name' ? Lazy.list(mapped(candidates(), json)) : (Array.from(candidates(), json)[0] ?? missing);
  return request.largeJson(() => request.jsonParts(body()), status);
}

type AggregatedHealth = keyof typeof HTTP_STATUS;

/** Undefined stands for a service that does not count. */
function* aggregate(states: Iterable<AggregatedHealth | undefined>): Sliced<AggregatedHealth | undefined> {
  let state: AggregatedHealth | undefined;
  let visited = 0;
  for (const one of states) {
    if (one !== undefined) state = worst([state, one]);
    if (++visited % (SLICE_ITEMS / 20) === 0) yield;
  }
  return state;
}

const worst = (states: readonly (string | undefined)[]): AggregatedHealth =>
  (['maintenance', 'critical', 'warning'] as const).find((state) => states.includes(state)) ?? 'passing';
