/** The faults that the fault proxy can inject. */

export type Fault =
  /** Never forwarded; the client's connection is reset. */
  | { readonly kind: 'drop-request' }
  /** Applied, but the response is lost: the connection is reset or hangs. */
  | { readonly kind: 'lose-reply'; readonly by: 'reset' | 'hang' }
  /** Never forwarded, never answered. */
  | { readonly kind: 'hang' }
  /** Delayed before reaching the engine, after it, or both. */
  | { readonly kind: 'delay'; readonly beforeMs?: number; readonly afterMs?: number }
  /** Held, and forwarded on release even if the client has given up: a delayed write. */
  | { readonly kind: 'hold'; readonly release: Promise<void> }
  /** Forwarded and answered, then forwarded again. */
  | { readonly kind: 'duplicate'; readonly delayMs?: number; readonly release?: Promise<void> }
  /** Never forwarded, and all open connections are reset. */
  | { readonly kind: 'reset' }
  /** Throttled: ProvisionedThroughputExceededException with status 400. */
  | { readonly kind: 'throttle' }
  /** Refused with this error and status 400. */
  | { readonly kind: 'refuse'; readonly name: string }
  /** InternalServerError with status 500, whether or not the write was applied. */
  | { readonly kind: 'error500'; readonly applied: boolean };

/** The fault of every request while the proxy is partitioned. Rules cannot select it. */
export interface Partition {
  readonly kind: 'partition';
}

export interface Reply {
  readonly status: number;
  readonly headers: Record<string, string | string[] | undefined>;
  readonly body: Buffer;
}

/** The operations that a fault can perform on its request. */
export interface Exchange {
  /** Sends the request to the engine and returns the response. */
  forward(): Promise<Reply>;
  answer(reply: Reply): void;
  reset(): void;
  resetAll(): void;
  /** Sleeps. Rejects once the proxy has stopped. */
  wait(delayMs: number): Promise<void>;
  /** Reports that the fault has taken effect. */
  injected(): void;
}

/** Handles a request according to its fault. */
export async function applyFault(exchange: Exchange, fault: Fault | Partition | undefined): Promise<void> {
  switch (fault?.kind) {
    case undefined:
      return exchange.answer(await exchange.forward());
    case 'drop-request':
    case 'partition':
      exchange.reset();
      return exchange.injected();
    case 'reset':
      exchange.resetAll();
      return exchange.injected();
    case 'hang':
      return exchange.injected();
    case 'lose-reply':
      await exchange.forward();
      if (fault.by === 'reset') exchange.reset();
      return exchange.injected();
    case 'delay': {
      exchange.injected();
      if (fault.beforeMs) await exchange.wait(fault.beforeMs);
      const reply = await exchange.forward();
      if (fault.afterMs) await exchange.wait(fault.afterMs);
      return exchange.answer(reply);
    }
    case 'hold':
      exchange.injected();
      await fault.release;
      return exchange.answer(await exchange.forward());
    case 'duplicate':
      exchange.answer(await exchange.forward());
      exchange.injected();
      await fault.release;
      if (fault.delayMs) await exchange.wait(fault.delayMs);
      return void (await exchange.forward());
    case 'refuse':
      exchange.answer(errorReply(400, fault.name));
      return exchange.injected();
    case 'throttle':
      exchange.answer(errorReply(400, 'ProvisionedThroughputExceededException'));
      return exchange.injected();
    case 'error500':
      if (fault.applied) await exchange.forward();
      exchange.answer(errorReply(500, 'InternalServerError'));
      return exchange.injected();
  }
}

/** An error response in DynamoDB's format. */
export function errorReply(status: number, type: string, message = 'refused by the fault proxy'): Reply {
  const body = Buffer.from(JSON.stringify({ __type: `com.amazonaws.dynamodb.v20120810#${type}`, message }));
  return {
    status,
    headers: { 'content-type': 'application/x-amz-json-1.0', 'content-length': `${body.length}` },
    body,
  };
}
