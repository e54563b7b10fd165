/** The APIs that programs call: DynamoDB, SQS, ECS and EventBridge, behind IAM and the faults that a scenario adds. */
import { createHash } from 'node:crypto';
import { accessesOf } from '../../dynamo-rules/accesses.js';
import { ACCOUNT, type Attempt, type PolicyStatement, tableArn } from '../../dynamo-rules/policy.js';
import type { Account } from '../account.js';
import type { HttpRequest, HttpResponse } from '../process/messages.js';
import { ecsAttempts } from './ecs-attempts.js';
import type { EcsInput } from './ecs-tasks.js';
import { isWrite } from './tables.js';
import { publish } from './targets.js';

export interface Call {
  readonly role: string;
  /** Such as `UpdateItem`. */
  readonly operation: string;
  readonly body: string;
}

/** `reset` breaks the connection before the request is carried out, and `reset afterwards` loses only its response. */
export type RequestFault = 'reset' | 'reset afterwards' | 'throttle' | { readonly delayMs: number };

interface QueueInput {
  readonly QueueUrl: string;
  readonly MessageBody: string;
  readonly DelaySeconds?: number;
}

interface BusInput {
  readonly Entries: readonly { EventBusName: string; Source: string; DetailType: string; Detail: string }[];
}

/** Each way. */
const LATENCY_MS = 3;

const ok = (output: object): HttpResponse => ({ status: 200, body: JSON.stringify(output) });
const refusal = (type: string, message: string): HttpResponse => ({
  status: 400,
  body: JSON.stringify({ __type: type, message }),
});

export class Api {
  /** Chooses the fault of each request. */
  fault: (call: Call) => RequestFault | undefined = () => undefined;
  /** The attempts that IAM denied. */
  readonly denied: string[] = [];

  constructor(private readonly account: Account) {}

  async call(role: string, { headers, body }: HttpRequest): Promise<HttpResponse | 'reset'> {
    const { timeline } = this.account;
    const [service = '', operation = ''] = headers['x-amz-target']?.split('.') ?? [];
    const call = { role, operation, body };
    const fault = this.fault(call);
    await timeline.sleep(typeof fault === 'object' ? fault.delayMs : LATENCY_MS);
    if (fault === 'reset') return 'reset';
    const response = await new Promise<HttpResponse>((resolve) =>
      timeline.after(0, async () => resolve(await this.#serve(service, call, fault === 'throttle'))),
    );
    await timeline.sleep(LATENCY_MS);
    return fault === 'reset afterwards' ? 'reset' : response;
  }

  #serve(service: string, { role, operation, body }: Call, isThrottled: boolean): HttpResponse | Promise<HttpResponse> {
    if (service.startsWith('DynamoDB_')) return this.#dynamoDb(role, operation, JSON.parse(body), isThrottled);
    if (service.startsWith('AmazonEC2Container')) return this.#ecs(role, operation, JSON.parse(body), isThrottled);
    if (operation === 'SendMessage') return this.#sendMessage(role, JSON.parse(body));
    if (operation === 'PutEvents') return this.#putEvents(role, JSON.parse(body));
    throw new Error(`The model does not know the operation ${service}.${operation}.`);
  }

  async #dynamoDb(role: string, operation: string, input: object, isThrottled: boolean): Promise<HttpResponse> {
    const { tables, metrics } = this.account;
    const accesses = accessesOf(operation, input);
    for (const access of accesses) {
      const { action, tableName, indexName, attributes } = access;
      const resource = tableArn(indexName ? `${tableName}/index/${indexName}` : tableName);
      const attempt = { action, resource, leadingKeys: tables.leadingKeysOf(access), attributes };
      const denial = this.#denial(role, attempt, tables.policyOf(tableName));
      if (denial) return denial;
    }
    if (!isThrottled) return tables.serve(operation, input, accesses);
    const metric = isWrite(operation) ? 'WriteThrottleEvents' : 'ReadThrottleEvents';
    for (const { tableName } of accesses) metrics.put('AWS/DynamoDB', metric, { TableName: tableName }, 1);
    return refusal('ProvisionedThroughputExceededException', 'The throughput of the table is exceeded.');
  }

  #ecs(role: string, operation: string, input: EcsInput, isThrottled: boolean): HttpResponse {
    const { account } = this;
    for (const attempt of ecsAttempts(account, operation, input)) {
      const denial = this.#denial(role, attempt);
      if (denial) return denial;
    }
    if (isThrottled) return refusal('ThrottlingException', 'Rate exceeded');
    const { status, body } = account.ecs.serve(operation, input);
    return { status, body: JSON.stringify(body) };
  }

  #sendMessage(role: string, { QueueUrl, MessageBody, DelaySeconds }: QueueInput): HttpResponse {
    const queue = this.account.queue(QueueUrl);
    const denial = this.#denial(role, { action: 'sqs:SendMessage', resource: queue.resource.arn, leadingKeys: [] });
    if (denial) return denial;
    queue.send(MessageBody, DelaySeconds);
    return ok({ MD5OfMessageBody: createHash('md5').update(MessageBody).digest('hex') });
  }

  #putEvents(role: string, { Entries }: BusInput): HttpResponse {
    const { account } = this;
    for (const { EventBusName, Source, DetailType, Detail } of Entries) {
      const bus = account.resources('Events::EventBus').find(({ name }) => name === EventBusName)!;
      const denial = this.#denial(role, { action: 'events:PutEvents', resource: bus.arn, leadingKeys: [] });
      if (denial) return denial;
      const envelope = { id: account.newId(), time: new Date(account.now).toISOString(), region: ACCOUNT.region };
      publish(account, bus.name, {
        ...envelope,
        source: Source,
        'detail-type': DetailType,
        detail: JSON.parse(Detail),
      });
    }
    return ok({ FailedEntryCount: 0, Entries: Entries.map(() => ({ EventId: account.newId() })) });
  }

  #denial(role: string, attempt: Attempt, ofResource?: readonly PolicyStatement[]): HttpResponse | undefined {
    if (this.account.iam.allows(role, attempt, ofResource)) return undefined;
    const message = `User: ${role} is not authorized to perform: ${attempt.action} on resource: ${attempt.resource}`;
    this.denied.push(`${message} ${attempt.leadingKeys}`);
    return refusal('AccessDeniedException', message);
  }
}
