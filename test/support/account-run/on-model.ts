/** Runs checks of `npm run e2e -- --aws` against the model of an account, on that account's time. */
import { join } from 'node:path';
import type { DynamoDBClient, DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { vi } from 'vitest';
import { engineClient } from '../../../lib/local/engine/client.js';
import { ENVIRONMENT } from '../../../lib/names/environment.js';
import type { Observed } from '../../e2e/aws/account/election/failover.js';
import { type Heard, Hearing } from '../../e2e/aws/bus.js';
import type { Stack } from '../../e2e/aws/stack.js';
import { Watch } from '../../e2e/aws/watch.js';
import type { Account } from '../account/account.js';
import { synthesiseFolder } from '../account/example-app.js';
import type { LambdaFunction } from '../account/services/lambda.js';
import type { Assembly } from '../account/template.js';

const STEP_MS = 50;

/** @param folder below `test/e2e/aws` */
export const synthesisePart = (folder: string): Promise<Assembly> =>
  synthesiseFolder(join('test/e2e/aws', folder), 'Part', { stackName: 'Part', election: 'e2e' });

/** Advances this process's timers together with the account's, until the checks have ended. */
export async function onTimeOf<T>(account: Account, checks: () => Promise<T>): Promise<T> {
  vi.useFakeTimers({ now: account.now, toFake: ['setTimeout', 'clearTimeout', 'Date', 'performance'] });
  try {
    let hasEnded = false;
    const end = () => {
      hasEnded = true;
    };
    const result = checks();
    result.then(end, end);
    while (!hasEnded) {
      await account.pass(STEP_MS);
      vi.advanceTimersByTime(STEP_MS);
    }
    return await result;
  } finally {
    vi.useRealTimers();
  }
}

/** An administrator's client. It opens no socket, so nothing resolves its host. */
export function clientOf({ timeline, tables }: Account): DynamoDBClient {
  const handle = ({ headers, body }: { headers: Record<string, string>; body: string | Uint8Array }) =>
    new Promise((resolve) =>
      timeline.after(0, async () => {
        const input = JSON.parse(typeof body === 'string' ? body : new TextDecoder().decode(body));
        const reply = await tables.serve(headers['x-amz-target']!.split('.')[1]!, input);
        resolve({ response: { statusCode: reply.status, headers: {}, body: Buffer.from(reply.body) } });
      }),
    );
  return engineClient('http://model.invalid', { requestHandler: { handle } } as DynamoDBClientConfig);
}

/** @param id a part of its construct path */
export const functionOf = ({ functions }: Account, id: string): LambdaFunction =>
  functions.find(({ resource }) => resource.path.includes(id))!;

export const variableOf = ({ resource }: LambdaFunction, name: keyof typeof ENVIRONMENT): string =>
  resource.properties.Environment?.Variables[ENVIRONMENT[name]] ?? '';

/** What the part `election` sees of its stack. The events of terms before `heardFrom` are lost. */
export function observe(account: Account, client: DynamoDBClient, heardFrom: number): Observed {
  const stack = stackOf(account);
  const watch = new Watch(client, stack.table, stack.election);
  watch.relax();
  const readLog = async (logGroup: string) =>
    account.logs.events.flatMap(({ group, text, at }) => (group === logGroup ? { message: text, timestamp: at } : []));
  const hearing = hearingOf(account, heardFrom);
  return { context: {}, at: performance.now(), stack, watch, hearing, heardFrom, readLog, killed: [] };
}

function stackOf(account: Account): Stack {
  const candidates = account.functions.filter((one) => variableOf(one, 'candidate'));
  const setting = (name: keyof typeof ENVIRONMENT) => variableOf(candidates[0]!, name);
  const deployed = ({ resource, logGroup }: LambdaFunction) => ({ name: resource.name, logGroup });
  return {
    election: setting('election'),
    table: setting('table'),
    leaseMs: Number(setting('leaseMs')),
    renewMs: Number(setting('renewMs')),
    publisher: deployed(functionOf(account, 'Publisher')),
    candidates: new Map(candidates.map((one) => [variableOf(one, 'candidate'), deployed(one)])),
  } as unknown as Stack;
}

function hearingOf({ queues }: Account, heardFrom: number): Hearing {
  const heard: Heard[] = [];
  const queue = queues.find(({ resource }) => resource.path.includes('Heard'))!;
  queue.onVisible = () => {
    for (const { body } of queue.messages) {
      const { source, detail, 'detail-type': type } = JSON.parse(body);
      if (detail.term >= heardFrom) heard.push({ at: performance.now(), type, source, detail });
    }
    queue.messages.clear();
  };
  return { heard, until: Hearing.prototype.until } as Hearing;
}
