/** The rules of the services that depend on timing, which the comparison with a real etcd cannot show. */
import { describe, expect, test } from 'vitest';
import { ERRORS } from '../../../../lib/cells/etcd/wire/errors.js';
import { base64, type Json } from '../../../support/cells/etcd/client.js';
import { MAX_WATCHERS, PROGRESS_MS, steppedApi } from '../../../unit/cells/etcd/stepped-api.js';

const key = base64('k');
const MIB = 1 << 20;
const NO_QUERY = new URLSearchParams();

const revisionsOf = ({ events }: Json): number[] => events.map(({ kv }: Json) => Number(kv.mod_revision));

describe('reads', () => {
  const serializable = { request_range: { key, serializable: true } };

  test.for([
    ['range', { key }, true],
    ['range', { key, serializable: true }, false],
    ['range', { key, serializable: true, revision: 2 }, true],
    ['rangeStream', { key }, true],
    ['txn', { success: [serializable] }, false],
    ['txn', { success: [serializable], failure: [{ request_range: { key } }] }, true],
    ['txn', { compare: [{ key }] }, true],
    ['leaseTimeToLive', { ID: 1 }, true],
    ['leaseLeases', {}, true],
    ['watch', { create_request: { key } }, true],
    ['status', {}, false],
  ] as const)('%s %j waits for a read of the log: %s', ([name, request, waits]) => {
    const { start, settle, put, writes } = steppedApi();
    const call = start(name, request as Json);
    expect([call.responses.length, writes.length]).toEqual([waits ? 0 : 1, 0]);
    put('k');
    settle();
    const [response] = call.responses;
    expect((response!.range_response ?? response).header.revision).toBe(waits ? '2' : '1');
  });

  test('a gateway without its lease answers nothing, and says "no leader" only in an outage, to those who ask', () => {
    const { cell, run, start, settle } = steppedApi();
    const waiting = start('range', { key });
    cell.isServing = false;
    settle();
    expect(waiting.error).toBe(ERRORS.timeout);
    for (const name of ['range', 'put', 'leaseKeepAlive', 'watch'] as const) {
      const request = {
        range: { key, serializable: true },
        put: { key },
        leaseKeepAlive: {},
        watch: { create_request: {} },
      }[name];
      cell.hasLostTable = false;
      expect(run(name, request, { requiresLeader: true }).error).toBe(ERRORS.timeout);
      cell.hasLostTable = true;
      expect(run(name, request).error).toBe(ERRORS.timeout);
      expect(run(name, request, { requiresLeader: true }).error).toBe(ERRORS.noLeader);
    }
    expect(cell.state.revision).toBe(1);
  });

  test('a stream of a range has parts of one revision, and its header comes last', () => {
    const { put, start, settle } = steppedApi();
    for (const name of 'abc') put(name, 'v'.repeat(MIB));
    const call = start('rangeStream', { key: base64('a'), range_end: base64('z') });
    call.stopReading();
    settle();
    const parts = call.read().map(({ range_response: { kvs, count } }) => [kvs.length, count]);
    expect(parts).toEqual([
      [1, undefined],
      [1, undefined],
      [1, '3'],
    ]);
    expect(call.isOpen).toBe(false);
  });

  test('a transaction cannot make a response that is larger than the quota', () => {
    const { put, run } = steppedApi();
    put('k', 'v'.repeat(MIB));
    const { error } = run('txn', { success: Array(128).fill({ request_range: { key } }) });
    expect(error).toMatchObject({ code: 8, message: expect.stringContaining('the limit of 64000000') });
  });
});

