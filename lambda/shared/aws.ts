/**
 * A minimal replacement for the AWS SDK clients, for the few JSON requests that Tenure's functions send to DynamoDB,
 * SQS and EventBridge. The real clients are two thirds of a bundle, and a candidate's cold start is part of its
 * failover time. Signing and HTTP still come from the SDK.
 *
 * Bundles alias `#dynamodb`, `#sqs` and `#eventbridge` to this file (see `lib/cloud/shared/function.ts`). Users' own
 * imports get the real SDK.
 */
import { createHash, createHmac } from 'node:crypto';
import { text } from 'node:stream/consumers';
import { setTimeout as wait } from 'node:timers/promises';
import { memoize } from '@smithy/core/config';
import { loadJsonRpcErrorCode } from '@smithy/core/protocols';
import { NodeHttpHandler, type NodeHttpHandlerOptions } from '@smithy/node-http-handler';
import { SignatureV4 } from '@smithy/signature-v4';
import { endpointOf, type Service } from './aws-endpoint.js';
import { defaultProvider } from './credentials.js';

/** A service, and how its requests name operations. */
interface Protocol extends Service {
  readonly target: string;
  readonly contentType: string;
}

/** The supported subset of the SDK's client options, with the same meaning. */
interface Config {
  /** Default: 3. */
  readonly maxAttempts?: number;
  readonly requestHandler?: NodeHttpHandlerOptions;
}

interface Command {
  readonly operation: string;
  readonly input: object;
}

interface CallOptions {
  readonly abortSignal?: AbortSignal;
}

/** Credentials are refreshed this long before they expire. */
const REFRESH_MARGIN_MS = 300_000;
/** The clock skew at which AWS is assumed to reject a signature. */
const SKEW_MS = 240_000;
/** The delay before the first retry. It doubles with each retry. */
const BACKOFF_MS = 100;

