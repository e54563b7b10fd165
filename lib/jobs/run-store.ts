/**
 * The run record in DynamoDB. It is one item in the election's partition, so a candidate's permissions cover it, and
 * readers of the lease never see it. A record of release 0.4 has only the required attributes.
 */
import { GetItemCommand } from '@aws-sdk/client-dynamodb';
import type { CallOptions } from '../base/call-options.js';
import { show } from '../base/errors.js';
import { tryParseJson } from '../base/json-text.js';
import { isInRange } from '../base/option-checks.js';
import { sendUpdate } from '../dynamo/conditional-update.js';
import { absent, is } from '../dynamo/expression.js';
import { classifyError } from '../dynamo/failure.js';
import { type Item, keyOf } from '../dynamo/item.js';
import { type Attributes, integer, malformed, optional, parse, required, text, time } from '../dynamo/schema.js';
import { type Sender, sendCommand } from '../dynamo/send.js';
import { partitionKey } from '../lease/key.js';
import type { Reply } from '../lease/store.js';
import type { JobRun } from '../names/job-run.js';
import { storedCalendar } from './calendar.js';
import {
  changesOf,
  type FiringRange,
  type JobContainer,
  type PassedOver,
  type RecordedSchedule,
  type RivalSchedule,
  type RunRecord,
  type RunStore,
  rerunKey,
  rerunsNamed,
  type UnfinishedFirings,
  type UnfinishedList,
} from './run-record.js';

const FORMAT = 1;
/** Only while a container may be running. Earlier releases would take it for a crashed try, and must refuse the record. */
const CONTAINER_FORMAT = 2;
/** The latest time that a `Date` can hold. */
const MAX_DATE_MS = 8.64e15;

const RUN: Attributes = {
  format: required(integer(1, FORMAT)),
  periodAt: required(time),
  tries: required(integer(0)),
  state: required(text(1, 32)),
  term: required(integer(1)),
  mark: required(text(1, 128)),
  servedAt: optional(time),
  pausedAt: optional(time),
  pausedBy: optional(text(1, 32)),
  resumedAt: optional(time),
  catchUpSince: optional(time),
  requestedAt: optional(time),
  heldUntil: optional(time),
};

const CONTAINER_RUN: Attributes = { ...RUN, format: required(integer(1, CONTAINER_FORMAT)) };

/** The optional members of a run, which are shown to operators. */
const RUN_TYPES = {
  host: 'string',
  error: 'string',
  try: 'number',
  term: 'number',
  startedAt: 'number',
  durationMs: 'number',
  count: 'number',
  requestedAt: 'number',
};

const titleOf = (election: string): string => `last run of election ${show(election)}`;
const isRun = (run: unknown): run is JobRun =>
  Number.isFinite((run as JobRun)?.periodAt) &&
  typeof (run as JobRun).outcome === 'string' &&
  Object.entries(RUN_TYPES).every(([name, type]) =>
    [type, 'undefined'].includes(typeof (run as JobRun)[name as keyof JobRun]),
  );
const isSchedule = (schedule: unknown): schedule is RecordedSchedule =>
  Number.isFinite((schedule as RecordedSchedule)?.since);
const isRange = (range: unknown): range is FiringRange =>
  Number.isFinite((range as FiringRange)?.from) && Number.isFinite((range as FiringRange).until);

const WHYS: readonly UnfinishedFirings['why'][] = ['failed', 'missed', 'paused', 'unknown'];
const isTime = (value: unknown): boolean => isInRange(value, 0, MAX_DATE_MS);
const isRival = (rival: Partial<RivalSchedule> | null): rival is RivalSchedule =>
  isSchedule(rival?.schedule) && isTime(rival.at) && isTime(rival.accountedUntil);
const isOrdered = (range: unknown): range is FiringRange =>
  isRange(range) && isTime(range.from) && isTime(range.until) && range.from <= range.until;

const isPassedOver = (hint: unknown): hint is PassedOver =>
  (['since', 'term', 'times'] as const).every((name) => isInRange((hint as PassedOver)?.[name], 0));

const isParked = (parked: unknown): parked is NonNullable<RunRecord['parked']> =>
  parked instanceof Object &&
  Object.entries(parked).every(
    ([name, time]) => (name === 'requestedAt' || rerunsNamed([name]).length > 0) && isTime(time),
  );

function isList(list: unknown): list is UnfinishedList {
  const { until, term, schedule, ranges, sparse, dismissedAt, started } = (list ?? {}) as UnfinishedList;
  // Without its schedule, a success could not be taken out of the range.
  const isEnumerable = (range: UnfinishedFirings): boolean =>
    range.from === range.until || range.why === 'unknown' || storedCalendar(range.schedule ?? schedule) !== undefined;
  return (
    isInRange(until, -1, MAX_DATE_MS) &&
    isInRange(term, 0) &&
    (schedule === undefined || isSchedule(schedule)) &&
    (sparse === undefined || sparse === true) &&
    (dismissedAt === undefined || isTime(dismissedAt)) &&
    (started === undefined || isOrdered(started)) &&
    Array.isArray(ranges) &&
    ranges.every((range: UnfinishedFirings) => isOrdered(range) && WHYS.includes(range.why) && isEnumerable(range))
  );
}

