/**
 * The interface between a transport (gRPC, the JSON gateway, or the simulator) and the implementation of etcd's API.
 * It uses callbacks, because the order of responses and the cell's events matters.
 */
import type { RequestLimits } from '../machine/request-limits.js';
import type { Status } from './errors.js';
import type * as m from './messages.js';

/**
 * Yields after each slice, and may yield how many bytes it keeps in memory. Work that keeps much waits until the gateway has
 * room for another large response.
 */
// biome-ignore lint/suspicious/noConfusingVoidType: it delegates to generators that yield nothing
export type Work<T = void> = Generator<number | void, T, void>;

/** A client's connection. All of its calls share this object, so it can be the `flow` of their writes. */
export interface Connection {
  /** The client's `host:port`, for the log. */
  readonly address: string;
}

/** Who a client claims to be. */
export interface Credentials {
  readonly token?: string | undefined;
  /** The common name of its certificate, which the transport has verified. */
  readonly commonName?: string | undefined;
}

/** The members of every call. Once a call is no longer open, its methods do nothing. */
export interface Call {
  readonly connection: Connection;
  readonly credentials?: Credentials | undefined;
  /** Whether the client sent the metadata `hasleader: true`. */
  readonly requiresLeader: boolean;
  /** False once the call has been answered, ended, failed or cancelled. */
  readonly isOpen: boolean;
  /** Ends the call with an error, after the responses that were already sent. */
  fail(status: Status): void;
  /**
   * Calls `listener` once if the call ends from the transport's side: the client cancelled it or disconnected, its deadline
   * passed, it sent a malformed message, or a callback of the service threw. Not called after `respond`, `end` or `fail`.
   */
  onCancel(listener: () => void): void;
  /**
   * Runs `step` once, when the client has read the earlier responses and the gateway has time and memory for another. That may
   * be at once, inside this call. Steps of a call run in order, and are dropped when it ends. Build every response that may
   * be large in such a step: a thousand reads that one `sync` releases must not run in one time slice.
   */
  whenWritable(step: () => void): void;
  /**
   * Runs `work` one slice at a time, alternating with other calls, and drops it when the call ends. The first slices may run
   * inside this call. It does not wait for the client. A call has one such work at a time, which may start the next as its
   * last action.
   */
  inSlices(work: Work): void;
}

export interface UnaryCall<Response> extends Call {
  /** Ends the call with its response, which may be encoded later and so must not be changed. */
  respond(response: m.Lazy<Response>): void;
}

export interface StreamCall<Response> extends Call {
  /** Queues a response without any limit. Use {@link Call.whenWritable} for all that do not answer a request one to one. */
  send(response: m.Lazy<Response>): void;
  /** Ends the call without an error, after the responses that were already sent. */
  end(): void;
}

export interface DuplexCall<Response> extends StreamCall<Response> {
  /** Stops delivering requests until {@link resume}. The transport also stops by itself while the client does not read. */
  pause(): void;
  resume(): void;
}

/** Receives the requests of a bidirectional stream, in order. */
export interface Receiver<Request> {
  message(request: Request): void;
  /** The client has sent its last request. The call stays open. A JSON request does this right after its body. */
  halfClose(): void;
}

/** @param bytes the size of the request in protobuf's encoding, which etcd's limit of 1.5 MiB applies to */
export type Unary<Request, Response> = (request: Request, call: UnaryCall<Response>, bytes: number) => void;
export type ServerStream<Request, Response> = (request: Request, call: StreamCall<Response>) => void;
export type Duplex<Request, Response> = (call: DuplexCall<Response>) => Receiver<Request>;

/** The calls that a server implements. The transports refuse the rest of etcd's API themselves, with a reason. */
export interface Services {
  range: Unary<m.RangeRequest, m.RangeResponse>;
  rangeStream: ServerStream<m.RangeRequest, m.RangeStreamResponse>;
  put: Unary<m.PutRequest, m.PutResponse>;
  deleteRange: Unary<m.DeleteRangeRequest, m.DeleteRangeResponse>;
  txn: Unary<m.TxnRequest, m.TxnResponse>;
  compact: Unary<m.CompactionRequest, m.HeaderResponse>;

  watch: Duplex<m.WatchRequest, m.WatchResponse>;