describe('writes', () => {
  test('invalid and oversized requests stay out of the log', () => {
    const { start, writes } = steppedApi();
    const put = { request_put: { key } };
    expect(start('put', {}).error).toBe(ERRORS.emptyKey);
    expect(start('txn', { success: [put, put] }).error).toBe(ERRORS.duplicateKey);
    expect(start('txn', { success: [{}, { request_put: {} }] }).error).toBe(ERRORS.keyNotFound);
    expect(start('txn', { failure: [{ request_range: { key, sort_order: 9 } }] }).error).toBe(ERRORS.invalidSortOption);
    expect(start('put', { key }, { bytes: 1.5 * MIB + 1 }).error).toBe(ERRORS.requestTooLarge);
    expect(writes).toEqual([]);
  });

  test('a long queue refuses the client that filled it, its large writes first, and never a keep-alive', async () => {
    const { cell, run, start, apply, pass, settle, warnings } = steppedApi();
    apply({ do: 'grant', id: '1', ttl: 60 });
    cell.queuedBytes = 8 * MIB + 1;
    expect(run('put', { key }, { bytes: 5_000 }).error).toBeUndefined();
    cell.queuedBytesOf = () => cell.queuedBytes;
    expect(run('put', { key }, { bytes: 5_000 }).error).toBe(ERRORS.tooManyRequests);
    expect(run('put', { key }).error).toBeUndefined();
    cell.queuedBytes = 16 * MIB + 1;
    expect(run('put', { key }).error).toBe(ERRORS.tooManyRequests);
    const keepAlive = start('leaseKeepAlive', { ID: 1 });
    await pass(0);
    settle();
    expect(keepAlive.responses).toMatchObject([{ TTL: '60' }]);
    expect(warnings).toEqual(['writes', 'writes']);
  });

  test('a transaction that scans is answered from its own revision, also if that is compacted between two slices', () => {
    const { put, apply, run, betweenSlices } = steppedApi();
    put('a');
    betweenSlices.push(() => {
      apply({ do: 'delete', key: 'a', end: 'z' });
      put('b');
      apply({ do: 'compact', revision: 5 });
    });
    const scan = { request_range: { key: base64('a'), range_end: base64('z') } };
    const call = run('txn', { success: [scan, { request_put: { key } }, scan] });
    expect(betweenSlices).toEqual([]);
    expect(call.responses[0].responses[2].response_range.kvs.map((kv: Json) => kv.key)).toEqual([base64('a'), key]);
  });

  test('a large response that waits for its client shows the state at its own revision', () => {
    const { put, start, settle, apply } = steppedApi();
    put('k', 'v'.repeat(MIB));
    const call = start('deleteRange', { key, prev_kv: true });
    call.stopReading();
    settle();
    put('k');
    apply({ do: 'compact', revision: 4 });
    expect(call.read()).toMatchObject([{ header: { revision: '3' }, prev_kvs: [{ mod_revision: '2' }] }]);
  });
});

describe('leases', () => {
  test('a keep-alive is answered from the log, less the whole seconds that it took', async () => {
    const { apply, start, pass, settle } = steppedApi();
    apply({ do: 'grant', id: '7', ttl: 10 });
    const call = start('leaseKeepAlive', { ID: 7 });
    call.receiver!.halfClose();
    await pass(0);
    await pass(2_500);
    expect([call.responses, call.isOpen]).toEqual([[], true]);
    settle();
    expect([call.responses, call.isOpen]).toMatchObject([[{ ID: '7', TTL: '8' }], false]);
  });

  test('a keep-alive of an unknown lease costs a read, and finds one that another gateway has just granted', async () => {
    const { apply, start, pass, settle, writes } = steppedApi();
    const [unknown, recent] = [start('leaseKeepAlive', { ID: 1 }), start('leaseKeepAlive', { ID: 2 })];
    await pass(0);
    apply({ do: 'grant', id: '2', ttl: 10 });
    settle();
    expect(unknown.responses).toEqual([{ header: expect.anything(), ID: '1' }]);
    await pass(0);
    expect(writes.map(({ command }) => command)).toEqual([{ do: 'renew', ids: ['2'] }]);
    settle();
    expect(recent.responses).toMatchObject([{ ID: '2', TTL: '10' }]);
  });
});

