/**
 * Kills a leader that is saving checkpoints, and measures how late its expiry is published. Each save and each of its
 * items is a stream record that the publisher's filter drops. If Lambda applies the batch size before the filter, the
 * expiry may wait behind them.
 */
import { DynamoDBDocumentClient, GetCommand } from '@aws-sdk/lib-dynamodb';
import { formatSeconds } from '../../../../../lib/base/durations.js';
import { Election } from '../../../../../lib/index.js';
import { PRICES } from '../../../../support/costs.js';
import { until } from '../../../../support/until.js';
import { orderLeader } from '../../elections/order.js';
import { ITEMS_PER_SAVE, MAX_SAVES, type Saved, savedKeysOf } from '../../elections/saves.js';
import type { Environment } from '../../environment.js';
import { TOLD_LIMIT_MS } from '../../scenarios/hand-over.js';
import { attempt } from '../checking.js';
import { kill, type Observed } from './failover.js';

export const BUSY_CHECKS = {
  saves: 'a leader keeps saving checkpoints',
  items: `each save has written its ${ITEMS_PER_SAVE} items once, despite the crash`,
  prompt: `after those saves, the expiry is heard within ${TOLD_LIMIT_MS / 1_000} s`,
};

const RECORDS_PER_SAVE = ITEMS_PER_SAVE + 1;
/** A transaction costs two units for each item. */
export const SAVES_COST = MAX_SAVES * RECORDS_PER_SAVE * 2 * PRICES.write;

const SAVING_MS = 60_000;
/** The emulator says nothing about Lambda's polling, so it only has to show that the check works. */
const EMULATED_SAVING_MS = 5_000;
const SAVING_MARGIN_MS = 30_000;
const EVENT_LIMIT_MS = 3 * 60_000;
/** The records that Lambda would read in a second with the publisher's batch size, at its base rate of four polls. */
const SUSPECTED_RECORDS_PER_S = 4 * 10;

export async function busyLeaderDies(world: Environment, observed: Observed): Promise<void> {
  const { cloud, report } = world;
  const { stack, watch, killed } = observed;
  await using election = new Election({ name: stack.election, tableName: stack.table, client: cloud.dynamodb });
  const readSaved = async () => ((await election.checkpointStatus()).value ?? { saves: 0, ms: 0 }) as Saved;
  const idleTerms = killed.map(({ term }) => term);

  const { term } = (await watch.leader()).record;
  await orderLeader(cloud.dynamodb, stack.table, stack.election, term, 'save');
  await attempt(report, BUSY_CHECKS.saves, async () => {
    const savingMs = cloud.isEmulated ? EMULATED_SAVING_MS : SAVING_MS;
    const polling = { limitMs: savingMs + SAVING_MARGIN_MS, everyMs: 1_000 };
    await until(`${savingMs / 1_000} s of saves`, async () => (await readSaved()).ms >= savingMs, polling);
    report.check(BUSY_CHECKS.saves, true);
  });
  await kill(world, observed);
  const saved = await readSaved();
  await checkItems(world, observed, saved);

  await attempt(report, BUSY_CHECKS.prompt, async () => {
    const delayMs = await delayOfExpiry(observed, term, EVENT_LIMIT_MS);
    const load = `${saved.saves} saves with items in ${formatSeconds(saved.ms, 0)}`;
    report.time(`from the expiry to its event, after ${load}`, delayMs);
    if (delayMs <= TOLD_LIMIT_MS && !couldDelay(saved, stack.leaseMs)) {
      report.unchecked(BUSY_CHECKS.prompt, `it was, but ${load} are too few to delay it`);
    } else report.check(BUSY_CHECKS.prompt, delayMs <= TOLD_LIMIT_MS, `It took ${formatSeconds(delayMs, 2)}.`);
  });
  for (const idleTerm of idleTerms) {
    // An event that is still missing fails the check of the chain.
    const delayMs = await delayOfExpiry(observed, idleTerm, 0).catch(() => undefined);
    if (delayMs !== undefined) report.time('from the expiry to its event, without saves', delayMs);
  }
}

async function checkItems({ cloud, report }: Environment, { stack }: Observed, { saves }: Saved): Promise<void> {
  const documents = DynamoDBDocumentClient.from(cloud.dynamodb);
  const counts: number[] = [];
  for (const Key of savedKeysOf(stack.election)) {
    const { Item } = await documents.send(new GetCommand({ TableName: stack.table, Key, ConsistentRead: true }));
    counts.push(Item?.saves ?? 0);
  }
  const isExact = saves > 0 && counts.every((count) => count === saves);
  report.check(BUSY_CHECKS.items, isExact, `The checkpoint counts ${saves} saves, and the items ${counts.join(', ')}.`);
}

/** From the first read that showed the term's end until its event was received, both by this machine's clock. */
async function delayOfExpiry({ watch, hearing }: Observed, term: number, limitMs: number): Promise<number> {
  const ended = await watch.until(
    `the end of term ${term}`,
    (record) => record.term > term || (record.term === term && record.holder === undefined),
  );
  const heard = await hearing.until(
    `Leader Expired of term ${term}`,
    ({ type, detail }) => type === 'Leader Expired' && detail.term === term,
    limitMs,
  );
  // The event can overtake a slow read.
  return Math.max(0, heard.at - ended.at);
}

/** Whether the suspected rate would break the limit. Lambda also reads during the saves, and until the expiry. */
function couldDelay({ saves, ms }: Saved, leaseMs: number): boolean {
  const readingMs = (1_000 * saves * RECORDS_PER_SAVE) / SUSPECTED_RECORDS_PER_S;
  return readingMs - ms - 2 * leaseMs > TOLD_LIMIT_MS;
}
