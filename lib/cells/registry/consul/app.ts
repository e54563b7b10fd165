/**
 * Consul's HTTP API: the token, the routes, and what is not offered.
 *
 * Errors that clients match on have Consul's status and text, such as 500 `invalid session`. `?filter` applies to the lists of
 * `catalog` and `health`, and to `agent/services` and `agent/checks`. A node without services, checks or sessions is found only
 * by its own caller, in `catalog/node` and `catalog/node-services`, as consul-template's `node` requires.
 */
import { posix } from 'node:path';
import { type Context, Hono } from 'hono';
import { HTTPException } from 'hono/http-exception';
import { Access, Denied } from '../access/access.js';
import { logDenied, logUnknownToken } from '../access/denials.js';
import { type Env, Unavailable } from '../server/call.js';
import type { RegistryContext } from '../server/context.js';
import { agentRoutes } from './agent.js';
import { catalogRoutes } from './catalog.js';
import { refuse } from './input.js';
import { kvRoutes } from './kv.js';
import { ConsulRequest, type Handler, plain } from './request.js';
import { sessionRoutes } from './sessions.js';

export const ROUTES = { ...kvRoutes, ...sessionRoutes, ...agentRoutes, ...catalogRoutes };

/** The paths below `/v1/` that get 501. */
const NOT_OFFERED: readonly (readonly [RegExp, what: string])[] = [
  [/^(acl|agent\/token)\b/, "Consul's ACL API. The token file has the tokens and their permissions"],
  [/^(\w+\/)?(connect|ingress|gateway-services|config|discovery-chain|exported-services)\b/, 'a service mesh'],
  [/^(peerings?|namespaces?|partitions?)\b/, 'namespaces, partitions or peers'],
  [/^event\b/, 'events. Watch a key instead'],
  [/^query\b/, 'prepared queries. Use health/service'],
  [/^snapshot\b/, "Consul's snapshots. A cell has its own, for `tenure cell restore`"],
  [
    /^(operator|coordinate|internal|agent\/(members|join|reload|monitor|metrics|host))\b/,
    "the operation of Consul's servers and agents. Use `tenure cell`",
  ],
];

/** The options that get 400, and the headers that stand for two of them. */
const REFUSED_OPTIONS: readonly (readonly [option: string, why: string, header?: string])[] = [
  ['ns', 'there are no namespaces', 'x-consul-namespace'],
  ['partition', 'there are no partitions', 'x-consul-partition'],
  ['peer', 'there are no peers'],
  ['sameness-group', 'there are no peers'],
];

const NO_ACCESS = new Access([]);

/** A proxy sends the whole URL. */
const pathOf = (url: string): string => /^(?:\w+:\/\/[^/]*)?([^?]*)/.exec(url)![1]!;

export function consulApp(context: RegistryContext): Hono<Env> {
  const app = new Hono<Env>({ getPath: (_, options) => pathOf(options!.env!.url) });
  const byPath = new Map<string, Map<string, Handler>>();
  for (const [route, handler] of Object.entries(ROUTES)) {
    const [method, path] = route.split(' ') as [string, string];
    byPath.set(`/v1/${path}`, (byPath.get(`/v1/${path}`) ?? new Map()).set(method, handler));
  }
  for (const [path, handlers] of [...byPath].sort(([a], [b]) => b.length - a.length)) {
    const notAllowed = (method: string) => () =>
      plain(`method ${method} not allowed`, 405, { Allow: [...handlers.keys()].join(',') });
    app.all(path.replace(/\/$/, '/*'), (c) =>
      serve(context, c, path, handlers.get(c.req.method) ?? notAllowed(c.req.method)),
    );
  }
  app.notFound((c) => serve(context, c, '/v1/', notOffered));
  return app.onError((error, c) => {
    if (error instanceof HTTPException) return plain(error.message, error.status);
    if (error instanceof Denied) {
      logDenied(context.host, c.env, context.tokens.accessOf(tokenOf(c)), error);
      return plain(error.message, 403);
    }
    if (error instanceof Unavailable)
      return error.why === 'busy' ? plain(error.message, 429) : plain('No cluster leader', 500);
    context.host.report(error);
    return plain("Internal error. The gateway's log has the cause.", 500);
  });
}

const searchOf = (url: string): string => (url.includes('?') ? url.slice(url.indexOf('?')) : '');

function tokenOf({ req, env }: Context<Env>, params = new URLSearchParams(searchOf(env.url))): string | undefined {
  const bearer = () => /^Bearer +(.+)$/i.exec(req.header('authorization') ?? '')?.[1];
  return params.get('token') || req.header('x-consul-token') || bearer();
}

function serve(context: RegistryContext, c: Context<Env>, route: string, handle: Handler): ReturnType<Handler> {
  const { req, env } = c;
  const search = searchOf(env.url);
  const params = new URLSearchParams(search);
  const token = tokenOf(c, params);
  const refuseToken = () => {
    logUnknownToken(context.host, env, "Consul's API", token);
    return refuse(403, "Permission denied: send this gateway's token in X-Consul-Token, or set CONSUL_HTTP_TOKEN.");
  };
  // As in Consul, the status needs no token. Health indicators and load balancers ask without one.
  const accessNow = () =>
    context.tokens.accessOf(token) ?? (route.startsWith('/v1/status/') ? NO_ACCESS : refuseToken());
  accessNow();
  const path = decode(req.path);
  const clean = /\/[/.]/.test(path) ? posix.normalize(path) : path;
  if (clean !== path)
    return plain('Moved Permanently', 301, { Location: clean.replace(/[^/]+/g, encodeURIComponent) + search });
  for (const [option, why, header] of REFUSED_OPTIONS) {
    const value = params.get(option) || (header && req.header(header));
    if (value && !(header && value === 'default')) refuse(400, `?${option} is not supported: ${why}.`);
  }
  if (params.get('hash') && route !== '/v1/agent/service/')
    refuse(400, '?hash is not supported: only agent/service/ID has a hash. Wait with ?index on health/service.');
  const isLocal = route.startsWith('/v1/agent/') || route === '/v1/catalog/datacenters';
  if (!isLocal && (params.get('dc') || context.settings.datacenter) !== context.settings.datacenter)
    refuse(500, 'No path to datacenter');
  // Reads check for themselves whether they may be stale. The status must not report a leader.
  const mayBeStale = req.method === 'GET' && !route.startsWith('/v1/status/');
  if (!context.cell.isServing && !(mayBeStale && context.mayBeStale(context.settings.maxStaleMs)))
    refuse(500, 'No cluster leader');
  return handle(new ConsulRequest(context, env, params, path, path.slice(route.length), accessNow));
}

function decode(path: string): string {
  try {
    return decodeURIComponent(path);
  } catch {
    return refuse(400, 'The path must be UTF-8 in percent-encoding. Write a % as %25.');
  }
}

function notOffered({ rest }: ConsulRequest): Response {
  const what = NOT_OFFERED.find(([paths]) => paths.test(rest))?.[1];
  return what === undefined ? plain('', 404) : plain(`Tenure does not offer ${what}.`, 501);
}
