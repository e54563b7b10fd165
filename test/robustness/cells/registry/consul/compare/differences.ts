/** The known differences between a gateway and Consul 1.7.3. Everything else in their responses must be equal. */

// biome-ignore lint/suspicious/noExplicitAny: the comparison reads whatever came
export type Json = any;

export interface Reply {
  status: number;
  body: Json;
  /** The names of a successful response's `X-Consul-*` headers. */
  headers: string[];
  /** How `X-Consul-Index` moved since the last read of this URL. */
  index?: string;
  /** How the body relates to that of the last read. */
  readonly history?: { readonly hasChanged: boolean; readonly wasEmpty: boolean };
  /** For one key: whether `X-Consul-Index` is its `ModifyIndex`. */
  readonly isModifyIndex?: boolean;
}

export interface KnownDifference {
  readonly what: string;
  readonly reason: string;
  /** Removes the difference from both responses. One without it is not provoked. */
  readonly hide?: (path: string, real: Reply, ours: Reply) => void;
}

/** Visits the objects and arrays of both bodies, as far as they have the same shape. */
function walk(real: Json, ours: Json, visit: (real: Json, ours: Json) => void): void {
  if (typeof real !== 'object' || typeof ours !== 'object' || !real || !ours) return;
  visit(real, ours);
  for (const name of Object.keys(real)) walk(real[name], ours[name], visit);
}

const identityOf = (item: Json): string =>
  JSON.stringify([item.Node?.Node ?? item.Node, item.CheckID ?? item.Service?.ID ?? item.ID ?? item]);

const isEmpty = (body: Json): boolean => !body || body.length === 0 || body.Node === null;

