/** The interface between a transport and the two Hono apps, which do no I/O of their own. */

/** The Hono bindings of a request. */
export interface Call {
  /** The client's IP address. An IPv4 address is never mapped to IPv6. */
  readonly caller: string;
  /** The path and the query as they were sent: not decoded, and with their dot segments. */
  readonly url: string;
  /** The whole body, or undefined if it exceeds {@link MAX_BODY_BYTES}. Do not read it from the `Request`. */
  readonly body: Buffer | undefined;
  /** Commands of one flow keep their order, and flows are served round-robin. Any object that identifies the connection. */
  readonly flow: object;
  /** Closes the connection without a response. */
  hangUp(): void;
  /** Sets the function to call when the client goes away before the response. */
  onAbort(listener: () => void): void;
}

export interface Env {
  Bindings: Call;
}

/** Consul's largest transaction fits, with its values in base64. */
export const MAX_BODY_BYTES = 1 << 20;

/** Nothing was done, and the client may try again later or at another gateway. */
export class Unavailable extends Error {
  /** @param why `noLease`: the gateway is cut off from the cell. `busy`: a limit was reached, which the message names. */
  constructor(
    readonly why: 'noLease' | 'busy',
    message: string,
  ) {
    super(message);
  }
}