describe('watches', () => {
  const everything = { key: 'AA==', range_end: 'AA==' };

  function watching(request: Json) {
    const stepped = steppedApi();
    const call = stepped.run('watch', { create_request: request });
    expect(call.read()).toMatchObject([{ created: true }]);
    return { ...stepped, call };
  }

  test('a client that reads late gets whole revisions in bounded responses, and progress only after them', () => {
    const { call, apply, settle } = watching(everything);
    call.stopReading();
    const value = base64('v'.repeat(300_000));
    const success = ['a', 'b'].map((name) => ({ do: 'put', key: name, value }) as const);
    for (let n = 0; n < 3; n += 1) apply({ do: 'txn', compare: [], success, failure: [] });
    call.request({ progress_request: {} });
    settle();
    const responses = call.read();
    expect(responses.map(({ header }) => header.revision)).toEqual(['2', '3', '4', '4']);
    expect(responses.pop()).toMatchObject({ watch_id: '-1' });
    expect(responses.map(revisionsOf)).toEqual([
      [2, 2],
      [3, 3],
      [4, 4],
    ]);
  });

  test('a watch that resumes at a revision in memory needs no read of the log, and the others share one', () => {
    const { put, start, syncs, settle } = steppedApi();
    put('k');
    const from = (start_revision: number) => start('watch', { create_request: { key, start_revision } });
    expect(from(2).read()).toMatchObject([{ created: true }, { events: [{ kv: { mod_revision: '2' } }] }]);
    expect(from(3).read()).toMatchObject([{ created: true }]);
    expect(syncs).toEqual([]);
    const others = [from(0), from(4), from(0)];
    expect([syncs.length, others.flatMap((call) => call.read())]).toEqual([1, []]);
    settle();
    expect(others.map((call) => call.read().length)).toEqual([1, 1, 1]);
  });

  test('a change between two slices of a large revision follows it, and is not covered by its header', () => {
    const { put, apply, run, betweenSlices } = steppedApi();
    for (let n = 0; n < 1_500; n++) put(`k${n}`);
    const call = run('watch', { create_request: { key, range_end: base64('l'), prev_kv: true } });
    call.read();
    betweenSlices.push(() => {
      put('k');
      apply({ do: 'compact', revision: 1_503 });
    });
    apply({ do: 'delete', key: 'k', end: 'l' });
    const sent = call.read().map(({ header, events }) => [header.revision, events.length, events.at(-1).prev_kv?.key]);
    expect(sent).toEqual([
      ['1502', 1_500, base64('k999')],
      ['1503', 1, undefined],
    ]);
  });

  test('a compaction cancels a watcher that has missed an event, and not one that was idle', () => {
    const { call, put, apply, settle } = watching({ key });
    call.request({ create_request: { key: base64('idle') } });
    settle();
    call.read();
    call.stopReading();
    put('k');
    put('k');
    apply({ do: 'compact', revision: 3 });
    put('idle');
    expect(call.read()).toMatchObject([
      { canceled: true, compact_revision: '3' },
      { watch_id: '1', events: [{ kv: { mod_revision: '4' } }] },
    ]);
  });

  test('an import cancels every watcher as compacted', () => {
    const { call, apply } = watching({ key });
    apply({ do: 'import', revision: 100 });
    expect(call.read()).toMatchObject([{ canceled: true, compact_revision: '100' }]);
  });

  test('a revision is split only for a watcher that allows fragments', () => {
    const { call, put, apply, settle } = watching({ ...everything, prev_kv: true, filters: ['NOPUT'] });
    call.request({ create_request: { ...everything, prev_kv: true, filters: ['NOPUT'], fragment: true } });
    settle();
    call.read();
    for (const name of 'abc') put(name, 'v'.repeat(900_000));
    apply({ do: 'delete', key: 'a', end: 'z' });
    const shapes = call.read().map(({ watch_id, events, fragment }) => [watch_id, events.length, fragment]);
    expect(shapes).toEqual([
      [undefined, 3, undefined],
      ['1', 2, true],
      ['1', 1, undefined],
    ]);
  });

  test('periodic progress goes to a quiet watcher, once its start has been reached', async () => {
    const { call, put, pass } = watching({ key, progress_notify: true, start_revision: 2, watch_id: 5 });
    const afterInterval = async () => {
      await pass(PROGRESS_MS);
      return call.read().filter(({ events }) => events === undefined);
    };
    expect(await afterInterval()).toEqual([]);
    put('k');
    expect(await afterInterval()).toEqual([]);
    put('other');
    expect(await afterInterval()).toMatchObject([{ watch_id: '5', header: { revision: '3' } }]);
  });

  test('watchers beyond the limit are refused with a reason, until a stream ends', () => {
    const { call, run, settle, metric, warnings } = watching({ key });
    for (let n = 0; n < MAX_WATCHERS; n += 1) call.request({ create_request: { key } });
    settle();
    expect(call.read().at(-1)).toMatchObject({ canceled: true, cancel_reason: expect.stringContaining('limit of 3') });
    expect([metric('etcd_debugging_mvcc_watcher_total'), warnings]).toEqual([MAX_WATCHERS, ['watches']]);
    call.cancel();
    expect(metric('etcd_debugging_mvcc_watch_stream_total')).toBe(0);
    expect(run('watch', { create_request: { key } }).read()[0]!.canceled).toBeUndefined();
  });

  test('long keys of watchers have a limit of their own, which leaves room for short ones', () => {
    const long = { create_request: { key: base64('k'.repeat(17 * MIB)) } };
    const { run } = steppedApi();
    const first = run('watch', long);
    expect(run('watch', long).read()[0]!.cancel_reason).toContain('watched keys');
    expect(run('watch', { create_request: { key } }).read()[0]!.canceled).toBeUndefined();
    first.cancel();
    expect(run('watch', long).read()[0]!.canceled).toBeUndefined();
  });

  test('a stream is not read while a thousand of its requests wait', () => {
    const { call, settle } = watching({ key });
    for (let n = 0; n < 1_000; n += 1) call.request({ progress_request: {} });
    expect(call.isPaused).toBe(true);
    settle();
    expect([call.isPaused, call.read().length]).toEqual([false, 1_000]);
  });
});

