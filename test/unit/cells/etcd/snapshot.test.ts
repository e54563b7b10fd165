/** The Snapshot call and its file. `test/robustness/cells/etcd/leave.test.ts` starts real servers on such files. */
import { fromBinary } from '@bufbuild/protobuf';
import { expect, test } from 'vitest';
import { snapshotChunks } from '../../../../lib/cells/etcd/export/snapshot-file.js';
import { etcd } from '../../../../lib/cells/etcd/machine/machine.js';
import { ERRORS } from '../../../../lib/cells/etcd/wire/errors.js';
import { schemaOf } from '../../../../lib/cells/etcd/wire/schema.js';
import { base64, type Json } from '../../../support/cells/etcd/client.js';
import { fileOf, readBuckets } from '../../../support/cells/etcd/snapshot-file.js';
import { steppedApi } from './stepped-api.js';

const revisionOf = (key: Buffer) => `${key.readBigUInt64BE()}.${key.readBigUInt64BE(9)}${key.subarray(17)}`;

function describeVersion([revision, bytes]: [Buffer, Buffer]): string {
  const { key, value, createRevision, modRevision, version, lease } = fromBinary(schemaOf('KeyValue'), bytes) as Json;
  return `${revisionOf(revision)} ${Buffer.from(key)}=${Buffer.from(value)} ${createRevision} ${modRevision} ${version} ${lease}`;
}

test('the file has the versions by revision, the leases and the compacted revision', () => {
  const { run, put, apply } = steppedApi();
  apply({ do: 'grant', id: '-1', ttl: 5 });
  apply({ do: 'grant', id: '7', ttl: 60 });
  for (const key of ['z', 'a', 'a', 'b']) put(key);
  apply({ do: 'compact', revision: 5 });
  apply({ do: 'put', key: 'a', value: base64('w'), lease: '7' });
  apply({ do: 'delete', key: 'a', end: 'c' });
  const { key, lease, meta } = readBuckets(fileOf(run('snapshot').responses));
  expect(key!.entries.map(describeVersion)).toEqual([
    '2.0 z=v 2 2 1 0',
    '4.0 a=v 3 4 2 0',
    '5.0 b=v 5 5 1 0',
    '6.0 a=w 3 6 3 7',
    '7.0t a= 0 0 0 0',
    '7.1t b= 0 0 0 0',
  ]);
  expect(lease!.entries.map((entry) => entry.map((bytes) => bytes.toString('hex')))).toEqual([
    ['0000000000000007', '0807103c'],
    ['ffffffffffffffff', '08ffffffffffffffffff011005'],
  ]);
  expect(meta!.entries.map(([name, value]) => `${name} ${revisionOf(value)}`)).toEqual([
    'finishedCompactRev 5.0',
    'scheduledCompactRev 5.0',
  ]);
});

test('etcd continues after the revisions that a repair has skipped', () => {
  const { run, put, cell } = steppedApi();
  const compacted = () =>
    readBuckets(fileOf(run('snapshot').responses)).meta!.entries.map(([, value]) => revisionOf(value));
  put('a');
  etcd.skip!(cell.state, 1_000, true);
  expect(compacted()).toEqual(['1002.0', '1002.0']);
  put('b');
  expect(compacted()).toEqual([]);
});

test('the file of an empty store is the one that real etcd was started on', () => {
  const file = Buffer.concat([...snapshotChunks(steppedApi().cell.state)]);
  expect(file.subarray(-32).toString('hex')).toBe('a0a506ff94c95b813996ab096ee085861d493eb70c0fa4524e2f5faed4ecbcb9');
});

test.for([
  [0, 1, 1],
  [3, 1_000_000, 2],
  // One leaf more than a branch page holds.
  [124, 3_000, 3],
])('%i values of %i bytes form a tree of depth %i', ([count, bytes, depth]) => {
  const { run, put } = steppedApi();
  for (let n = 0; n < count!; n += 1) put(`k${n}`, 'v'.repeat(bytes!));
  const { responses } = run('snapshot');
  const { key } = readBuckets(fileOf(responses));
  expect([key!.entries.length, key!.depth]).toEqual([count, depth]);
  expect(key!.entries.every((entry) => describeVersion(entry).includes(`=${'v'.repeat(bytes!)} `))).toBe(true);
  const rest = fileOf(responses.slice(1, -1)).length;
  expect(Number(responses[0]!.remaining_bytes ?? 0)).toBe(rest);
});

test('it shows one moment, whatever is written meanwhile, and waits for its client', () => {
  const { start, settle, put, apply, cell, betweenSlices } = steppedApi();
  apply({ do: 'grant', id: '1', ttl: 60 });
  const call = start('snapshot');
  // These are acknowledged before the read of the log ends.
  for (let n = 0; n < 3_000; n += 1) apply({ do: 'put', key: `k${n}`, value: base64('v'), lease: '1' });
  apply({ do: 'compact', revision: 2_000 });
  const expected = Buffer.concat([...snapshotChunks(cell.state)]);
  betweenSlices.push(
    () => put('k2999', 'later'),
    () => apply({ do: 'revoke', id: '1' }),
    () => apply({ do: 'compact', revision: cell.state.revision }),
    () => call.stopReading(),
  );
  settle();
  expect([betweenSlices.length, call.responses.length]).toEqual([0, 0]);
  const responses = call.read();
  expect(fileOf(responses).equals(expected)).toBe(true);
  expect([responses[0]!.header.revision, call.isOpen, call.error]).toEqual(['3001', false, undefined]);
});

test('two run at a time, and one that is not read for 30 s makes room', () => {
  const { start, run, settle, put, pass, betweenSlices, warnings } = steppedApi();
  put('k', 'v'.repeat(100_000));
  const unread = () => {
    const call = start('snapshot');
    betweenSlices.push(() => call.stopReading());
    settle();
    return call;
  };
  const [cancelled, stalled] = [unread(), unread()];
  expect([run('snapshot').error, warnings]).toEqual([ERRORS.tooManyRequests, ['snapshots']]);
  cancelled.cancel();
  pass(29_000);
  const slow = unread();
  expect(run('snapshot').error).toEqual(ERRORS.tooManyRequests);
  pass(1_000);
  expect(run('snapshot').error).toBeUndefined();
  expect([stalled.error?.message, slow.isOpen]).toEqual([expect.stringContaining('not read for 30 s'), true]);
});
