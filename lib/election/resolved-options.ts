/** The options of an election, checked in one place and completed with defaults. */

import { show } from '../base/errors.js';
import {
  bad,
  checkFlag,
  checkKeys,
  checkName,
  warnOfUnknownKeys,
  wholeMs,
  wholeNumber,
} from '../base/option-checks.js';
import { warnOnce } from '../base/warnings.js';
import type { AnyDynamoDBClient } from '../dynamo/client.js';
import { resolveTimings, type Timings } from '../lease/timing.js';
import { copyValue } from '../lease/value.js';
import { ORDERS, type Order } from '../names/succession.js';
import { checkId, ownId } from './candidate-id.js';
import type { ElectionOptions, HealthCheck, WakeOptions, YieldTo } from './options.js';

/** A health check, complete. */
interface ResolvedHealthCheck {
  readonly check: HealthCheck['check'];
  readonly periodMs: number;
  readonly timeoutMs: number;
}

/** The options, complete and checked. */
export interface ResolvedOptions {
  readonly name: string;
  readonly tableName: string;
  readonly client: AnyDynamoDBClient | undefined;
  readonly sharedConnections: boolean;
  readonly id: string;
  readonly timings: Timings;
  readonly value: unknown;
  readonly priority: number;
  readonly staggerMs: number;
  readonly succession: Order | undefined;
  readonly rosterMs: number;
  readonly yieldTo: YieldTo;
  readonly healthCheck: ResolvedHealthCheck | undefined;
  readonly multiRegion: boolean;
  readonly noticeQueueUrl: string | undefined;
  readonly wake: WakeOptions | undefined;
  readonly guardian: boolean;
  readonly build: string | undefined;
}

const KNOWN: Record<keyof ElectionOptions, true> = {
  name: true,
  tableName: true,
  client: true,
  sharedConnections: true,
  id: true,
  leaseMs: true,
  renewMs: true,
  stepDownMs: true,
  requestTimeoutMs: true,
  drift: true,
  value: true,
  priority: true,
  staggerMs: true,
  succession: true,
  rosterMs: true,
  yieldTo: true,
  healthCheck: true,
  multiRegion: true,
  noticeQueueUrl: true,
  wake: true,
  guardian: true,
  build: true,
};

/**
 * Checks the options and fills in the defaults. Nothing is sent.
 * @throws TenureError `BadOption` or `RecordTooLarge`, naming what was expected, what came, and what to do
 */
export function resolveOptions(options: ElectionOptions): ResolvedOptions {
  if (typeof options !== 'object' || options === null) {
    throw bad('The options of an Election', 'an object with at least `name` and `tableName`', options);
  }
  checkKeys('An Election', options, Object.keys(KNOWN));
  if (typeof options.tableName !== 'string' || options.tableName === '') {
    throw bad('`tableName`', 'the name or ARN of a DynamoDB table', options.tableName);
  }
  const { client } = options;
  if (client !== undefined && typeof (client as { send?: unknown } | null)?.send !== 'function') {
    throw bad('`client`', 'a DynamoDBClient or DynamoDBDocumentClient', client);
  }
  if (options.sharedConnections === true && client === undefined) {
    throw bad('`client`', 'given beside `sharedConnections`, which is about its connections', client);
  }
  const { yieldTo = 'operator', priority = 0, staggerMs = 250 } = options;
  if (yieldTo !== 'operator' && yieldTo !== 'priority') throw bad('`yieldTo`', "'operator' or 'priority'", yieldTo);
  const { noticeQueueUrl, build, succession } = options;
  if (succession !== undefined && !ORDERS.includes(succession)) {
    throw bad('`succession`', ORDERS.map((order) => show(order)).join(', '), succession);
  }
  if (noticeQueueUrl !== undefined && !isUrl(noticeQueueUrl)) {
    throw bad('`noticeQueueUrl`', 'the URL of an SQS queue', noticeQueueUrl);
  }
  if (noticeQueueUrl?.endsWith('.fifo')) {
    throw bad(
      '`noticeQueueUrl`',
      'the URL of a standard queue (a FIFO queue cannot delay single messages)',
      noticeQueueUrl,
    );
  }
  if (build !== undefined && !(typeof build === 'string' && /^[A-Za-z0-9]{1,16}$/.test(build))) {
    throw bad('`build`', '1 to 16 letters or digits', build);
  }
  const timings = resolveTimings(options);
  if (options.rosterMs !== undefined && succession === undefined && options.wake === undefined) {
    const setting = `\`rosterMs\` (TENURE_ROSTER_MS) of ${show(options.rosterMs)}`;
    warnOnce(`${setting} has no effect without \`succession\` or \`wake\`.`, 'NoEffect');
  }
  const { rosterMs = Math.min(900_000, 3 * timings.leaseMs) } = options;
  return {
    name: checkName(options.name),
    tableName: options.tableName,
    client,
    sharedConnections: checkFlag('sharedConnections', options.sharedConnections),
    id: options.id === undefined ? ownId() : checkId('id', options.id),
    timings,
    value: copyValue(options.value),
    priority: wholeNumber('priority', priority, 0, 1_000_000),
    staggerMs: wholeMs('staggerMs', staggerMs, 0, 60_000),
    succession,
    rosterMs: wholeMs('rosterMs', rosterMs, 100, 900_000),
    yieldTo,
    healthCheck: resolveHealthCheck(options.healthCheck, timings),
    multiRegion: checkFlag('multiRegion', options.multiRegion),
    noticeQueueUrl,
    wake: resolveWake('wake', options.wake),
    guardian: checkFlag('guardian', options.guardian),
    build,
  };
}

/** @param option which option says where to listen for datagrams */
export function resolveWake(option: string, given: WakeOptions | undefined): WakeOptions | undefined {
  if (given === undefined) return undefined;
  checkKeys(`\`${option}\``, given, ['port', 'host', 'advertise']);
  for (const name of ['host', 'advertise'] as const) {
    const address = given[name];
    if (address !== undefined && (typeof address !== 'string' || address === ''))
      throw bad(`\`${option}.${name}\``, 'an address', address);
  }
  if (given.port !== undefined) wholeNumber(`${option}.port`, given.port, 0, 65_535);
  return { ...given };
}

const isUrl = (text: unknown): boolean => typeof text === 'string' && /^https?:/.test(text) && URL.canParse(text);

function resolveHealthCheck(
  given: ElectionOptions['healthCheck'],
  { renewMs }: Timings,
): ResolvedHealthCheck | undefined {
  if (given === undefined) return undefined;
  if (given === null) throw bad('`healthCheck`', 'a function, or { check, periodMs, timeoutMs }', given);
  const parts: HealthCheck = typeof given === 'function' ? { check: given } : given;
  warnOfUnknownKeys('`healthCheck`', parts, ['check', 'periodMs', 'timeoutMs']);
  const { check, periodMs = renewMs, timeoutMs = renewMs } = parts;
  if (typeof check !== 'function') throw bad('`healthCheck`', 'a function, or { check, periodMs, timeoutMs }', given);
  return {
    check,
    periodMs: wholeMs('healthCheck.periodMs', periodMs, 10, 900_000),
    timeoutMs: wholeMs('healthCheck.timeoutMs', timeoutMs, 10, 900_000),
  };
}
