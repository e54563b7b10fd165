/**
 * The HTTP lease API as a Hono app: the one handler of both hosts, a Lambda function and the agent. It keeps no state of
 * any lease: every process that serves the same table gives the same answers.
 */
import { type Context, Hono, type MiddlewareHandler } from 'hono';
import { streamSSE } from 'hono/streaming';
import { show } from '../../base/errors.js';
import { firstOf, Latch, type Once } from '../../base/latch.js';
import type { Sessions } from '../agent/sessions.js';
import { REFUSAL_STATUS } from '../server/guard.js';
import { limitBody } from '../server/limits.js';
import { acquire } from './acquire.js';
import { fenceCheck } from './fence-check.js';
import { heartbeat, proclaim, resign } from './holder-requests.js';
import { Observers } from './leader-observers.js';
import { documentOf } from './openapi.js';
import { asProblem, Problem, problemResponse, unfit } from './problem.js';
import { bodyOf, fitting, queryOf } from './request-parsing.js';
import type { Route } from './route.js';
import { type Answer, type Asked, ROUTES, type RouteName } from './routes.js';
import { electionName, NAMED } from './schemas.js';
import { ApiTable, type LeaseApiOptions } from './table.js';

/** More than any request needs: a payload or a result has at most 8,192 bytes of JSON, which may be written in more. */
const MAX_BODY_BYTES = 16_384;

/** What an agent has besides, as a process that lives on. */
interface AgentParts {
  readonly sessions: Sessions;
  /** What it answers about other things than elections. */
  readonly routes: Readonly<Record<string, Route>>;
  readonly handlers: Readonly<Record<string, Handler>>;
  readonly document: object;
}

/** Called with failures that were not foreseen. */
export type Report = (error: unknown) => void;

/** The app, and the way to end it. */
export interface LeaseApi {
  /** A Hono app: `app.fetch(request)` answers, in any server that speaks the web's `Request` and `Response`. */
  readonly app: Hono;
  /**
   * From now on no candidate is taken and no stream begun; requests that wait are answered, and streams end. Heartbeats
   * and resignations are served on, so that terms can end in order. Call it before the server stops to listen.
   */
  refuseNew(): void;
  /**
   * The same, and closes a client of its own. Call it when the last request is answered. It takes effect at once, so the
   * promise need not be awaited.
   */
  close(): Promise<void>;
}

export interface LeaseApiParts {
  /** Makes it an agent's: with candidates of its own, and streams of events. */
  readonly agent?: ((table: ApiTable, closing: Once) => AgentParts) | undefined;
  /** Run before anything else, for every request, in this order. Default: none. */
  readonly guards?: readonly MiddlewareHandler[] | undefined;
  /** @deprecated Use `guards`. It runs before them. */
  readonly guard?: MiddlewareHandler | undefined;
  /** Called with failures that are not the client's. Default: ignored. */
  readonly report?: Report | undefined;
}

/**
 * Makes the lease API of one table, for a server of your own. It checks no identities: put it behind something that does.
 *
 * @param options which table, which elections
 * @throws TenureError `BadOption`: what was expected, what came, what to do
 * @example const { app } = leaseApi({ tableName: 'tenure', elections: ['billing'] });
 */
export function leaseApi(
  options: LeaseApiOptions,
  { agent: makeAgent, guard, guards = [], report = () => {} }: LeaseApiParts = {},
): LeaseApi {
  const table = new ApiTable(options);
  const closing = new Latch();
  const agent = makeAgent?.(table, closing);
  const observers = new Observers(table, closing);
  const app = new Hono();
  app.onError((error) => {
    const problem = asProblem(error);
    if (problem.status >= 500 && problem.code !== 'NotLeading') report(error);
    return problemResponse(problem);
  });
  if (guard !== undefined) app.use(guard);
  for (const check of guards) app.use(check);
  app.use(limitBody(MAX_BODY_BYTES, (code, detail) => new Problem(REFUSAL_STATUS[code], code, detail)));
  app.use(async (c, next) => {
    await next();
    // A connection that is kept for the next request would be cut off under it.
    if (closing.isSet) c.header('connection', 'close');
  });
  const routes: Readonly<Record<string, Route>> = { ...ROUTES, ...agent?.routes };
  const ofElections: Handlers = {
    ...stateless(table, observers, closing),
    health: (c) => health(c, observers, agent?.sessions),
    document: async (c) => c.json(agent?.document ?? documentOf({ routes: ROUTES, named: NAMED, agent: false })),
    observe: (c) => observe(c, observers, agent !== undefined, report),
    ...(agent && session(table, agent.sessions)),
  };
  const handlers: Readonly<Record<string, Handler>> = { ...ofElections, ...agent?.handlers };
  for (const [name, route] of Object.entries(routes)) {
    const handler = handlers[name];
    if (handler === undefined) continue;
    app.on(route.method, pathOf(route), (c) => {
      if (closing.isSet && route.begins) throw isClosing();
      return handler(c);
    });
  }
  for (const path of new Set(Object.keys(handlers).map((name) => pathOf(routes[name]!)))) {
    app.all(path, (c) => {
      const allowed = Object.values(routes).filter((route) => pathOf(route) === path);
      const allow = allowed.map(({ method }) => method.toUpperCase()).join(', ');
      const detail = `${c.req.method} is not known for ${c.req.path}: use ${allow}.`;
      throw new Problem(405, 'MethodNotAllowed', detail, {}, { allow });
    });
  }
  app.notFound((c) => {
    const detail = `There is nothing at ${show(c.req.path)}. GET /openapi.json tells what there is.`;
    return problemResponse(new Problem(404, 'NotFound', detail));
  });
  return {
    app,
    refuseNew: () => closing.set(),
    close: async () => {
      closing.set();
      table.close();
    },
  };
}

