/**
 * Sends frequent operations as JSON over `node:http`, without the SDK's middleware, which takes most of a request's CPU
 * time. The SDK still builds the first request to each table, signs every request, and reads every unusual response.
 * See docs/internals/requests.md.
 */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { areSameKeys, type Credentials } from '../credentials.js';
import { wasEvaluated } from '../failure.js';
import type { Sender } from '../send.js';
import { exchange, type Reply } from './exchange.js';
import { type Fallback, mayBeMalformed } from './fallback.js';
import { OPERATIONS, type Operation } from './operations.js';
import { answering, type Handler, signedAs } from './replay.js';
import { outputOf } from './reply.js';
import { type Route, routeOf, routeSettings, type SdkRequest, traceHeaders } from './route.js';
import { isStockCommand, stockTest } from './stock.js';

/** The SDK reads a response that is dated this far from the corrected clock, and corrects it. AWS allows five minutes. */
const MAX_SKEW_MS = 60_000;

type SdkCommand = Parameters<DynamoDBClient['send']>[0];
type Options = { readonly abortSignal?: AbortSignal } | undefined;

export class DirectRequests {
  /** The requests that have bypassed the SDK. */
  count = 0;
  readonly #config: DynamoDBClient['config'];
  readonly #sdk: DynamoDBClient;
  readonly #fallback: Fallback | undefined;
  readonly #isStock: () => boolean;
  /** A route is undefined if its requests must go through the SDK. */
  readonly #routes = new Map<string, { readonly settings: readonly unknown[]; readonly route: Route | undefined }>();

  /**
   * @param origin has the settings, the credentials and the clock offset
   * @param sdk `origin` or a view of it, which makes one attempt for each request and has no timeouts
   * @param fallback without it, a refused direct request fails, and is not tried through the SDK
   */
  constructor(origin: DynamoDBClient, sdk: DynamoDBClient, fallback?: Fallback) {
    this.#fallback = fallback;
    this.#config = origin.config;
    this.#sdk = sdk;
    this.#isStock = stockTest(origin);
  }

  readonly send = ((command: SdkCommand, options: Options) => this.#send(command, options)) as Sender['send'];

  async #send(command: SdkCommand, options: Options): Promise<unknown> {
    const operation = this.#fallback?.isActive ? undefined : OPERATIONS.get(command.constructor);
    const trace = traceHeaders();
    if (operation === undefined || trace === undefined || !this.#isStock() || !isStockCommand(command)) {
      return this.#sdk.send(command, options);
    }
    const key = operation.routeKey(command.input as never);
    const credentials = await this.#config.credentials();
    const settings = await routeSettings(this.#config, credentials);
    const known = this.#routes.get(key);
    if (!known?.settings.every((value, at) => value === settings[at])) {
      const copy = copyOf(command, (next) => async (args) => {
        const route = await routeOf(args.request, this.#config, this.#sdk.config.requestHandler);
        this.#routes.set(key, { settings, route });
        return next(args);
      });
      return this.#sdk.send(copy, options);
    }
    const { route } = known;
    if (route === undefined) return this.#sdk.send(command, options);
    const body = Buffer.from(operation.body(command.input as never));
    const signed = await this.#sign(route, operation, body, trace);
    this.count += 1;
    const fallback = this.#fallback;
    const wasSuspect = fallback?.isSignatureSuspect === true;
    const reply = await exchange(route, signed.headers, body, options?.abortSignal);
    if (reply.statusCode === 200) fallback?.onDirectAccepted();
    const output = this.#isSkewed(route, reply) ? undefined : outputOf(operation, reply);
    if (output !== undefined) return output;
    try {
      // Nothing is sent. The SDK picks the error class, corrects its clock, and drops rejected credentials.
      const copy = copyOf(command, answering(reply));
      copy.middlewareStack.add(signedAs(signed) as never, { step: 'build' });
      return await this.#sdk.send(copy, options);
    } catch (error) {
      if (fallback === undefined || !mayBeMalformed(reply, error as Error)) throw error;
      const onAccepted = () => fallback.onOnlySdkAccepted(route, error as Error, wasSuspect);
      return this.#trySdk(command, options, credentials, onAccepted);
    }
  }

  /** Sends a refused request through the SDK. @param onAccepted called if that is accepted with the same credentials */
  async #trySdk(command: SdkCommand, options: Options, refused: Credentials, onAccepted: () => void): Promise<unknown> {
    const isUnchanged = areSameKeys(refused, await this.#config.credentials());
    try {
      const output = await this.#sdk.send(command, options);
      if (isUnchanged) onAccepted();
      return output;
    } catch (error) {
      if (isUnchanged && wasEvaluated(error)) onAccepted();
      throw error;
    }
  }

  #sign(route: Route, operation: Operation, body: Buffer, trace: object): Promise<SdkRequest> {
    const { protocol, hostname, path, signer, signingRegion, signingService } = route;
    const headers = {
      ...route.headers,
      'x-amz-target': `DynamoDB_20120810.${operation.name}`,
      'content-length': `${body.length}`,
      ...trace,
    };
    const signingDate = new Date(Date.now() + (route.correctsClockSkew ? this.#config.systemClockOffset : 0));
    return signer.sign(
      { method: 'POST', protocol, hostname, path, headers, body },
      { signingDate, signingRegion, signingService },
    );
  }

  #isSkewed({ correctsClockSkew }: Route, { headers }: Reply): boolean {
    const skewMs = Date.parse(headers.date ?? '') - Date.now() - this.#config.systemClockOffset;
    return correctsClockSkew && Math.abs(skewMs) > MAX_SKEW_MS;
  }
}

/** A copy of the command, with one more middleware just above the HTTP handler. */
function copyOf(command: SdkCommand, innermost: (next: Handler) => Handler): SdkCommand {
  const copy = new (command.constructor as new (input: object) => SdkCommand)(command.input);
  copy.middlewareStack.add(innermost as never, { step: 'deserialize', priority: 'low' });
  return copy;
}