  leaseGrant: Unary<m.LeaseGrantRequest, m.LeaseGrantResponse>;
  leaseRevoke: Unary<m.LeaseId, m.HeaderResponse>;
  leaseKeepAlive: Duplex<m.LeaseId, m.LeaseKeepAliveResponse>;
  leaseTimeToLive: Unary<m.LeaseTimeToLiveRequest, m.LeaseTimeToLiveResponse>;
  leaseLeases: Unary<m.Empty, m.LeaseLeasesResponse>;

  memberList: Unary<m.MemberListRequest, m.MemberListResponse>;
  alarm: Unary<m.AlarmRequest, m.AlarmResponse>;
  status: Unary<m.Empty, m.StatusResponse>;
  defragment: Unary<m.Empty, m.HeaderResponse>;
  hashKV: Unary<m.HashKVRequest, m.HashKVResponse>;
  snapshot: ServerStream<m.Empty, m.SnapshotResponse>;

  authenticate: Unary<m.AuthenticateRequest, m.AuthenticateResponse>;
  authStatus: Unary<m.Empty, m.AuthStatusResponse>;
  authEnable: Unary<m.Empty, m.HeaderResponse>;
  authDisable: Unary<m.Empty, m.HeaderResponse>;
  userAdd: Unary<m.UserAddRequest, m.HeaderResponse>;
  userGet: Unary<m.NameRequest, m.RolesResponse>;
  userList: Unary<m.Empty, m.UsersResponse>;
  userDelete: Unary<m.NameRequest, m.HeaderResponse>;
  userChangePassword: Unary<m.ChangePasswordRequest, m.HeaderResponse>;
  userGrantRole: Unary<m.GrantRoleRequest, m.HeaderResponse>;
  userRevokeRole: Unary<m.RevokeRoleRequest, m.HeaderResponse>;
  roleAdd: Unary<m.NameRequest, m.HeaderResponse>;
  roleGet: Unary<m.RoleRequest, m.RoleGetResponse>;
  roleList: Unary<m.Empty, m.RolesResponse>;
  roleDelete: Unary<m.RoleRequest, m.HeaderResponse>;
  roleGrantPermission: Unary<m.GrantPermissionRequest, m.HeaderResponse>;
  roleRevokePermission: Unary<m.RevokePermissionRequest, m.HeaderResponse>;

  lock: Unary<m.LockRequest, m.LockResponse>;
  unlock: Unary<m.UnlockRequest, m.HeaderResponse>;

  campaign: Unary<m.CampaignRequest, m.CampaignResponse>;
  proclaim: Unary<m.ProclaimRequest, m.HeaderResponse>;
  leader: Unary<m.LeaderRequest, m.LeaderResponse>;
  observe: ServerStream<m.LeaderRequest, m.LeaderResponse>;
  resign: Unary<m.ResignRequest, m.HeaderResponse>;
}

/** The answer to a plain `GET`. */
export interface Page {
  readonly status: number;
  readonly contentType: string;
  readonly body: string;
}

/** A listener's view of the server behind it. */
export interface Backend {
  readonly services: Services;
  /** While false, new connections are closed at once. gRPC's health service reports it too. */
  readonly isServing: boolean;
  /** Whether an outage of the table is why it does not serve. */
  readonly hasLostTable: boolean;
  /** Default: etcd's. */
  readonly limits?: RequestLimits;
  /** Answers a `GET` such as `/version`, `/health`, `/readyz`, `/livez` or `/metrics`. Undefined is a 404. */
  get(path: string, query: URLSearchParams): Page | undefined | Promise<Page | undefined>;
}

/** The client ports of a gateway. `new Listener(backend, host)` in listener.ts implements it. */
export interface Transport {
  /**
   * Binds a port that serves gRPC and JSON. Call it once for each port.
   * @returns the bound `host:port`
   * @throws TenureError `BadOption`
   */
  listen(
    port: number,
    tls?: { key: string | Buffer; cert: string | Buffer; ca?: string | Buffer | undefined },
  ): Promise<string>;
  /** Stops accepting connections, and asks clients to start their next calls elsewhere (GOAWAY). Open calls go on. */
  close(): void;
  /**
   * Fails every open call, and closes every connection once that has been sent. The calls' `onCancel` listeners run.
   * In an outage, streams with `hasleader` get "no leader". All other calls get "request timed out".
   */
  hangUp(): void;
  /** Open connections, unary calls in flight, and the count and total latency of those that have ended. */
  load(): { clients: number; outstanding: number; responses: number; totalMs: number };
}
