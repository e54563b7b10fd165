/** Malformed, newer-format, deleted and restored records. None of them stalls an election permanently. */

import { inspect } from 'node:util';
import { DeleteItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { partitionKey } from '../../../lib/lease/key.js';
import { isRaise, isRead } from '../../support/requests.js';
import { latch, type Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

const remove = (scene: Scene, sk: 'leader' | 'fence' = 'leader') =>
  scene.table.client.send(
    new DeleteItemCommand({
      TableName: scene.table.tableName,
      Key: { pk: { S: partitionKey(scene.name) }, sk: { S: sk } },
    }),
  );

describe('a record that cannot be read', () => {
  for (const [what, bad, code] of [
    ['a string where a number belongs', { term: { S: 'seven' } }, 'MalformedRecord'],
    ['a negative term', { term: { N: '-3' } }, 'MalformedRecord'],
    ['a holder that is a number', { holder: { N: '4' } }, 'MalformedRecord'],
    ['an absurd lease', { leaseMs: { N: '0' } }, 'MalformedRecord'],
    ['a challenger of another shape', { challenger: { S: 'me' } }, 'MalformedRecord'],
    ['a newer format', { format: { N: '2' }, term: { S: 'of-2' } }, 'NewerFormat'],
  ] as const) {
    test(`${what}: reported repeatedly and never overwritten, and the election resumes once it is fixed`, async ({
      scene,
    }) => {
      await scene.dead(bad);
      const before = await scene.item();
      const a = scene.candidate();
      const leading = a.lead();
      await until('the error, repeatedly', () => a.errorCodes().length >= 3);
      expect(new Set(a.errorCodes())).toEqual(new Set([code]));
      const reported = a.seen('error').find((error) => error.code === code);
      expect(reported?.details.item).toMatchObject({ attempt: '(hidden)' });
      expect(inspect(reported)).not.toContain('ghost-attempt');
      expect(await scene.item()).toEqual(before);
      expect(a.requests.filter(({ kind }) => kind === 'write')).toEqual([]);
      await expect(a.election.leader()).rejects.toMatchObject({ code });
      await scene.dead({ leaseMs: { N: '500' }, renewMs: { N: '100' } });
      expect((await leading).term).toBe(2);
    });
  }

  test('corrupted during a term: the leader stops at its deadline without overwriting it, and the election resumes once it is fixed', async ({
    scene,
  }) => {
    const a = scene.candidate();
    const { terms, stop } = a.run();
    await until('a leads', () => terms.length === 1);
    const good = (await scene.item())!;
    await scene.table.set(scene.name, 'leaseMs', { S: 'long' });
    const corrupted = await scene.item();
    await until('the loss', () => a.seen('lost').length === 1);
    expect(a.seen('lost')[0]?.reason).toBe('expired');
    expect(a.seen('error').map(({ code }) => code)).toContain('MalformedRecord');
    expect(await scene.item()).toEqual(corrupted);
    await scene.table.set(scene.name, 'leaseMs', good.leaseMs!);
    await until('a leads again', () => terms.length === 2);
    expect(terms).toEqual([1, 2]);
    await stop();
  });

  test('a missing table ends a campaign at once, but with keepTrying it resumes when the table is created', async ({
    scene,
  }) => {
    const { createTable } = await import('../../../lib/index.js');
    const tableName = `${scene.table.tableName}-later`;
    const a = scene.candidate({ tableName });
    await expect(a.election.campaign()).rejects.toMatchObject({ code: 'TableMissing', permanent: true });
    expect(a.election.state).toBe('idle');
    const leading = a.lead({ keepTrying: true });
    await until('the error', () => a.seen('error').filter(({ code }) => code === 'TableMissing').length > 2);
    await createTable({ client: scene.table.client, tableName });
    expect((await leading).term).toBe(1);
  });
});

describe('a deleted or restored record', () => {
  test('deleted while nobody leads: terms continue above the surviving fence', async ({ scene }) => {
    await (await scene.candidate().lead()).resign();
    await (await scene.candidate().lead()).resign();
    await remove(scene);
    expect(await scene.item('fence')).toMatchObject({ term: { N: '2' } });
    const next = scene.candidate();
    expect((await next.lead()).term).toBe(3);
    // On the first try: no term at or below the fence is ever acquired, even briefly.
    expect(next.requests.map(({ operation }) => operation)).not.toContain('resign');
  });

  test('deleted during a term: it is reported, and the next term is above the fence', async ({ scene }) => {
    const a = scene.candidate();
    const b = scene.candidate();
    const leadership = await a.lead();
    const next = b.lead();
    await until('b watches', () => b.seen('office').length === 1);
    await remove(scene);
    const second = await next;
    expect(second.term).toBe(2);
    await until('the loss', () => a.seen('lost').length === 1);
    expect(a.seen('lost')[0]?.reason).toBe('superseded');
    expect(() => leadership.assertHeld()).toThrow();
    expect([...a.seen('error'), ...b.seen('error')].map(({ code }) => code)).toContain('RecordVanished');
  });

  // Reusing a term after a restore would give two leaders the same fencing token.
  test('restored to an earlier state: TermFell is reported, and the next term is above the fence', async ({
    scene,
  }) => {
    const old = scene.candidate();
    await (await old.lead()).resign();
    const backup = (await scene.item())!; // term 1
    for (const term of [2, 3]) {
      const leadership = await scene.candidate().lead();
      expect(leadership.term).toBe(term);
      await leadership.resign();
    }
    const watching = scene.candidate();
    expect((await watching.office()).term).toBe(3);
    const { pk: _, sk: __, ...attributes } = backup;
    await scene.table.put(scene.name, attributes); // the fence was not restored: it is at 3
    const leadership = await watching.lead();
    expect(leadership.term).toBe(4);
    expect(watching.seen('error').map(({ code }) => code)).toContain('TermFell');
    expect(await scene.item('fence')).toMatchObject({ term: { N: '4' } });
    expect(watching.seen('elected').map(({ term }) => term)).toEqual([4]);
  });

  test('restored during a term: the leader stops, and the next term is above its own', async ({ scene }) => {
    await (await scene.candidate().lead()).resign();
    const { pk: _, sk: __, ...backup } = (await scene.item())!;
    const a = scene.candidate();
    const { terms, stop } = a.run();
    await until('a leads', () => terms.length === 1);
    await scene.table.put(scene.name, backup);
    await until('a leads again', () => terms.length === 2);
    expect(terms).toEqual([2, 3]);
    expect(a.seen('lost')[0]).toMatchObject({ term: 2, reason: 'superseded' });
    expect(a.seen('error').map(({ code }) => code)).toContain('TermFell');
    await stop();
  });
});

describe('a fence that is ahead', () => {
  // Regression: a candidate was suspended before raising the fence. After one failed read, it reported a restored
  // record, which fires an alarm.
  test('is not reported as TermFell if the record could not be read', async ({ scene }) => {
    const proxy = await scene.proxy();
    const a = scene.candidate({ via: proxy });
    const late = latch();
    const raise = proxy.next(isRaise, { kind: 'hold', release: late.release });
    const stop = new AbortController();
    const campaigning = a.election.campaign({ signal: stop.signal }).catch((error: unknown) => error);
    await raise.happened;
    await scene.dead({ term: { N: '2' }, holder: { S: 'later' } });
    await scene.table.put(scene.name, { term: { N: '2' }, attempt: { S: 'of the later one' } }, 'fence');
    const blind = proxy.on((request) => (isRead(request) ? { kind: 'drop-request' } : undefined));
    late.open();
    await until('it has tried to read', () => proxy.log.filter((one) => isRead(one) && one.fault).length >= 2);
    await until('it is a standby again', () => a.seen('released').length > 0);
    expect(a.errorCodes()).toEqual([]);
    expect(a.seen('elected')).toEqual([]);
    expect((await scene.item())?.holder).toEqual({ S: 'later' });
    blind();
    stop.abort(new Error('enough'));
    await campaigning;
  });
});
