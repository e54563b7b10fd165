/**
 * AWS's SDK, as far as Tenure's own functions need it: a few requests to DynamoDB, SQS and EventBridge, all of one kind. Its
 * clients are two thirds of a bundle, and a candidate's start is part of its failover. Signature and connections are the
 * SDK's here too. A bundle has this in place of `#dynamodb`, `#sqs` and `#eventbridge` (`lib/cloud/shared/function.ts`); what users
 * import of the SDK is the real one.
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

/** A service, and how its requests name their operations. */
interface Protocol extends Service {
  readonly target: string;
  readonly contentType: string;
}

/** The settings of the SDK's clients that are honoured; they mean the same. */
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

/** Credentials that end are asked for again this long before. */
const RENEWED_MS = 300_000;
/** From this difference on, AWS refuses a signature for its time. */
const SKEW_MS = 240_000;
/** Before the second attempt; before each further one it doubles. */
const PAUSE_MS = 100;

class Client {
  readonly #protocol: Protocol;
  readonly #attempts: number;
  readonly #handler: NodeHttpHandler;
  readonly #credentials = memoize(
    defaultProvider(),
    ({ expiration }) => expiration!.getTime() - Date.now() < RENEWED_MS,
    ({ expiration }) => expiration !== undefined,
  );
  /** How far AWS's clock is ahead of this one, as the last answer showed. */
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
        if (attempt >= this.#attempts || abortSignal?.aborted || !mayPass(error as ServiceError)) throw error;
        await wait(PAUSE_MS * 2 ** (attempt - 1), undefined, { signal: abortSignal });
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
    const trace = process.env._X_AMZN_TRACE_ID; // by which Lambda sees functions that call each other in a circle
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
        body: JSON.stringify(input, written),
      },
      { signingDate: new Date(sentAt + offsetMs) },
    );
    const { response } = await this.#handler.handle(request as never, { abortSignal });
    const { statusCode, headers, body } = response;
    const aheadMs = Date.parse(headers.date ?? '') - Date.now();
    // A function may have been frozen since: then the answer's time is long past.
    if (Math.abs(Date.now() - sentAt) < SKEW_MS && !Number.isNaN(aheadMs)) this.#offsetMs = aheadMs;
    const said = await text(body);
    if (statusCode < 300) return JSON.parse(said, read);
    const wasLate = Math.abs(this.#offsetMs - offsetMs) >= SKEW_MS;
    throw errorOf(said, response, wasLate);
  }
}

type ServiceError = Error & {
  readonly $metadata?: { readonly httpStatusCode: number; readonly clockSkewCorrected: boolean };
};

/** As the SDK throws it: by its name, with all that the service says. */
function errorOf(
  said: string,
  response: { statusCode: number; headers: Record<string, string> },
  clockSkewCorrected: boolean,
) {
  let answer: { message?: string; Message?: string } = {};
  try {
    answer = JSON.parse(said, read);
  } catch {} // of something on the way, in HTML
  const { statusCode, headers } = response;
  const message = answer.message ?? answer.Message ?? `The answer has status ${statusCode}`;
  const $metadata = { httpStatusCode: statusCode, requestId: headers['x-amzn-requestid'], clockSkewCorrected };
  const name = loadJsonRpcErrorCode(response as never, answer) ?? 'UnknownError';
  return Object.assign(new Error(message), answer, { name, message, $metadata });
}

/** Whether another attempt may help: there was no answer, the service is at fault or busy, or the signature's time was wrong. */
function mayPass({ name, $metadata }: ServiceError): boolean {
  if ($metadata === undefined) return name !== 'AbortError';
  const { httpStatusCode, clockSkewCorrected } = $metadata;
  return (
    clockSkewCorrected || httpStatusCode >= 500 || httpStatusCode === 429 || /Thrott|LimitExceeded|TooMany/.test(name)
  );
}

/** Bytes go as base64, and times in seconds. */
function written(this: Record<string, unknown>, key: string, value: unknown): unknown {
  const raw = this[key]; // `value` has been through toJSON
  if (raw instanceof Uint8Array) return Buffer.from(raw).toString('base64');
  return raw instanceof Date ? raw.getTime() / 1000 : value;
}

/** A text under `B` is always bytes, and a list under `BS`: an attribute by that name holds an object. */
function read(key: string, value: unknown): unknown {
  if (key === 'B' && typeof value === 'string') return Uint8Array.from(Buffer.from(value, 'base64'));
  return key === 'BS' && Array.isArray(value) ? value.map((one) => read('B', one)) : value;
}

/** For the signature. */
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
    throw new Error('A hash is used once.');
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
