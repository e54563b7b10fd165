/**
 * A synthesised election on Lambda's own runtime, in real time. Its tables are on an engine. Its timers, stream records
 * and events are delivered as the template says, without delay, and once.
 */
import { createHash, randomBytes, randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { createServer, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { json } from 'node:stream/consumers';
import type { PutEventsRequestEntry } from '@aws-sdk/client-eventbridge';
import type { SendMessageRequest } from '@aws-sdk/client-sqs';
import type { HttpResponse } from '../account/process/messages.js';
import type { MappingProperties } from '../account/services/event-sources.js';
import type { FunctionProperties } from '../account/services/lambda.js';
import { matchesPattern } from '../account/services/patterns.js';
import { isWrite, type StreamRecord, type TableProperties, Tables } from '../account/services/tables.js';
import type { RuleProperties } from '../account/services/targets.js';
import { type Assembly, type Resource, resourcesOf } from '../account/template.js';
import { MINUTE } from '../account/timeline.js';
import { operationOf } from '../fault-proxy.js';
import { EmulatedFunction } from './emulated-function.js';
import type { Environment } from './environment.js';
import type { Runtime } from './install.js';

export const TICK = { source: 'aws.scheduler', 'detail-type': 'Scheduled Event', detail: {} };

/** An event that the publisher has put on the bus. */
export interface BusEvent {
  readonly source: string;
  readonly 'detail-type': string;
  readonly detail: Readonly<Record<string, unknown>>;
}

const WALL_CLOCK = {
  get now() {
    return Date.now();
  },
};

export class Deployment {
  readonly events: BusEvent[] = [];
  readonly #functions: EmulatedFunction[] = [];
  readonly #resources: Resource[];
  readonly #tables: Tables;
  readonly #server = createServer((request, response) => {
    this.#serve(request)
      .then(({ status, body }) =>
        response.writeHead(status, { 'content-type': 'application/x-amz-json-1.0' }).end(body),
      )
      .catch((error) => {
        if (request.complete) this.#fail(error); // otherwise its client has died
        response.destroy();
      });
  });
  readonly #failures: unknown[] = [];
  #isClosed = false;
  #ticks: NodeJS.Timeout | undefined;
  #lastWrite: Promise<unknown> = Promise.resolve();
  #lastRecord: Promise<unknown> = Promise.resolve();

  /** Each deployment of an assembly has its own tables. */
  static async open(runtime: Runtime, assembly: Assembly, engine: string): Promise<Deployment> {
    const deployment = new Deployment({ ...assembly, name: `tenure-${randomBytes(6).toString('hex')}` }, engine);
    await deployment.#create(runtime);
    return deployment;
  }

  private constructor(assembly: Assembly, engine: string) {
    this.#resources = resourcesOf(assembly);
    this.#tables = new Tables(new URL(engine), WALL_CLOCK);
    this.#tables.readers.push((record) => this.#stream(record));
    this.#server.keepAliveTimeout = 0;
  }

  get heartbeaters(): EmulatedFunction[] {
    return this.#functions.filter(({ resource }) => resource.path.includes('/Heartbeater'));
  }

  /** The function whose construct's path contains this text. */
  functionAt(path: string): EmulatedFunction {
    const found = this.#functions.find(({ resource }) => resource.path.includes(path));
    if (found === undefined) throw new Error(`The template has no function at ${path}.`);
    return found;
  }

  get environments(): Environment[] {
    return this.#functions.flatMap(({ environments }) => environments);
  }

  /** Invokes a function without waiting for it. */
  deliver(target: EmulatedFunction, event: unknown): void {
    void this.#invoke(target, event);
  }

  /** Ticks now and once a minute. Only a tick replaces a leader that died between a heartbeat and its expiry timer. */
  startTicks(): void {
    const tick = () => {
      for (const heartbeater of this.heartbeaters) this.deliver(heartbeater, TICK);
    };
    tick();
    this.#ticks = setInterval(tick, MINUTE);
  }

  /** @throws AggregateError if a request or a delivery has failed */
  async [Symbol.asyncDispose](): Promise<void> {
    this.#isClosed = true;
    clearInterval(this.#ticks);
    await Promise.all(this.environments.map((environment) => environment.end()));
    this.#server.close();
    this.#server.closeAllConnections();
    this.#tables.close();
    if (this.#failures.length > 0) throw new AggregateError(this.#failures, 'Requests or deliveries have failed.');
  }

  async #create(runtime: Runtime): Promise<void> {
    for (const table of this.#ofType<TableProperties>('DynamoDB::GlobalTable')) await this.#tables.create(table);
    await once(this.#server.listen(0, '127.0.0.1'), 'listening');
    const endpoint = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    for (const resource of this.#ofType<FunctionProperties>('Lambda::Function'))
      this.#functions.push(new EmulatedFunction(runtime, resource, endpoint));
  }

  async #serve(request: IncomingMessage): Promise<HttpResponse> {
    const operation = operationOf(request);
    const input = await json(request);
    if (operation === 'SendMessage') return this.#sendMessage(input as SendMessageRequest);
    if (operation === 'PutEvents') return this.#putEvents(input as { Entries: PutEventsRequestEntry[] });
    const serve = () => this.#tables.serve(operation, input as object);
    if (!isWrite(operation)) return serve();
    // No write may come between another and its stream record.
    const response = this.#lastWrite.then(serve, serve);
    this.#lastWrite = response;
    return response;
  }

  #sendMessage({ QueueUrl = '', MessageBody: body = '', DelaySeconds = 0 }: SendMessageRequest): HttpResponse {
    const [messageId, sentAt] = [randomUUID(), Date.now()];
    const queue = QueueUrl.split('/').at(-1);
    const mapping = this.#mappings.find(({ EventSourceArn }) => EventSourceArn.endsWith(`:${queue}`));
    if (mapping === undefined) throw new Error(`No function reads the queue ${queue}, which was sent ${body}`);
    const receive = () => {
      const attributes = { SentTimestamp: `${sentAt}`, ApproximateFirstReceiveTimestamp: `${Date.now()}` };
      this.deliver(this.#function(mapping.FunctionName), { Records: [{ messageId, body, attributes }] });
    };
    setTimeout(receive, 1_000 * DelaySeconds).unref();
    const MD5OfMessageBody = createHash('md5').update(body).digest('hex');
    return { status: 200, body: JSON.stringify({ MessageId: messageId, MD5OfMessageBody }) };
  }

  #putEvents({ Entries }: { Entries: PutEventsRequestEntry[] }): HttpResponse {
    const rules = this.#ofType<RuleProperties>('Events::Rule').map(({ properties }) => properties);
    for (const { EventBusName: bus, Source = '', DetailType = '', Detail = '{}' } of Entries) {
      const event = { source: Source, 'detail-type': DetailType, detail: JSON.parse(Detail) };
      this.events.push(event);
      for (const { EventBusName = 'default', EventPattern, Targets } of rules) {
        if (EventBusName !== bus || EventPattern === undefined || !matchesPattern(EventPattern, event)) continue;
        for (const { Arn } of Targets) this.deliver(this.#function(Arn), event);
      }
    }
    const accepted = Entries.map(() => ({ EventId: randomUUID() }));
    return { status: 200, body: JSON.stringify({ FailedEntryCount: 0, Entries: accepted }) };
  }

  #stream(record: StreamRecord): void {
    for (const { EventSourceArn, FilterCriteria, FunctionName } of this.#mappings) {
      const patterns = FilterCriteria?.Filters.map(({ Pattern }) => JSON.parse(Pattern)) ?? [{}];
      if (EventSourceArn !== record.eventSourceARN || !patterns.some((one) => matchesPattern(one, record))) continue;
      const reader = this.#function(FunctionName);
      this.#lastRecord = this.#lastRecord.then(() => this.#invoke(reader, { Records: [record] }));
    }
  }

  async #invoke(target: EmulatedFunction, event: unknown): Promise<void> {
    if (!this.#isClosed) await target.invoke(event).catch((error) => this.#fail(error));
  }

  #fail(error: unknown): void {
    if (!this.#isClosed) this.#failures.push(error);
  }

  get #mappings(): MappingProperties[] {
    return this.#ofType<MappingProperties>('Lambda::EventSourceMapping').map(({ properties }) => properties);
  }

  #function(nameOrArn: string): EmulatedFunction {
    const found = this.#functions.find(({ resource }) => [resource.name, resource.arn].includes(nameOrArn));
    if (found === undefined) throw new Error(`The template has no function ${nameOrArn}.`);
    return found;
  }

  #ofType<Properties>(type: string): Resource<Properties>[] {
    return this.#resources.filter((resource) => resource.type === type) as Resource<Properties>[];
  }
}
