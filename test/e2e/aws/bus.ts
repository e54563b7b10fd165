/** Receives all events of a stack's bus as a consumer would, through its own rule and queue. */
import {
  DeleteRuleCommand,
  PutEventsCommand,
  PutRuleCommand,
  PutTargetsCommand,
  RemoveTargetsCommand,
} from '@aws-sdk/client-eventbridge';
import {
  CreateQueueCommand,
  DeleteMessageCommand,
  DeleteQueueCommand,
  GetQueueAttributesCommand,
  ReceiveMessageCommand,
  SetQueueAttributesCommand,
} from '@aws-sdk/client-sqs';
import { EVENT_SOURCE } from '../../../lib/names/leadership-events.js';
import { sleep, until } from '../../support/until.js';
import type { Cloud } from './cloud.js';

/** One received event. */
export interface Heard {
  /** When it was received, by the monotonic clock. */
  readonly at: number;
  readonly type: string;
  readonly source: string;
  readonly detail: { readonly election: string; readonly term: number; readonly beat: number } & Record<
    string,
    unknown
  >;
}

/** The source of probe events, which show when a new rule has become active. */
export const PROBE = 'tenure-e2e';

export class Hearing {
  readonly heard: Heard[] = [];
  readonly #stop = new AbortController();
  #isProbed = false;
  #done: Promise<void> = Promise.resolve();

  private constructor(
    private readonly cloud: Cloud,
    private readonly queueUrl: string,
    private readonly remove?: () => Promise<void>,
  ) {}

  /** Creates a rule and a queue of this name, which `stop()` removes. */
  static async of(cloud: Cloud, bus: string, name: string): Promise<Hearing> {
    const { QueueUrl = '' } = await cloud.sqs.send(new CreateQueueCommand({ QueueName: name }));
    const { Attributes } = await cloud.sqs.send(
      new GetQueueAttributesCommand({ QueueUrl, AttributeNames: ['QueueArn'] }),
    );
    const arn = Attributes?.QueueArn ?? '';
    const allow = {
      Effect: 'Allow',
      Principal: { Service: 'events.amazonaws.com' },
      Action: 'sqs:SendMessage',
      Resource: arn,
    };
    const Policy = JSON.stringify({ Version: '2012-10-17', Statement: [allow] });
    await cloud.sqs.send(new SetQueueAttributesCommand({ QueueUrl, Attributes: { Policy } }));
    const rule = { Name: name, EventBusName: bus };
    const EventPattern = JSON.stringify({ source: [EVENT_SOURCE, PROBE] });
    await cloud.events.send(new PutRuleCommand({ ...rule, EventPattern }));
    await cloud.events.send(
      new PutTargetsCommand({ Rule: name, EventBusName: bus, Targets: [{ Id: 'queue', Arn: arn }] }),
    );
    return Hearing.on(cloud, bus, QueueUrl, async () => {
      await cloud.events.send(new RemoveTargetsCommand({ Rule: name, EventBusName: bus, Ids: ['queue'] }));
      await cloud.events.send(new DeleteRuleCommand(rule));
      await cloud.sqs.send(new DeleteQueueCommand({ QueueUrl }));
    });
  }

  /** Reads a queue to which a rule sends the bus's events, including those of `PROBE`. */
  static async on(cloud: Cloud, bus: string, queueUrl: string, remove?: () => Promise<void>): Promise<Hearing> {
    const hearing = new Hearing(cloud, queueUrl, remove);
    hearing.#done = hearing.#run();
    const probe = { EventBusName: bus, Source: PROBE, DetailType: 'Probe', Detail: '{}' };
    const isProbed = async () => {
      await cloud.events.send(new PutEventsCommand({ Entries: [probe] }));
      return hearing.#isProbed;
    };
    await until('an event to be heard', isProbed, { limitMs: 120_000, everyMs: 250 });
    return hearing;
  }

  /** The first matching event, past or future. */
  until(what: string, fits: (event: Heard) => boolean, limitMs = 120_000): Promise<Heard> {
    return until(`the event ${what}`, () => this.heard.find(fits), { limitMs });
  }

  async stop(): Promise<void> {
    this.#stop.abort();
    await this.#done;
    await this.remove?.();
  }

  async #run(): Promise<void> {
    const QueueUrl = this.queueUrl;
    const ask = new ReceiveMessageCommand({ QueueUrl, MaxNumberOfMessages: 10, WaitTimeSeconds: 1 });
    while (!this.#stop.signal.aborted) {
      const { Messages = [] } = await this.cloud.sqs.send(ask).catch(() => sleep(1_000).then(() => ({ Messages: [] })));
      for (const { Body = '{}', ReceiptHandle } of Messages) {
        const { source, detail, 'detail-type': type } = JSON.parse(Body);
        if (source === PROBE) this.#isProbed = true;
        else this.heard.push({ at: performance.now(), type, source, detail });
        // A message that stays comes again, as a duplicate.
        await this.cloud.sqs.send(new DeleteMessageCommand({ QueueUrl, ReceiptHandle })).catch(() => {});
      }
    }
  }
}
