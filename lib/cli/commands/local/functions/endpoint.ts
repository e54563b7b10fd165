/** The functions' endpoint for every service but DynamoDB. It accepts Tenure's timers and events, and nothing else. */
import { createHash, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';

/** An event, as EventBridge delivers it. */
export interface BusEvent {
  readonly source: string;
  readonly 'detail-type': string;
  readonly detail: { readonly election?: string };
}

interface Receivers {
  readonly onTimer: (body: string, delayMs: number) => void;
  readonly onEvent: (event: BusEvent) => void;
}

export interface Endpoint {
  readonly url: string;
  readonly queueUrl: string;
  readonly bus: string;
  close(): void;
}

/** The fields of `SendMessage` and of `PutEvents`. */
interface Input {
  readonly QueueUrl?: string;
  readonly MessageBody: string;
  readonly DelaySeconds?: number;
  readonly Entries?: readonly { EventBusName?: string; Source: string; DetailType: string; Detail: string }[];
}

const REFUSAL = {
  __type: 'UnsupportedOperation',
  message: 'tenure dev never contacts AWS, and has no service but DynamoDB. Give this client an endpoint of its own.',
};
const JSON_TYPE = 'application/x-amz-json-1.0';

/** The content type and the body of a refusal, in the protocol of the service that the request is signed for. */
function refusalOf({ headers: { authorization = '', 'content-type': type = '' } }: IncomingMessage): [string, string] {
  const [, service = ''] = /([\w-]+)\/aws4_request/.exec(authorization) ?? [];
  const error = `<Error><Code>${REFUSAL.__type}</Code><Message>${REFUSAL.message}</Message></Error>`;
  if (['s3', 's3express', 's3-object-lambda', 's3-outposts'].includes(service)) return ['text/xml', error];
  if (service === 'ec2') return ['text/xml', `<Response><Errors>${error}</Errors></Response>`];
  const isXml = type.includes('form-urlencoded') || ['route53', 'cloudfront'].includes(service);
  return isXml ? ['text/xml', `<ErrorResponse>${error}</ErrorResponse>`] : [JSON_TYPE, JSON.stringify(REFUSAL)];
}

export async function startEndpoint({ onTimer, onEvent }: Receivers): Promise<Endpoint> {
  const server = createServer(async (request, response) => {
    const output = await accept(request).catch(() => undefined);
    const [type, body] = output ? [JSON_TYPE, JSON.stringify(output)] : refusalOf(request);
    response.writeHead(output ? 200 : 400, { 'content-type': type }).end(body);
  });
  // A frozen client cannot notice that an idle connection was closed.
  server.keepAliveTimeout = 0;
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  // Random, so that only the functions know them.
  const bus = randomUUID();
  const queueUrl = `${url}/${randomUUID()}`;

  async function accept(request: IncomingMessage): Promise<object | undefined> {
    const { QueueUrl, MessageBody, DelaySeconds = 0, Entries } = (await json(request)) as Input;
    if (QueueUrl === queueUrl) {
      const MD5OfMessageBody = createHash('md5').update(MessageBody).digest('hex');
      onTimer(MessageBody, DelaySeconds * 1000);
      return { MessageId: randomUUID(), MD5OfMessageBody };
    }
    if (!Entries?.every(({ EventBusName }) => EventBusName === bus)) return undefined;
    for (const { Source, DetailType, Detail } of Entries) {
      onEvent({ source: Source, 'detail-type': DetailType, detail: JSON.parse(Detail) });
    }
    return { FailedEntryCount: 0, Entries: Entries.map(() => ({ EventId: randomUUID() })) };
  }

  return { url, queueUrl, bus, close: () => server.close().closeAllConnections() };
}
