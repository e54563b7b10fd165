/**
 * A rolling update or a rollback puts the last release and the current one into the same election. Leadership must pass between
 * them in every way, in both directions. The release is built from its commit, which needs the full git history;
 * `TENURE_RELEASES` can name a folder that already holds its built checkout.
 */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { beforeAll, describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { type Build, programArgs, TSX, workingTree } from '../compat/builds.js';
import type { CandidateCommand, Report } from '../compat/programs/candidate.js';
import { buildLastRelease } from '../compat/release-table.js';
import { freshTable, type TestTable } from '../support/table.js';
import { until } from '../support/until.js';

const ELECTION = 'billing';
const LEASE_MS = 10_000;

class Candidate {
  readonly reports: Report[] = [];
  readonly process: Subprocess<Report, CandidateCommand>;

  constructor(build: Build, id: string, { tableName, endpoint }: TestTable, more: object) {
    const options = { name: ELECTION, tableName, id, leaseMs: LEASE_MS, succession: 'seniority', value: { id } };
    const env = { ...process.env, ...engineEnv(endpoint) };
    this.process = new Subprocess(process.execPath, programArgs('candidate.ts', build, { ...options, ...more }), {
      env,
      output: 'show errors',
      onMessage: (report) => this.reports.push(report),
    });
    onTestFinished(() => void this.process.kill('SIGKILL'));
  }

  all<K extends keyof Report>(key: K): NonNullable<Report[K]>[] {
    return this.reports.flatMap((report) => (report[key] === undefined ? [] : [report[key]]));
  }

  get term(): number {
    return this.all('leading').at(-1)?.term ?? 0;
  }

  send(command: CandidateCommand): void {
    this.process.send(command);
  }

  async untilStandby(): Promise<this> {
    await until('a standby', () => this.all('state').at(-1) === 'standby');
    return this;
  }

  async expectWrites(outcome: 'accepted' | 'refused'): Promise<void> {
    const count = this.all('written').length;
    this.send('write');
    expect(await until('two fenced writes', () => this.all('written')[count])).toEqual([outcome, outcome]);
  }

  async expectToLead(term: number): Promise<void> {
    await until(`term ${term}`, () => this.term >= term);
    expect(this.term).toBe(term);
    await this.expectWrites('accepted');
  }
}

describe('the last release and the current build in one election', () => {
  const builds = { current: workingTree() } as Record<'released' | 'current', Build>;
  beforeAll(async () => {
    builds.released = await buildLastRelease();
  });

  test.each([
    ['released', 'current'],
    ['current', 'released'],
  ] as const)('the %s build and then the %s build: hand-over, close, kill, pause, revoke', async (first, second) => {
    const table = await freshTable();
    const all: Candidate[] = [];
    const start = (build: keyof typeof builds, more = {}) => {
      all.push(new Candidate(builds[build], `${build}-${all.length}`, table, more));
      return all.at(-1)!;
    };

    // The first two exchange datagrams.
    const ada = start(first, { wake: {} });
    await ada.expectToLead(1);

    const ben = await start(second, { wake: {} }).untilStandby();
    ben.send('challenge');
    await ben.expectToLead(2);
    await ada.expectWrites('refused');

    await ada.untilStandby();
    ben.send('close');
    await ada.expectToLead(3);

    const cleo = await start(second).untilStandby();
    ada.process.kill('SIGKILL');
    await cleo.expectToLead(4);

    const dan = await start(first).untilStandby();
    cleo.process.kill('SIGSTOP');
    await dan.expectToLead(5);
    cleo.process.kill('SIGCONT');
    await cleo.expectWrites('refused');

    await cleo.untilStandby();
    const revoke = [...TSX, builds[second].cli, 'revoke', ELECTION, '--term', '5', '--yes', '--table', table.tableName];
    await promisify(execFile)(process.execPath, revoke, { env: { ...process.env, ...engineEnv(table.endpoint) } });
    const next = await until('a leader after the revocation', () => [cleo, dan].find(({ term }) => term > 5));
    await next.expectToLead(6);
    await (next === cleo ? dan : cleo).expectWrites('refused');

    // In order of time, terms never go back, and each has one leader. So no two overlap.
    const samples = all.flatMap((one, index) => one.all('leading').map((sample) => ({ ...sample, index })));
    const timeline = samples.sort((a, b) => a.atMs - b.atMs).map(({ term, index }) => `term ${term} by ${index}`);
    const leaders = [ada, ben, ada, cleo, dan, next].map((one, index) => `term ${index + 1} by ${all.indexOf(one)}`);
    expect(timeline.filter((entry, index) => entry !== timeline[index - 1])).toEqual(leaders);
    // The paused and the revoked leader each report their lost lease once.
    const losses = [4, 5].map((term) => expect.stringMatching(new RegExp(`^LeadershipLost: .* term ${term} of `)));
    expect(all.flatMap((one) => one.all('error'))).toEqual(losses);
  });
});
