/**
 * The agent: the lease API as a process beside the program, on this machine. It answers what the Lambda function answers,
 * sends streams of events, and campaigns by itself for a program that only asks "may I work?".
 */
import { bad, checkFlag, checkKeys, wholeNumber } from '../../base/option-checks.js';
import { leaseApi, type Report } from '../api/app.js';
import { Problem } from '../api/problem.js';
import type { LeaseApiOptions } from '../api/table.js';
import { openApiDocument } from '../openapi-document.js';
import { REFUSAL_STATUS, type Refuse, RequestGuard } from '../server/guard.js';
import { limitRequests } from '../server/limits.js';
import { checkAddress, drain, LOOPBACK, listen } from '../server/listen.js';
import { type AgentClusters, agentClusters } from './cluster-handlers.js';
import { CLUSTER_ROUTES } from './cluster-routes.js';
import { Sessions } from './sessions.js';
import { agentToken } from './token.js';

/** The options of an agent. Only `tableName` is needed. */
export interface AgentOptions extends LeaseApiOptions {
  /**
   * The clusters that are served, and no others, with their pools of work. Default: all of the table; none where `elections` are
   * named.
   */
  readonly clusters?: readonly string[] | undefined;
  /** Default 7654; 0 for a free one. */
  readonly port?: number | undefined;
  /** Where it listens. Default `127.0.0.1`. Any other than this machine's own needs `beyondThisMachine` and a token. */
  readonly host?: string | undefined;
  /** Lets other machines send requests: they can act as any candidate. Default `false`. */
  readonly beyondThisMachine?: boolean | undefined;
  /**
   * Names that the Host header may have, beside `host` and those of this machine, e.g. that of a container or a load
   * balancer. With `beyondThisMachine`, addresses in numbers are always accepted.
   */
  readonly allowedHosts?: readonly string[] | undefined;
  /**
   * Required in `Authorization: Bearer ...`: 16 characters or more. `false`: every program of this machine may send
   * requests, of other users too. Default: that of `tokenFile`.
   */
  readonly token?: string | false | undefined;
  /**
   * A file that has the token, and that others may not read. Default: `.tenure/agent-token` in the user's home folder, which
   * is made at the first start and kept.
   */
  readonly tokenFile?: string | undefined;
  /** The queue of post-dated notices, for the agent's own candidates; see `ElectionOptions`. */
  readonly noticeQueueUrl?: string | undefined;
  /** The table is a multi-Region strongly consistent one. */
  readonly multiRegion?: boolean | undefined;
  /** Called with errors in the background and of failed requests. Default: ignored. */
  readonly report?: Report | undefined;
}

const KNOWN: Record<keyof AgentOptions, true> = {
  tableName: true,
  client: true,
  elections: true,
  clusters: true,
  drift: true,
  requestTimeoutMs: true,
  port: true,
  host: true,
  beyondThisMachine: true,
  allowedHosts: true,
  token: true,
  tokenFile: true,
  noticeQueueUrl: true,
  multiRegion: true,
  report: true,
};

/** An agent that listens. */
export interface Agent {
  /** Where, e.g. `http://127.0.0.1:7654`. */
  readonly url: string;
  /** The port that it listens on. */
  readonly port: number;
  /** Where programs find the token; undefined if it was given by `token`, or none is needed. */
  readonly tokenFile: string | undefined;
  /**
   * Takes no new candidate and no new stream from then on. Gives its offices back as their programs stop (or their promises
   * run out), and listens no more. Idempotent.
   */
  close(): Promise<void>;
}

/**
 * Starts an agent, and resolves when it listens.
 *
 * @param options see {@link AgentOptions}
 * @throws TenureError `BadOption`: what was expected, what came, what to do; what the system says of a port in use
 * @example
 * const agent = await startAgent({ tableName: 'tenure', elections: ['billing'] });
 * console.log(`${agent.url}, with the token in ${agent.tokenFile}`);
 * process.once('SIGTERM', () => agent.close());
 */
export async function startAgent(options: AgentOptions): Promise<Agent> {
  const { host, port, beyondThisMachine, names, token } = resolveAgentOptions(options);
  const {
    noticeQueueUrl,
    multiRegion,
    report = () => {},
    tableName,
    client,
    elections,
    drift,
    requestTimeoutMs,
  } = options;
  const served = options.clusters ?? (elections && []);
  const guard = new RequestGuard({ names, anyAddress: beyondThisMachine, token: token.text, refuse: refusal });
  let sessions: Sessions | undefined;
  let clusters: AgentClusters | undefined;
  const api = leaseApi(
    { tableName, client, elections, drift, requestTimeoutMs },
    {
      report,
      guards: [guard.checkSource, guard.checkToken, limitRequests(refusal)],
      agent: (table, closing) => {
        sessions = new Sessions(table, { noticeQueueUrl, multiRegion, report });
        clusters = agentClusters(table, { clusters: served, report }, closing);
        const document = openApiDocument({ agent: true });
        return { sessions, document, routes: CLUSTER_ROUTES, handlers: clusters.handlers };
      },
    },
  );
  const { server, ...where } = await listen('The agent', api.app, host, port);
  let closing: Promise<void> | undefined;
  return {
    ...where,
    tokenFile: token.file,
    close: () => {
      closing ??= (async () => {
        api.refuseNew();
        await Promise.all([sessions?.close(), clusters?.close()]); // answers while it waits: programs must be able to say that they have stopped
        await drain(server);
        await api.close();
      })();
      return closing;
    },
  };
}

function resolveAgentOptions(options: AgentOptions) {
  checkKeys('An agent', options, Object.keys(KNOWN));
  const { port = 7654, host = '127.0.0.1', beyondThisMachine = false, allowedHosts = [] } = options;
  checkFlag('multiRegion', options.multiRegion);
  if (options.report !== undefined && typeof options.report !== 'function') {
    throw bad('`report`', 'a function', options.report);
  }
  checkAddress(host, beyondThisMachine, 'any program that reaches it can act as any candidate');
  if (!LOOPBACK.has(host) && options.token === false) {
    throw bad('`token`', 'left out or a text where other machines can reach the agent', options.token);
  }
  if (options.clusters !== undefined && !Array.isArray(options.clusters)) {
    throw bad('`clusters`', 'the names of clusters', options.clusters);
  }
  if (!Array.isArray(allowedHosts) || allowedHosts.some((name) => typeof name !== 'string' || name === '')) {
    throw bad('`allowedHosts`', 'names of hosts, without ports', allowedHosts);
  }
  return {
    host,
    port: wholeNumber('port', port, 0, 65_535),
    beyondThisMachine,
    names: [...LOOPBACK, host, ...allowedHosts],
    token: agentToken(options),
  };
}

const refusal: Refuse = (code, detail) =>
  new Problem(REFUSAL_STATUS[code], code, detail, {}, code === 'Unauthorised' ? { 'www-authenticate': 'Bearer' } : {});