/** Consul's texts about a request that it cannot parse or that breaks a limit. */
const MALFORMED =
  /^(Request decode failed|Failed to parse|strconv|400 Bad|Request body\(|<a href|Status for checks)|Invalid (Service Meta|service address)|check status/;

export const KNOWN_DIFFERENCES: readonly KnownDifference[] = [
  {
    what: 'the order of sessions, tags in catalog/services, passing instances and the checks of a service',
    reason: 'it is unspecified, and mostly random in Consul',
    hide(path, ...replies) {
      const sort = (list: Json) => Array.isArray(list) && list.sort((a, b) => (identityOf(a) < identityOf(b) ? -1 : 1));
      // Of several failing instances, Consul reports the state of the first.
      const isOfAnyInstance = path.startsWith('agent/health/service/name');
      if (isOfAnyInstance && replies[0].body === 'critical' && replies[1].body === 'maintenance')
        replies[0].body = 'maintenance';
      for (const { body } of replies) {
        if (/^(session|health\/checks|agent\/health)|^health\/service.*[?&]passing(?!=false)/.test(path)) sort(body);
        if (path.startsWith('catalog/services')) Object.values(body).forEach(sort);
        if (path.startsWith('agent/health')) for (const { Checks } of [body].flat()) sort(Checks);
      }
    },
  },
  {
    what: "the service `consul`, the leader's address, and the values of ids, hashes and indexes",
    reason: 'a cell has no Consul servers and a log of its own. Each gateway names itself as the leader',
    hide(path, ...replies) {
      for (const reply of replies) {
        if (path.startsWith('status/')) reply.body = `${reply.body}`.replace(/:\d+$/, '');
        if (/^(agent\/services|catalog\/node\/)/.test(path)) delete (reply.body?.Services ?? reply.body)?.consul;
        walk(reply.body, reply.body, (one) => {
          if (one.Node === 'n1' && one.Datacenter) one.ID = 'any';
          if (one.What) one.What = one.What.replace(/index \d+ != \d+$/, 'index N != M');
        });
      }
    },
  },
  {
    what: 'the text for a malformed request, which of several faults it names, and its status 400 where Consul gives 500',
    reason: 'the text comes from the parser, and clients would retry a 500',
    hide(_, real, ours) {
      const isRefused = ours.status === (real.status === 500 ? 400 : real.status) && ours.body !== '';
      if (real.status >= 300 && MALFORMED.test(real.body) && isRefused) Object.assign(real, ours);
    },
  },
  {
    what: 'an invalid filter gets 400 instead of 500, with another text for a fault of syntax, a value or a pattern',
    reason: 'clients would retry a 500, and the texts come from the parsers',
    hide(path, real, ours) {
      if (!path.includes('filter=') || real.status !== 500 || ours.status !== 400) return;
      const fault = ({ body }: Reply) =>
        /(Selector|Invalid match operator) .*|Failed to (coerce|compile)/.exec(body)?.[0] ?? 'syntax';
      if (fault(real) === fault(ours)) Object.assign(real, ours);
    },
  },
  {
    what: 'catalog/services applies a filter, and filters know the fields of later releases',
    reason: 'Consul 1.22 does so. Consul 1.7.3 ignores a filter on that route',
  },
  {
    what: 'the output of an HTTP check and of a failing gRPC check, the default reason for maintenance, and fields of the agent that carry nothing',
    reason: "an output never has the response's body",
    hide(path, real, ours) {
      if (path.startsWith('agent/health') && real.status === 404 && path.includes('format=text')) real.body = ours.body;
      walk(real.body, ours.body, (theirs, own) => {
        if (theirs.Type === 'http') theirs.Output = theirs.Output.replace(/ Output: $/, '');
        const hasFailed = theirs.Type === 'grpc' || theirs.Output?.includes('stopped after 10 redirects');
        if (hasFailed && theirs.Status === 'critical' && theirs.Output && own.Output) theirs.Output = own.Output;
        if (theirs.Notes?.endsWith('This is a default message.') && own.Notes) theirs.Notes = own.Notes;
        if (!path.startsWith('agent/') || !theirs.CheckID) return;
        const unset = ['CreateIndex', 'ModifyIndex', ...(path.includes('health') ? ['Type', 'Definition'] : [])];
        for (const name of unset) theirs[name] = own[name];
      });
    },
  },
  {
    what: "the headers X-Consul-Effective-Consistency and X-Consul-Reason, the query metadata in a transaction's body, and the empty `Namespace` of a session's checks",
    reason: 'the clients for Go and Java do not require them',
    hide(path, real) {
      real.headers = real.headers.filter((name) => !/-(effective-consistency|reason)$/.test(name));
      if (path.startsWith('session/')) walk(real.body, real.body, (one) => delete one.Namespace);
      if (path.startsWith('txn'))
        for (const name of ['Index', 'LastContact', 'KnownLeader', 'ConsistencyLevel']) delete real.body[name];
    },
  },
  {
    what: 'in agent/self, the release, role, id, port and tags, `PrimaryDatacenter`, and the contents of `DebugConfig` and `Stats`',
    reason: 'a gateway presents itself as a client agent of a later release, and has neither Raft nor gossip',
    hide(path, ...replies) {
      if (path !== 'agent/self') return;
      const keepTypes = (of: Json, ...names: string[]) => {
        for (const name of names) of[name] = typeof of[name];
      };
      for (const { body } of replies) {
        delete body.Config.PrimaryDatacenter;
        keepTypes(body, 'DebugConfig', 'Stats');
        keepTypes(body.Config, 'NodeID', 'Server', 'Version');
        keepTypes(body.Member, 'Port', 'Tags');
      }
    },
  },
  {
    what: "a check's ServiceTags are always the current ones, so new tags raise the index of all checks",
    reason: 'Consul copies them only when the check changes',
    hide(path, real, ours) {
      if (/^health\/(node|state)/.test(path) && real.index === 'same' && ours.index === 'higher') real.index = 'higher';
      walk(real.body, ours.body, (theirs, own) => {
        if (theirs.CheckID && theirs.ServiceID) theirs.ServiceTags = own.ServiceTags;
        else if (theirs.CheckID) theirs.ServiceTags ??= [];
      });
    },
  },
  {
    what: 'an index of the catalog, or in the result of a transaction, stays where Consul raises it without a change',
    reason: 'Consul shares indexes between tables, and counts some writes that change nothing',
    hide(path, real, ours) {
      if (path.startsWith('kv/')) return;
      if (real.index === 'higher' && ours.index === 'same') real.index = 'same';
      walk(real.body, ours.body, (theirs, own) => {
        // A transaction reports an index that it did not store, so the next one seems lower.
        const hasMoved = theirs.ModifyIndex === 'higher' || (path === 'txn' && theirs.ModifyIndex === 'lower');
        if (!theirs.Behavior && hasMoved && own.ModifyIndex === 'same') theirs.ModifyIndex = 'same';
      });
    },
  },
  {
    what: 'the index of a missing prefix, service or node rises with all of its kind, and that of health/checks with its service',
    reason: 'a gateway keeps no tombstones, and one index for each service',
    hide(path, real, ours) {
      const isMissing = isEmpty(ours.body) || (ours.history?.wasEmpty && real.index === 'lower');
      if ((isMissing || path.startsWith('health/checks')) && real.index && ours.index === 'higher')
        real.index = 'higher';
    },
  },
  {
    what: 'the fields of other releases are accepted, a malformed session id is an unknown one, and all of `Checks` and `NodeChecks` apply',
    reason: 'newer clients send newer fields. Consul 1.7.3 drops one of the two lists if the other is empty',
  },
  {
    what: 'names of nodes and ids of services and checks are case-sensitive, and keys are sorted by UTF-16',
    reason: "Consul's catalog ignores case where its agent does not. The order differs only from U+E000 on",
  },
  {
    what: 'a deferred output is written with a later result, is not quoted when the TTL expires, and is never the first of an HTTP or TCP check',
    reason: 'only one gateway has it, and a write of its own would restart the TTL',
  },
  {
    what: 'a gateway goes on serving after agent/leave, and a check follows no redirect to another host',
    reason: 'other clients may share the gateway, and it can reach more than the caller can',
  },
  {
    what: 'a delete-tree after another write in one transaction',
    reason: 'it can make a later write crash Consul 1.7.3',
  },
  {
    what: 'what is not offered, and what exceeds a limit that Consul does not have',
    reason: 'it is refused with the reason',
  },
];
