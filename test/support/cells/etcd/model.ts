/**
 * A naive model of etcd that shares no code with the state machine. It is immutable, and keeps a whole copy of the keys
 * for every revision. Operations must be valid.
 */
import type {
  Command,
  Compare,
  KeyRange,
  KeyValue,
  Operation,
  Range,
  Refusal,
  Refused,
  Response,
} from '../../../../lib/cells/etcd/machine/types.js';

type Keys = ReadonlyMap<string, KeyValue>;

export interface Change {
  readonly kv: KeyValue;
  readonly previous: KeyValue | undefined;
}

export interface Revision {
  readonly revision: number;
  readonly keys: Keys;
  readonly changes: readonly Change[];
  readonly before: Revision | undefined;
}

export interface Model {
  readonly head: Revision;
  readonly compacted: number;
  readonly quota: number;
  /** TTLs by id. */
  readonly leases: ReadonlyMap<string, number>;
}

export const EMPTY_MODEL: Model = {
  head: { revision: 1, keys: new Map(), changes: [], before: undefined },
  compacted: -1,
  quota: 64_000_000,
  leases: new Map(),
};

export type ModelCommand = Extract<Command, { do: Operation['do'] | 'grant' | 'revoke' | 'compact' | 'quota' }>;

export interface Step {
  readonly model: Model;
  /** Commands other than operations have none unless they are refused. */
  readonly response?: Response | Refused;
}

const ABSENT = { value: '', createRevision: 0, modRevision: 0, version: 0, lease: '0' };

const byBytes = (a: string, b: string, encoding: 'latin1' | 'base64' = 'latin1'): number =>
  Buffer.from(a, encoding).compare(Buffer.from(b, encoding));

export const isInRange = ({ key, end }: KeyRange, candidate: string): boolean =>
  end ? byBytes(key, candidate) <= 0 && (end === '\0' || byBytes(candidate, end) < 0) : candidate === key;

const within = (keys: Keys, range: KeyRange): KeyValue[] =>
  [...keys.values()].filter(({ key }) => isInRange(range, key)).sort((a, b) => byBytes(a.key, b.key));

const weight = (kv: Pick<KeyValue, 'key' | 'value'> | undefined) => (kv ? 200 + kv.key.length + kv.value.length : 0);

export const liveWeight = ({ head, leases }: Model): number =>
  [...head.keys.values()].reduce((sum, kv) => sum + weight(kv), 200 * leases.size);

const isFull = (model: Model, more: number) => more > 0 && liveWeight(model) + more > model.quota / 2;

export function revisionAt({ head }: Model, revision: number): Revision {
  let found = head;
  while (found.revision > revision) found = found.before!;
  return found;
}

/** A grant must have its id. */
export function step(model: Model, command: ModelCommand): Step {
  const refuse = (error: Refusal) => ({ model, response: { error } });
  const leases = new Map(model.leases);
  switch (command.do) {
    case 'quota':
      return { model: { ...model, quota: command.bytes } };
    case 'compact':
      if (command.revision <= model.compacted) return refuse('compacted');
      if (command.revision > model.head.revision) return refuse('futureRevision');
      return { model: { ...model, compacted: command.revision } };
    case 'grant':
      if (command.ttl > 9e9) return refuse('leaseTtlTooLarge');
      if (leases.has(command.id!)) return refuse('leaseExists');
      if (isFull(model, 200)) return refuse('noSpace');
      return { model: { ...model, leases: leases.set(command.id!, Math.max(2, command.ttl)) } };
    case 'revoke': {
      if (!leases.delete(command.id)) return refuse('leaseNotFound');
      const attached = within(model.head.keys, { key: '', end: '\0' }).filter(({ lease }) => lease === command.id);
      const success = attached.map(({ key }) => ({ do: 'delete', key }) as const);
      return { model: run({ ...model, leases }, { do: 'txn', compare: [], success, failure: [] }).model };
    }
    default:
      return run(model, command);
  }
}