const isClosing = (): Problem =>
  new Problem(
    503,
    'Closed',
    'This server is closing, and takes nothing new: ask again when it is back, or ask another.',
  );

type Handler = (c: Context) => Promise<Response>;
type Handlers = Partial<Record<RouteName, Handler>>;

const pathOf = ({ path }: Route): string => path.replace(/{(\w+)}/g, ':$1');

function electionOf(c: Context): string {
  return fitting(electionName, c.req.param('name'), "The election's name");
}

/** What every host answers, and needs no memory for. */
function stateless(table: ApiTable, observers: Observers, closing: Once): Handlers {
  return {
    acquire: async (c) => {
      const election = electionOf(c);
      const asked: Asked<'Acquire'> = await bodyOf(c, ROUTES.acquire.body);
      const gone = firstOf(c.req.raw.signal, closing);
      try {
        const inOffice = await acquire(table, election, asked, gone);
        if (inOffice === undefined) throw isClosing();
        return c.json(inOffice);
      } finally {
        gone.release();
      }
    },
    heartbeat: async (c) => c.json(await heartbeat(table, electionOf(c), await bodyOf(c, ROUTES.heartbeat.body))),
    proclaim: async (c) => c.json(await proclaim(table, electionOf(c), await bodyOf(c, ROUTES.proclaim.body))),
    resign: async (c) => c.json(await resign(table, electionOf(c), await bodyOf(c, ROUTES.resign.body))),
    fenceCheck: async (c) => c.json(await fenceCheck(table, electionOf(c), await bodyOf(c, ROUTES.fenceCheck.body))),
    leader: async (c) => {
      queryOf(c, ROUTES.leader.query);
      return c.json(await observers.now(electionOf(c)));
    },
  };
}

async function observe(c: Context, observers: Observers, streams: boolean, report: Report): Promise<Response> {
  const election = electionOf(c);
  const asked: Asked<'ObserveQuery'> = queryOf(c, ROUTES.observe.query);
  if (!c.req.header('accept')?.includes('text/event-stream')) {
    return c.json(await observers.next(election, asked, c.req.raw.signal));
  }
  if (!streams) {
    const detail =
      'There are no streams of events here: ask with `after` and `waitMs`, again and again; or run an agent.';
    throw new Problem(406, 'NotAcceptable', detail);
  }
  if (asked.waitMs !== undefined) throw unfit('`waitMs`', 'left out of a stream of events', asked.waitMs);
  await observers.now(election); // what cannot be read at all fails before the stream begins
  const last = c.req.header('last-event-id') ?? asked.after;
  return streamSSE(
    c,
    (stream) => observers.stream(stream, election, last),
    async (error) => report(error),
  );
}

/** 200 on the leader alone: of the agent's own candidate, or of the candidate that the query names. */
async function health(c: Context, observers: Observers, sessions: Sessions | undefined): Promise<Response> {
  const { election, id } = queryOf(c, ROUTES.health.query);
  if (id === undefined && sessions !== undefined) {
    const own = sessions.peek(election);
    if (own?.term === undefined) throw notLeading(`This agent does not lead "${election}".`);
    return c.json({ election, id: own.id, term: own.term } satisfies Answer<'Leads'>);
  }
  if (id === undefined)
    throw unfit('`id`', 'the id of the candidate that is asked for (only an agent has one of its own)', id);
  const office = await observers.now(election);
  if (office.holder !== id) throw notLeading(`${office.holder ?? 'Nobody'} leads "${election}", not ${id}.`);
  return c.json({ election, id, term: office.term } satisfies Answer<'Leads'>);
}

const notLeading = (detail: string): Problem => new Problem(503, 'NotLeading', detail);

/** What an agent answers for the program beside it. */
function session(table: ApiTable, sessions: Sessions): Handlers {
  return {
    campaign: async (c) => {
      const election = electionOf(c);
      table.checkServed(election);
      const wishes: Asked<'Campaign'> = await bodyOf(c, ROUTES.campaign.body);
      return c.json(sessions.campaign(election, wishes));
    },
    leadership: async (c) => {
      const { program, waitMs = 0 }: Asked<'LeadershipQuery'> = queryOf(c, ROUTES.leadership.query);
      return c.json(await sessions.leadership(electionOf(c), program, waitMs, c.req.raw.signal));
    },
    leadershipProclaim: async (c) => {
      const { program, term, value }: Asked<'LeadershipProclaim'> = await bodyOf(c, ROUTES.leadershipProclaim.body);
      return c.json(await sessions.proclaim(electionOf(c), program, term, value));
    },
    leadershipResign: async (c) => {
      const { program, to }: Asked<'LeadershipResign'> = await bodyOf(c, ROUTES.leadershipResign.body);
      return c.json(await sessions.resign(electionOf(c), program, to));
    },
  };
}