describe('locks and elections', () => {
  const name = base64('n');

  function contended(service: 'lock' | 'campaign') {
    const stepped = steppedApi();
    for (const id of ['1', '2', '3']) stepped.apply({ do: 'grant', id, ttl: 60 });
    expect(stepped.run(service, { name, lease: 1 }).responses).toHaveLength(1);
    const waiter = stepped.run(service, { name, lease: 2 });
    expect(waiter.isOpen).toBe(true);
    return { ...stepped, waiter };
  }

  test.for([
    ['lock', 'mutex: session is expired'],
    ['campaign', 'election: not leader'],
  ] as const)('%s fails if its key was deleted and put again behind another', ([service, message]) => {
    const { waiter, apply, run, settle } = contended(service);
    apply({ do: 'delete', key: 'n/2' });
    const third = run(service, { name, lease: 3 });
    apply({ do: 'put', key: 'n/2', value: '', lease: '2' });
    apply({ do: 'revoke', id: '1' });
    settle();
    expect([waiter.error?.message, third.responses.length]).toEqual([message, 1]);
  });

  test('a waiter that gives up leaves the queue, also before its key was written', () => {
    const { waiter, start, settle, cell } = contended('lock');
    waiter.cancel();
    start('lock', { name, lease: 3 }).cancel();
    settle();
    expect(['n/1', 'n/2', 'n/3'].filter((one) => cell.state.get(one))).toEqual(['n/1']);
  });

  test('a waiter looks at the queue in its own time slice, and not while a command is applied', () => {
    const { waiter, apply, syncs, settle } = contended('lock');
    waiter.stopReading();
    apply({ do: 'revoke', id: '1' });
    expect(syncs).toEqual([]);
    waiter.read();
    settle();
    expect(waiter.responses).toMatchObject([{ key: base64('n/2') }]);
  });

  test('a waiter gets the lock if the holder leaves while it looks at the queue', () => {
    const { apply, put, run, betweenSlices } = steppedApi();
    apply({ do: 'grant', id: '1', ttl: 60 });
    for (let n = 0; n < 1_500; n++) put(`lock/x${n}`);
    betweenSlices.push(() => apply({ do: 'delete', key: 'lock/x', end: 'lock/y' }));
    expect(run('lock', { name: base64('lock'), lease: 1 }).responses).toMatchObject([{ key: base64('lock/1') }]);
    expect(betweenSlices).toEqual([]);
  });

  test('a lock is not granted if its lease has ended before its first time slice', () => {
    const { apply, start, settle } = steppedApi();
    apply({ do: 'grant', id: '1', ttl: 60 });
    const call = start('lock', { name, lease: 1 });
    call.stopReading();
    settle();
    apply({ do: 'revoke', id: '1' });
    expect([call.read(), call.error?.message]).toEqual([[], 'mutex: session is expired']);
  });

  test('a holder that asks again and gives up before its time slice keeps the lock', () => {
    const { start, settle, cell } = contended('lock');
    const again = start('lock', { name, lease: 1 });
    again.stopReading();
    settle();
    again.cancel();
    settle();
    expect(cell.state.get('n/1')).toBeDefined();
  });

  test('a waiter that is disconnected by a hang-up keeps its place', () => {
    const { waiter, hangUp, writes } = contended('lock');
    hangUp();
    waiter.cancel();
    expect(writes).toEqual([]);
  });

  test('a request without a lease gets one of 60 s', () => {
    const { run, cell } = steppedApi();
    const { leader } = run('campaign', { name }).responses[0]!;
    expect(cell.state.leases.get(leader.lease)?.ttlMs).toBe(60_000);
  });

  test('an observer that reads late sees each value, and then the next leader', async () => {
    const { run, apply, pass } = contended('campaign');
    const observer = run('observe', { name });
    observer.stopReading();
    for (const value of ['x', 'y']) apply({ do: 'put', key: 'n/1', value: base64(value), lease: '1' });
    apply({ do: 'revoke', id: '1' });
    const seen = observer.read();
    for (let n = 0; n < 3; n += 1) await pass(0);
    const values = [...seen, ...observer.read()].map(({ kv }) => atob(kv.key) + atob(kv.value ?? ''));
    expect(values).toEqual(['n/1', 'n/1x', 'n/1y', 'n/2']);
  });
});

