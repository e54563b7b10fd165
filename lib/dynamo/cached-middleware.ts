/**
 * Resolves the SDK's middleware once for each kind of command instead of for each request, which saves a quarter of a
 * request's CPU time. The SDK skips its cache for a request with options, so these travel with the command instead.
 */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { canView, viewOf } from './client-view.js';
import type { Sender } from './send.js';

const OPTIONS = Symbol('options');

let stockMiddleware: string | undefined;

/** The application's middleware may keep a request's state in the context, which cached middleware shares. */
function hasOnlyStockMiddleware(client: DynamoDBClient): boolean {
  const namesOf = ({ middlewareStack }: DynamoDBClient) => middlewareStack.identify?.().sort().join();
  stockMiddleware ??= namesOf(new DynamoDBClient({ region: 'us-east-1', defaultsMode: 'legacy' }));
  return stockMiddleware !== undefined && namesOf(client) === stockMiddleware;
}

type Stack = DynamoDBClient['middlewareStack'];
type Handler = (args: { readonly request: { readonly headers: Record<string, string> } }) => Promise<unknown>;
type Middleware = (next: Handler, context: unknown) => Handler;

/** Replaces a middleware in its position, if the stack has it. Only `applyToStack` shows a stack's entries. */
function replace(stack: Stack, name: string, replacement: (original: Middleware) => Middleware): void {
  const add = (original: Middleware, options: { readonly name?: string }) => {
    if (options.name !== name) return;
    const middleware = replacement(original);
    stack.add(middleware as never, { ...options, middleware, override: true } as never);
  };
  stack.clone().applyToStack({ add, addRelativeTo: () => {} } as never);
}

/** Builds the user agent for the first request, and copies it to the others. */
const withConstantUserAgent =
  (original: Middleware): Middleware =>
  (next, context) => {
    let userAgent: Record<string, string> | undefined;
    const first = original((args) => {
      const headers = Object.entries(args.request.headers);
      userAgent = Object.fromEntries(headers.filter(([name]) => name.endsWith('user-agent')));
      return next(args);
    }, context);
    return (args) => {
      if (userAgent === undefined) return first(args);
      Object.assign(args.request.headers, userAgent);
      return next(args);
    };
  };

/**
 * A sender for one table: the shared context holds the endpoint, which can depend on the table's ARN.
 * @param client makes one attempt for each request
 */
export function withCachedMiddleware(client: DynamoDBClient): Sender {
  if (!canView(client) || !hasOnlyStockMiddleware(client)) return client;
  const optionsOf = new WeakMap<object, never>();
  const middlewareStack = client.middlewareStack.clone();
  // It copies every request and response, even for the default logger, which discards them.
  if (client.config.logger?.constructor?.name === 'NoOpLogger') middlewareStack.remove('loggerMiddleware');
  // It captures a stack trace for every request, even if it may not retry.
  replace(middlewareStack, 'retryMiddleware', () => (next) => next);
  replace(middlewareStack, 'getUserAgentMiddleware', withConstantUserAgent);
  middlewareStack.add(
    (next) => (args) => {
      optionsOf.set(args.request as object, Reflect.get(args, OPTIONS) as never);
      return next(args);
    },
    { step: 'deserialize', priority: 'low' },
  );
  const handler = client.config.requestHandler;
  let haveOptionsArrived = false;
  const handle = (request: never) => {
    const options = optionsOf.get(request);
    haveOptionsArrived ||= options !== undefined;
    return handler.handle(request, options);
  };
  const requestHandler = { metadata: handler.metadata, handle };
  const caching = viewOf(client, { requestHandler, cacheMiddleware: true }, middlewareStack);
  let losesOptions = false;
  const send = async (command: never, options: object = {}) => {
    if (losesOptions) return client.send(command, options);
    // A copy, because one command may be in flight twice.
    const copy = Object.assign(Object.create(Object.getPrototypeOf(command)), command, { [OPTIONS]: options });
    const output = await caching.send(copy);
    // An SDK that answers without passing on the options could not abort a request, so it gets public calls from now on.
    losesOptions = !haveOptionsArrived;
    return output;
  };
  return { send } as Sender;
}