class Client {
  readonly #protocol: Protocol;
  readonly #attempts: number;
  readonly #handler: NodeHttpHandler;
  readonly #credentials = memoize(
    defaultProvider(),
    ({ expiration }) => expiration!.getTime() - Date.now() < REFRESH_MARGIN_MS,
    ({ expiration }) => expiration !== undefined,
  );
  /** How far AWS's clock is ahead of ours, according to the last response. */
  #offsetMs = 0;

  constructor(protocol: Protocol, { maxAttempts = 3, requestHandler }: Config = {}) {
    this.#protocol = protocol;
    this.#attempts = maxAttempts;
    this.#handler = new NodeHttpHandler(requestHandler);
  }

  async send(command: Command, { abortSignal }: CallOptions = {}): Promise<unknown> {
    for (let attempt = 1; ; attempt += 1) {
      try {
        return await this.#request(command, abortSignal);
      } catch (error) {
        if (attempt >= this.#attempts || abortSignal?.aborted || !isRetryable(error as ServiceError)) throw error;
        await wait(BACKOFF_MS * 2 ** (attempt - 1), undefined, { signal: abortSignal });
      }
    }
  }

  destroy(): void {
    this.#handler.destroy();
  }

  async #request({ operation, input }: Command, abortSignal: AbortSignal | undefined): Promise<unknown> {
    const { name, target, contentType } = this.#protocol;
    const { region, url } = endpointOf(this.#protocol);
    const signer = new SignatureV4({ service: name, region, credentials: this.#credentials, sha256: Sha256 });
    const trace = process.env._X_AMZN_TRACE_ID; // Lambda uses it to detect recursive loops
    const sentAt = Date.now();
    const offsetMs = this.#offsetMs;
    const request = await signer.sign(
      {
        method: 'POST',
        protocol: url.protocol,
        hostname: url.hostname,
        port: url.port === '' ? undefined : Number(url.port),
        path: url.pathname,
        query: {},
        headers: {
          host: url.host,
          'content-type': contentType,
          'x-amz-target': `${target}.${operation}`,
          'user-agent': 'tenure',
          ...(trace && { 'x-amzn-trace-id': trace }),
        },
        body: JSON.stringify(input, encodeValue),
      },
      { signingDate: new Date(sentAt + offsetMs) },
    );
    const { response } = await this.#handler.handle(request as never, { abortSignal });
    const { statusCode, headers, body } = response;
    const aheadMs = Date.parse(headers.date ?? '') - Date.now();
    // If the function was frozen in between, the response's date is stale.
    if (Math.abs(Date.now() - sentAt) < SKEW_MS && !Number.isNaN(aheadMs)) this.#offsetMs = aheadMs;
    const responseText = await text(body);
    if (statusCode < 300) return JSON.parse(responseText, decodeValue);
    const wasLate = Math.abs(this.#offsetMs - offsetMs) >= SKEW_MS;
    throw errorOf(responseText, response, wasLate);
  }
}

type ServiceError = Error & {
  readonly $metadata?: { readonly httpStatusCode: number; readonly clockSkewCorrected: boolean };
};

/** Builds an error like the SDK's: named after the error code, with all fields of the response. */
function errorOf(
  responseText: string,
  response: { statusCode: number; headers: Record<string, string> },
  clockSkewCorrected: boolean,
) {
  let answer: { message?: string; Message?: string } = {};
  try {
    answer = JSON.parse(responseText, decodeValue);
  } catch {} // for example a proxy's HTML page
  const { statusCode, headers } = response;
  const message = answer.message ?? answer.Message ?? `The response has status ${statusCode}`;
  const $metadata = { httpStatusCode: statusCode, requestId: headers['x-amzn-requestid'], clockSkewCorrected };
  const name = loadJsonRpcErrorCode(response as never, answer) ?? 'UnknownError';
  return Object.assign(new Error(message), answer, { name, message, $metadata });
}

/**
 * Whether a retry may succeed: there was no response, the service failed or throttled, or the clock skew was corrected.
 */
function isRetryable({ name, $metadata }: ServiceError): boolean {
  if ($metadata === undefined) return name !== 'AbortError';
  const { httpStatusCode, clockSkewCorrected } = $metadata;
  return (
    clockSkewCorrected || httpStatusCode >= 500 || httpStatusCode === 429 || /Thrott|LimitExceeded|TooMany/.test(name)
  );
}

/** A JSON replacer that encodes bytes as base64 and dates as epoch seconds. */
function encodeValue(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const raw = this[key]; // `value` has already been through toJSON
  if (raw instanceof Uint8Array) return Buffer.from(raw).toString('base64');
  return raw instanceof Date ? raw.getTime() / 1000 : value;
}

/**
 * A JSON reviver for binary values. A string under `B` or a list under `BS` is always binary, because an attribute with
 * that name would hold an object.
 */
function decodeValue(key: string, value: unknown): unknown {
  if (key === 'B' && typeof value === 'string') return Uint8Array.from(Buffer.from(value, 'base64'));
  return key === 'BS' && Array.isArray(value) ? value.map((one) => decodeValue('B', one)) : value;
}

/** The hash interface that the signer needs. */
class Sha256 {
  readonly #hash;

  constructor(secret?: string | ArrayBuffer | ArrayBufferView) {
    this.#hash = secret === undefined ? createHash('sha256') : createHmac('sha256', secret as string);
  }

  update(data: Uint8Array): void {
    this.#hash.update(data);
  }

  async digest(): Promise<Uint8Array> {
    return this.#hash.digest();
  }

  reset(): void {
    throw new Error('A hash cannot be reused.');
  }
}

const clientOf = (protocol: Protocol): (new (config?: Config) => Pick<Client, 'send' | 'destroy'>) =>
  class extends Client {
    constructor(config?: Config) {
      super(protocol, config);
    }
  };

const commandOf = (operation: string) =>
  class {
    readonly operation = operation;
    constructor(readonly input: object) {}
  };

export const DynamoDBClient = clientOf({
  name: 'dynamodb',
  variable: 'DYNAMODB',
  target: 'DynamoDB_20120810',
  contentType: 'application/x-amz-json-1.0',
});
export const GetItemCommand = commandOf('GetItem');
export const UpdateItemCommand = commandOf('UpdateItem');
export const DeleteItemCommand = commandOf('DeleteItem');
export const QueryCommand = commandOf('Query');
export const BatchGetItemCommand = commandOf('BatchGetItem');
export const BatchExecuteStatementCommand = commandOf('BatchExecuteStatement');
export const TransactGetItemsCommand = commandOf('TransactGetItems');
export const TransactWriteItemsCommand = commandOf('TransactWriteItems');

export const SQSClient = clientOf({
  name: 'sqs',
  variable: 'SQS',
  target: 'AmazonSQS',
  contentType: 'application/x-amz-json-1.0',
});
export const SendMessageCommand = commandOf('SendMessage');

export const EventBridgeClient = clientOf({
  name: 'events',
  variable: 'EVENTBRIDGE',
  target: 'AWSEvents',
  contentType: 'application/x-amz-json-1.1',
});
export const PutEventsCommand = commandOf('PutEvents');