const DAMAGED_LIST: UnfinishedList = { isDamaged: true, until: -1, term: 0, ranges: [] };

const JSON_MEMBERS = [
  'history',
  'missed',
  'schedule',
  'ranAhead',
  'unfinished',
  'rivals',
  'overruled',
  'parked',
  'passedOver',
];
const PAUSE_MEMBERS = ['pausedAt', 'pausedBy'] as const;

/**
 * Some members are JSON. A damaged one is ignored and later replaced, because it must not stop the job. A damaged
 * list of unfinished firings is marked instead, because ignoring it would drop firings in silence.
 * @throws TenureError `MalformedRecord` or `NewerFormat`
 */
export function parseRun(election: string, item: Item): RunRecord {
  const reruns = rerunsNamed(Object.keys(item)).map((periodAt) => [rerunKey(periodAt), optional(time)]);
  const { format, ...record } = parse(
    titleOf(election),
    { ...(item.container ? CONTAINER_RUN : RUN), ...Object.fromEntries(reruns) },
    item,
  );
  const [history, missed, schedule, ranAhead, unfinished, rivals, overruled, parked, passedOver] = JSON_MEMBERS.map(
    (name) => {
      const json = item[name]?.S;
      return json === undefined ? undefined : tryParseJson(json);
    },
  );
  return {
    ...(record as unknown as RunRecord),
    ...(Array.isArray(history) && { history: history.filter(isRun) }),
    ...(isRun(missed) && { missed }),
    ...(isSchedule(schedule) && { schedule }),
    ...(Array.isArray(rivals) && { rivals: rivals.filter(isRival) }),
    ...(isOrdered(overruled) && { overruled }),
    ...(isParked(parked) && { parked }),
    ...(isPassedOver(passedOver) && { passedOver }),
    ...(item.container && { container: parseContainer(election, item) }),
    ...(Array.isArray(ranAhead) && { ranAhead: ranAhead.filter(isRange) }),
    ...(item.unfinished && { unfinished: isList(unfinished) ? unfinished : DAMAGED_LIST }),
  };
}

function isContainer(value: unknown): value is JobContainer {
  const { run, cluster, name, token, timeoutMs, sentAt = 0, launchedAt = 0, task = '' } = (value ?? {}) as JobContainer;
  return (
    [run?.periodAt, run?.startedAt, run?.term, run?.try, timeoutMs, sentAt, launchedAt].every(Number.isFinite) &&
    [cluster, name, token, task].every((text) => typeof text === 'string')
  );
}

/** A damaged one is not ignored, because its task may be running. */
function parseContainer(election: string, item: Item): JobContainer {
  const container = tryParseJson(item.container?.S ?? '');
  if (isContainer(container)) return container;
  throw malformed(titleOf(election), RUN, item, 'container', 'the JSON of an ECS task (S)');
}

export class DynamoRunStore implements RunStore {
  readonly #key: Item;
  /** The name, also if the table was given by its ARN. */
  readonly #table: string;

  constructor(
    private readonly client: Sender,
    private readonly tableName: string,
    private readonly election: string,
  ) {
    this.#key = keyOf({ pk: partitionKey(election) }, 'run');
    this.#table = tableName.slice(tableName.lastIndexOf('/') + 1);
  }

  async read(options?: CallOptions): Promise<RunRecord | undefined> {
    const command = new GetItemCommand({ TableName: this.tableName, Key: this.#key, ConsistentRead: true });
    const { Item } = await this.#classified(sendCommand(this.client, command, options));
    return Item && this.#parsed(Item);
  }

  async replace(seen: RunRecord | undefined, next: RunRecord, options?: CallOptions): Promise<Reply<RunRecord>> {
    const members = changesOf(seen, next);
    const listedIn = 'unfinished' in members && { listedIn: next.unfinished && this.#table };
    const changes = Object.entries({ ...members, ...listedIn });
    const values = changes.map(([name, value]) => [name, typeof value === 'object' ? JSON.stringify(value) : value]);
    // A pause may keep the mark, and a host's change of a suspension must not erase it.
    const compared = PAUSE_MEMBERS.some((name) => name in members) ? PAUSE_MEMBERS : [];
    const isAsSeen = compared.map((name) => (seen?.[name] === undefined ? absent(name) : is(name, seen[name])));
    const update = {
      when: seen ? [is('mark', seen.mark), ...isAsSeen] : [absent('pk')],
      set: { format: next.container ? CONTAINER_FORMAT : FORMAT, ...Object.fromEntries(values) },
      remove: changes.filter(([, value]) => value === undefined).map(([name]) => name),
    };
    const { applied, item } = await this.#classified(
      sendUpdate(this.client, this.tableName, this.#key, update, options),
    );
    return { applied, record: item && this.#parsed(item) };
  }

  /** DynamoDB restores a backup to a new table, so the table's name tells a restore from an outage. */
  #parsed(item: Item): RunRecord {
    const record = parseRun(this.election, item);
    const isOwn = record.unfinished === undefined || item.listedIn?.S === this.#table;
    return isOwn ? record : { ...record, unfinished: { ...record.unfinished, isCopy: true } };
  }

  #classified<T>(request: Promise<T>): Promise<T> {
    return request.catch((cause) => {
      throw classifyError(`The request to table ${show(this.tableName)} for the ${titleOf(this.election)}`, cause);
    });
  }
}
