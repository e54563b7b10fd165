/**
 * Real processes and real signals. They share one monotonic clock, so their leadership intervals can be compared
 * exactly.
 */

import { type DynamoDBDocumentClient, GetCommand, QueryCommand } from '@aws-sdk/lib-dynamodb';
import { describe, expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { Subprocess } from '../../../lib/local/process/subprocess.js';
import { bundled } from '../../support/bundled.js';
import type { CandidateTask, Report } from '../../support/candidate.js';
import { longer, type Scene, test } from '../../support/scene.js';
import { until } from '../../support/until.js';

const PROGRAM = await bundled('candidate');
/** Long enough to outlast a stall. */
const TIMINGS = longer(2);
type Of<W extends Report['what']> = Extract<Report, { what: W }>;

interface Member {
  readonly id: string;
  readonly child: Subprocess<Report>;
  readonly exited: Promise<{ code: number | null; signal: string | null }>;
  of<W extends Report['what']>(what: W): Of<W>[];
}

/** The processes of one test, with every leadership interval that any of them has reported. */
class Cluster {
  readonly members: Member[] = [];

  constructor(private readonly scene: Scene) {}

  start(id: string): Member {
    const { table, name } = this.scene;
    const task: CandidateTask = { name, tableName: table.tableName, id, ...TIMINGS };
    const reports: Report[] = [];
    const child = new Subprocess<Report>(process.execPath, [PROGRAM, JSON.stringify(task)], {
      env: { ...process.env, ...engineEnv(table.endpoint) },
      output: 'show errors',
      onMessage: (report) => reports.push(report),
    });
    this.scene.afterwards(() => child.kill('SIGKILL'));
    const member: Member = {
      id,
      child,
      exited: child.closed, // by then, all its reports have arrived
      of: <W extends Report['what']>(what: W) => reports.filter((report): report is Of<W> => report.what === what),
    };
    this.members.push(member);
    return member;
  }

  /** Waits until all have read the record and one of them leads. */
  async ready(): Promise<Member> {
    await until('all watch', () => this.members.every((member) => member.of('watching').length > 0));
    return this.leaderAfter(0);
  }

  /** Waits for a leader of a later term than this one. */
  leaderAfter(term: number): Promise<Member> {
    return until(`a leader after term ${term}`, () =>
      this.members.find((member) => member.of('elected').some((elected) => elected.term > term)),
    );
  }

  /** Waits until it has reported its term and written under it. */
  async leads(member: Member): Promise<void> {
    const term = latestTerm(member);
    await until('it claims and writes', () => {
      const wrote = member.of('wrote').some((each) => each.term === term && each.by === 'stamp');
      return wrote && member.of('held').some((held) => held.term === term);
    });
  }

  /** Asserts that leadership intervals of different processes never overlap, and that no term had two leaders. */
  checkClaims(): void {
    const claims = this.members
      .flatMap((member) => member.of('held').map((held) => ({ ...held, member })))
      .sort((a, b) => a.from - b.from);
    expect(claims.length).toBeGreaterThan(0);
    let latest = claims[0]!;
    for (const claim of claims.slice(1)) {
      if (claim.member !== latest.member && claim.from < latest.to) {
        expect.fail(
          `${latest.member.id} held term ${latest.term} until ${latest.to}, and ${claim.member.id} term ${claim.term} ` +
            `from ${claim.from}`,
        );
      }
      if (claim.to > latest.to) latest = claim;
    }
    const terms = this.members.flatMap((member) => member.of('elected').map(({ term }) => term));
    expect(new Set(terms).size).toBe(terms.length);
    for (const member of this.members) {
      const own = member.of('elected').map(({ term }) => term);
      expect(own).toEqual([...own].sort((a, b) => a - b));
    }
  }

  /** The terms of all fenced writes, in the order in which they were started. */
  async checkJournal(): Promise<number[]> {
    const { tableName, name } = { tableName: this.scene.table.tableName, name: this.scene.name };
    const documents: DynamoDBDocumentClient = this.scene.documents();
    const { Item } = await documents.send(
      new GetCommand({ TableName: tableName, Key: { pk: `account#${name}`, sk: 'balance' }, ConsistentRead: true }),
    );
    const stamped: number[] = Item?.terms ?? [];
    expect(stamped).toEqual([...stamped].sort((a, b) => a - b)); // no late write: the order in which they were committed
    const { Items = [] } = await documents.send(
      new QueryCommand({
        TableName: tableName,
        KeyConditionExpression: 'pk = :pk',
        ExpressionAttributeValues: { ':pk': `journal#${name}` },
        ConsistentRead: true,
      }),
    );
    const journal = Items.map(({ term }) => term as number);
    expect(journal.length).toBeGreaterThan(0);
    expect(journal).toEqual([...journal].sort((a, b) => a - b));
    return stamped;
  }
}

const latestTerm = (member: Member): number => member.of('elected').at(-1)?.term ?? 0;

describe.concurrent('processes', () => {
  // A leader that simply continued after a pause would cause split brain and stale writes.
  test('SIGSTOP of the leader until another leads, then SIGCONT: never two at once, and its fenced writes are refused', async ({
    scene,
  }) => {
    const cluster = new Cluster(scene);
    for (const id of ['a', 'b']) cluster.start(id);
    const first = await cluster.ready();
    const term = latestTerm(first);
    await until('it writes', () => first.of('wrote').filter((wrote) => wrote.term === term).length >= 4);
    first.child.kill('SIGSTOP');
    scene.afterwards(() => first.child.kill('SIGCONT'));
    const second = await cluster.leaderAfter(term);
    expect(second).not.toBe(first);
    const next = latestTerm(second);
    await until('the next one writes both ways', () =>
      (['check', 'stamp'] as const).every((by) => second.of('wrote').some((w) => w.term === next && w.by === by)),
    );
    expect(first.of('lost')).toEqual([]); // it cannot know
    first.child.kill('SIGCONT');
    await until('it knows', () => first.of('lost').length === 1);
    expect(first.of('lost')[0]).toMatchObject({ term, reason: 'expired' });
    await until('its writes are refused', () =>
      (['check', 'stamp'] as const).every((by) =>
        first.of('wrote').some((wrote) => wrote.term === term && wrote.by === by && wrote.refused),
      ),
    );
    const beats = second.of('wrote').length;
    await until('the next one continues', () => second.of('wrote').length >= beats + 10);
    expect(second.of('lost')).toEqual([]);
    cluster.checkClaims();
    await cluster.checkJournal();
  });

  test('SIGTERM: a timed close, exit code 0, and the next leads without waiting out a lease', async ({ scene }) => {
    const cluster = new Cluster(scene);
    for (const id of ['a', 'b']) cluster.start(id);
    const first = await cluster.ready();
    const term = latestTerm(first);
    first.child.kill('SIGTERM');
    expect(await first.exited).toEqual({ code: 0, signal: null });
    expect(first.of('lost').map(({ reason }) => reason)).toEqual(['closed']);
    const second = await cluster.leaderAfter(term);
    expect(second.of('elected').at(-1)!.at).toBeGreaterThan(first.of('lost')[0]!.at);
    expect(await scene.item()).toMatchObject({ previous: { S: first.id }, reason: { S: 'resigned' } }); // it was free at once
    cluster.checkClaims();
    second.child.kill('SIGTERM');
    expect(await second.exited).toEqual({ code: 0, signal: null });
    expect((await scene.item())?.holder).toBeUndefined();
    await cluster.checkJournal();
  });

  // The id must not identify the holder, terms must not restart, and a takeover must wait for the lease.
  test('two processes under one id: they never lead together, across kill and restart', async ({ scene }) => {
    const cluster = new Cluster(scene);
    cluster.start('twin');
    cluster.start('twin');
    let leader = await cluster.ready();
    for (let round = 0; round < 2; round += 1) {
      const term = latestTerm(leader);
      await until('it writes', () => leader.of('wrote').filter((wrote) => wrote.term === term).length >= 10);
      const other = cluster.members.find((member) => member !== leader && member.child.isAlive)!;
      expect(other.of('lost')).toEqual([]);
      leader.child.kill('SIGKILL');
      await leader.exited;
      const renewedAt = Number((await scene.item())?.renewedAt?.N);
      cluster.start('twin');
      leader = await cluster.leaderAfter(term);
      expect(Number((await scene.item())?.acquiredAt?.N) - renewedAt).toBeGreaterThan(TIMINGS.leaseMs);
    }
    await cluster.leads(leader);
    cluster.checkClaims();
    expect(new Set(await cluster.checkJournal()).size).toBeGreaterThanOrEqual(3);
  });
});
