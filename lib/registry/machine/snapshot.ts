/** The snapshot format: the counters, the timers, and then the records as tagged rows, each node before what is on it. */
import type { LeasePart } from '../../cell/leases/table.js';
import { link, type State } from './state.js';
import type { Check, Entry, Instance, NodeRecord, Service, Session, Topic } from './types.js';

type Row =
  | ['index', Topic, number]
  | ['key', Entry]
  | ['deletion', string, number]
  | ['node', NodeRecord]
  | ['service', Service]
  | ['check', Check]
  | ['session', Session]
  | ['instance', Instance];

type Part = Pick<State, 'index' | 'quota'> | LeasePart | Row[];

/** The approximate size of a part, in characters. A part ends with the row that exceeds it. */
const PART_LENGTH = 100_000;

export function* save(state: State): Generator<Part> {
  yield { index: state.index, quota: state.quota };
  yield* state.timers.save();
  let part: Row[] = [];
  let length = 0;
  for (const row of rowsOf(state)) {
    part.push(row);
    length += JSON.stringify(row).length;
    if (length < PART_LENGTH) continue;
    yield part;
    [part, length] = [[], 0];
  }
  if (part.length > 0) yield part;
}

function* rowsOf(state: State): Generator<Row> {
  for (const topic of [...state.indexes.keys()].sort()) yield ['index', topic, state.indexOf(topic)];
  for (const entry of state.keys.list('')) yield ['key', entry];
  for (const [prefix, index] of state.keys.deletions.entries()) yield ['deletion', prefix, index];
  for (const { record, services, checks } of state.nodes.values()) {
    yield ['node', record];
    for (const service of services.values()) yield ['service', service];
    for (const check of checks.values()) yield ['check', check];
  }
  for (const session of state.sessions.values()) yield ['session', session];
  for (const instances of [state.instances, state.deletedInstances])
    for (const instance of instances.values()) yield ['instance', instance];
}

export function restore(state: State, saved: unknown): void {
  const part = saved as Part;
  if (Array.isArray(part)) for (const row of part) restoreRow(state, row);
  else if ('quota' in part) Object.assign(state, part);
  else state.timers.restore(part);
}

function restoreRow(state: State, [kind, record, index]: Row): void {
  if (kind === 'index') state.indexes.set(record, index);
  else if (kind === 'deletion') state.keys.noteDeletion(record, index);
  else if (kind === 'key') {
    state.keys.set(record);
    if (record.session !== undefined) link(state.keysBySession, record.session, record.key, true);
  } else if (kind === 'node') state.putNode(record);
  else if (kind === 'service') state.putService(state.nodes.get(record.node)!, record.id, record);
  else if (kind === 'check') state.putCheck(state.nodes.get(record.node)!, record.id, record);
  else if (kind === 'session') {
    state.putSession(record.id, record);
    state.nodes.get(record.node)!.sessions.add(record.id);
  } else state.putInstance(record);
}