describe('members and health', () => {
  const own = { name: 'one', urls: ['http://one:2379'], clusterId: '42' };

  test('a gateway is listed under its new id after an eviction, and one that has left is not', async () => {
    const { api, cell, settle, run, pass, apply, hangUp } = steppedApi();
    const members = () => run('memberList').responses[0]!.members.map(({ ID, name }: Json) => `${ID} ${name}`);
    expect(api.isServing).toBe(false);
    api.advertise(own);
    settle();
    expect(api.isServing).toBe(true);
    cell.gateways.set(5, {}).set(6, {});
    apply({ do: 'advertise', gateway: 5, gateways: [1, 5], name: 'two', urls: ['http://b'], clusterId: '43' });
    expect(members()).toEqual(['1 one', '5 two']);
    hangUp();
    cell.gateway = 9;
    cell.gateways.set(9, {}).delete(1);
    await pass(100);
    settle();
    expect([members(), cell.state.members.get(9)?.urls]).toEqual([['5 two', '9 one'], own.urls]);
    expect(run('status').responses).toMatchObject([{ leader: '5', header: { cluster_id: '42', member_id: '9' } }]);
  });

  test('a start goes on although a hang-up has dropped the answer to its advertisement', async () => {
    const { api, writes, apply, hangUp, pass } = steppedApi();
    let published = 0;
    api.advertise(own, () => published++);
    apply(writes[0]!.command);
    hangUp();
    await pass(100);
    await pass(100);
    expect(published).toBe(1);
  });

  test('a full cell has the alarm NOSPACE until keys are deleted', async () => {
    const { api, apply, put, run } = steppedApi();
    const health = async (query = '') => (await api.get('/health', new URLSearchParams(query)))!.status;
    put('k');
    apply({ do: 'quota', bytes: 400 });
    expect(run('put', { key: base64('more') }).error).toBe(ERRORS.noSpace);
    expect(run('alarm').responses).toMatchObject([{ alarms: [{ memberID: '1', alarm: 'NOSPACE' }] }]);
    expect([await health(), await health('exclude=NOSPACE')]).toEqual([503, 200]);
    run('deleteRange', { key });
    expect([run('alarm').responses[0]!.alarms, await health()]).toEqual([undefined, 200]);
    expect(run('alarm', { action: 'ACTIVATE', alarm: 'NOSPACE' }).error?.code).toBe(12);
  });

  test('a gateway without its lease is alive but not ready', async () => {
    const { api, cell } = steppedApi();
    const paths = ['/livez', '/readyz', '/readyz/non_learner', '/health', '/readyz/unknown', '/other'];
    const statuses = () => Promise.all(paths.map(async (path) => (await api.get(path, NO_QUERY))?.status));
    expect(await statuses()).toEqual([200, 200, 200, 200, undefined, undefined]);
    cell.isServing = false;
    expect(await statuses()).toEqual([200, 503, 200, 503, undefined, undefined]);
  });
});
