/**
 * Sends frequent operations as JSON over `node:http`, without the SDK's middleware, which takes most of a request's CPU
 * time. The SDK still builds the first request to each table, signs every request, and reads every unusual response.
 * See docs/internals/requests.md.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { Sender } from '../send.js';
import { exchange, type Reply } from './exchange.js';
import { OPERATIONS, type Operation } from './operations.js';
import { outputOf, sdkResponseOf } from './reply.js';
import { type Route, routeOf, routeSettings, type SdkRequest, traceHeaders } from './route.js';
import { isStockCommand, stockTest } from './stock.js';

/** The SDK reads a response that is dated this far from the corrected clock, and corrects it. AWS allows five minutes. */
const MAX_SKEW_MS = 60_000;

type SdkCommand = Parameters<DynamoDBClient['send']>[0];
type Options = { readonly abortSignal?: AbortSignal } | undefined;
type Handler = (args: { readonly request: SdkRequest }) => Promise<object>;

export class DirectRequests {
  /** The requests that have bypassed the SDK. */
  count = 0;
  readonly #config: DynamoDBClient['config'];
  readonly #sdk: DynamoDBClient;
  readonly #isStock: () => boolean;
  /** A route is undefined if its requests must go through the SDK. */
  readonly #routes = new Map<string, { readonly settings: readonly unknown[]; readonly route: Route | undefined }>();

  /**
   * @param origin has the settings, the credentials and the clock offset
   * @param sdk `origin` or a view of it, which makes one attempt for each request and has no timeouts
   */
  constructor(origin: DynamoDBClient, sdk: DynamoDBClient) {
    this.#config = origin.config;
    this.#sdk = sdk;
    this.#isStock = stockTest(origin);
  }

  readonly send = ((command: SdkCommand, options: Options) => this.#send(command, options)) as Sender['send'];

  async #send(command: SdkCommand, options: Options): Promise<unknown> {
    const operation = OPERATIONS.get(command.constructor);
    const trace = traceHeaders();
    if (operation === undefined || trace === undefined || !this.#isStock() || !isStockCommand(command)) {
      return this.#sdk.send(command, options);
    }
    const key = operation.routeKey(command.input as never);
    const settings = await routeSettings(this.#config);
    const known = this.#routes.get(key);
    if (!known?.settings.every((value, at) => value === settings[at])) {
      return this.#sendThroughSdk(command, options, (next) => async (args) => {
        const route = await routeOf(args.request, this.#config, this.#sdk.config.requestHandler);
        this.#routes.set(key, { settings, route });
        return next(args);
      });
    }
    const { route } = known;
    if (route === undefined) return this.#sdk.send(command, options);
    const reply = await this.#exchange(route, operation, command.input, trace, options);
    const output = this.#isSkewed(route, reply) ? undefined : outputOf(operation, reply);
    // Nothing is sent again. The SDK picks the error class, corrects its clock, and drops rejected credentials.
    return output ?? this.#sendThroughSdk(command, options, () => async () => ({ response: sdkResponseOf(reply) }));
  }

  async #exchange(route: Route, operation: Operation, input: object, trace: object, options: Options): Promise<Reply> {
    const { protocol, hostname, path, signer, signingRegion, signingService } = route;
    const body = Buffer.from(operation.body(input as never));
    const headers = {
      ...route.headers,
      'x-amz-target': `DynamoDB_20120810.${operation.name}`,
      'content-length': `${body.length}`,
      ...trace,
    };
    const signingDate = new Date(Date.now() + (route.correctsClockSkew ? this.#config.systemClockOffset : 0));
    const signed = await signer.sign(
      { method: 'POST', protocol, hostname, path, headers, body },
      { signingDate, signingRegion, signingService },
    );
    this.count += 1;
    return exchange(route, signed.headers, body, options?.abortSignal);
  }

  #isSkewed({ correctsClockSkew }: Route, { headers }: Reply): boolean {
    const skewMs = Date.parse(headers.date ?? '') - Date.now() - this.#config.systemClockOffset;
    return correctsClockSkew && Math.abs(skewMs) > MAX_SKEW_MS;
  }

  /** Sends a copy of the command, with one more middleware just above the HTTP handler. */
  #sendThroughSdk(command: SdkCommand, options: Options, innermost: (next: Handler) => Handler): Promise<unknown> {
    const copy = new (command.constructor as new (input: object) => SdkCommand)(command.input);
    copy.middlewareStack.add(innermost as never, { step: 'deserialize', priority: 'low' });
    return this.#sdk.send(copy, options);
  }
}