function run(model: Model, operation: Operation): Step {
  const { head } = model;
  const keys = new Map(head.keys);
  const changes: Change[] = [];
  const errors: Refusal[] = [];
  let growth = 0;
  const revision = () => head.revision + Math.min(1, changes.length);
  const answer = (next: Operation): Response => {
    if (next.do === 'txn') {
      const succeeded = next.compare.every((compare) => holds(head.keys, compare));
      const responses = (succeeded ? next.success : next.failure).map(answer);
      return { do: 'txn', revision: revision(), succeeded, responses };
    }
    if (next.do === 'range') {
      const at = next.revision ?? 0;
      if (at > head.revision) errors.push('futureRevision');
      else if (at !== 0 && at < model.compacted) errors.push('compacted');
      return { do: 'range', revision: revision(), ...select(at > 0 ? revisionAt(model, at).keys : keys, next) };
    }
    if (next.do === 'delete') {
      const gone = within(keys, next);
      for (const previous of gone) {
        keys.delete(previous.key);
        changes.push({ kv: { key: previous.key, ...ABSENT, modRevision: head.revision + 1 }, previous });
      }
      return { do: 'delete', revision: revision(), deleted: gone.length, prevKvs: next.prevKv ? gone : [] };
    }
    const { key, value, lease = '0', ignoreValue, ignoreLease } = next;
    const [previous, original] = [keys.get(key), head.keys.get(key)];
    if (lease !== '0' && !model.leases.has(lease)) errors.push('leaseNotFound');
    if ((ignoreValue || ignoreLease) && original === undefined) errors.push('keyNotFound');
    if (!ignoreValue) growth += weight(next) - weight(original);
    const kv = {
      key,
      value: ignoreValue ? (original?.value ?? '') : value,
      createRevision: previous?.createRevision ?? head.revision + 1,
      modRevision: head.revision + 1,
      version: (previous?.version ?? 0) + 1,
      lease: ignoreLease ? (original?.lease ?? '0') : lease,
    };
    keys.set(key, kv);
    changes.push({ kv, previous });
    return { do: 'put', revision: revision(), prevKv: next.prevKv ? previous : undefined };
  };
  const response = answer(operation);
  const error = errors[0] ?? (isFull(model, growth) ? 'noSpace' : undefined);
  if (error !== undefined) return { model, response: { error } };
  if (changes.length === 0) return { model, response };
  return { model: { ...model, head: { revision: revision(), keys, changes, before: head } }, response };
}

const FIELDS = { version: 'version', create: 'createRevision', mod: 'modRevision' } as const;

function holds(keys: Keys, compare: Compare): boolean {
  const found = within(keys, compare);
  if (found.length === 0 && compare.target === 'value') return false;
  return (found.length > 0 ? found : [ABSENT]).every((kv) => {
    const [a, b] =
      compare.target === 'value'
        ? [byBytes(kv.value, compare.operand, 'base64'), 0]
        : compare.target === 'lease'
          ? [BigInt(kv.lease), BigInt(compare.operand)]
          : [kv[FIELDS[compare.target]], compare.operand];
    return { '=': a === b, '!=': a !== b, '<': a < b, '>': a > b }[compare.is];
  });
}

function select(keys: Keys, range: Range): { kvs: KeyValue[]; more: boolean; count: number } {
  const { limit = 0, sortTarget = 'key', sortOrder } = range;
  const { minModRevision = 0, maxModRevision = 0, minCreateRevision = 0, maxCreateRevision = 0 } = range;
  const all = within(keys, range);
  let kvs = range.countOnly ? [] : all;
  if (minModRevision + maxModRevision + minCreateRevision + maxCreateRevision > 0) {
    kvs = kvs
      .filter(({ modRevision: at }) => at >= minModRevision && at <= (maxModRevision || at))
      .filter(({ createRevision: at }) => at >= minCreateRevision && at <= (maxCreateRevision || at));
  } else if (sortOrder === undefined && limit > 0) kvs = kvs.slice(0, limit + 1);
  const ascending = (a: KeyValue, b: KeyValue) =>
    sortTarget === 'key'
      ? byBytes(a.key, b.key)
      : sortTarget === 'value'
        ? byBytes(a.value, b.value, 'base64')
        : a[FIELDS[sortTarget]] - b[FIELDS[sortTarget]];
  kvs = kvs.toSorted((a, b) => (sortOrder === 'descend' ? -1 : 1) * ascending(a, b));
  if (range.keysOnly) kvs = kvs.map((kv) => ({ ...kv, value: '' }));
  const more = limit > 0 && kvs.length > limit;
  return { kvs: more ? kvs.slice(0, limit) : kvs, more, count: all.length };
}
