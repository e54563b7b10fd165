/** Candidates of every release obey a pause that the working tree has made, and go on by themselves after the resume. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { tenure } from '../integration/cli/in-process.js';
import { freshTable, type TestTable } from '../support/table.js';
import { sleep, until } from '../support/until.js';
import { type Build, buildRelease, programArgs } from './builds.js';
import type { CandidateCommand, Report } from './programs/candidate.js';
import { commitOf, liveReleasesFrom, releasesFrom } from './release-table.js';

const ELECTION = 'billing';
const LEASE_MS = 8_000;
/** Earlier releases take a paused record for one of a newer format. */
const UNAWARE = releasesFrom('0.1').slice(0, releasesFrom('0.1').indexOf('0.12') + 1);

const envOf = ({ endpoint }: TestTable) => ({ ...process.env, ...engineEnv(endpoint) });

function startCandidate(build: Build, table: TestTable, id: string) {
  const reports: Report[] = [];
  const options = { name: ELECTION, tableName: table.tableName, id, leaseMs: LEASE_MS };
  const child = new Subprocess<Report, CandidateCommand>(
    process.execPath,
    programArgs('candidate.ts', build, options),
    {
      env: envOf(table),
      output: 'show errors',
      onMessage: (report) => reports.push(report),
    },
  );
  onTestFinished(() => void child.kill('SIGKILL'));
  const all = <K extends keyof Report>(key: K) =>
    reports.flatMap((report) => report[key] ?? []) as NonNullable<Report[K]>[];
  return {
    child,
    all,
    terms: () => [...new Set(all('leading').map(({ term }) => term))],
    /** The outcomes of a checked and of a stamped write with the fence of its latest term. */
    write(): Promise<string[]> {
      const from = reports.length;
      child.send('write');
      return until('two fenced writes', () => reports.slice(from).find(({ written }) => written)?.written);
    },
  };
}

describe.each(liveReleasesFrom('0.1'))('release %s', (release) => {
  test('its leader, a standby, a newcomer and `tenure run` wait for the resume, and then lead in turn', async () => {
    const build = await buildRelease(commitOf(release));
    const table = await freshTable();
    const { tableName, endpoint } = table;
    const operator = (...args: string[]) => tenure(...args, ELECTION, '--table', tableName, '--endpoint', endpoint);
    const released = (...[command, ...flags]: string[]) =>
      new Subprocess(process.execPath, [build.cli, command!, ELECTION, '--table', tableName, ...flags], {
        env: envOf(table),
      });
    const isUnaware = UNAWARE.includes(release);

    const leader = startCandidate(build, table, 'leader');
    await until('a leader', () => leader.terms().length > 0);
    const standby = startCandidate(build, table, 'standby');
    await until('a standby', () => standby.all('state').includes('standby'));
    const run = ['run', '--lease', `${LEASE_MS}ms`, '--', 'echo', 'working'];
    const running = released(...run);
    onTestFinished(() => void running.kill('SIGKILL'));
    await running.waitFor('leader', 'err');

    const paused = await operator('pause', '--json');
    expect(paused.code, paused.err).toBe(0);
    const { term } = JSON.parse(paused.out);
    const record = await table.item(ELECTION);
    const candidates = [leader, standby, startCandidate(build, table, 'newcomer')];
    const led = () => candidates.flatMap((one) => one.terms()).filter((one) => one >= term);
    const [checked] = await leader.write();
    expect(checked).toBe('refused');
    await until('the newcomer', () => candidates[2]!.all('state').length > 0);
    const waited = sleep(2 * LEASE_MS);
    // A command that starts now fails, even `run`.
    const commands = [['status'], ['challenge'], ['revoke', '--term', `${term}`, '--yes'], run];
    for (const args of isUnaware ? commands : []) {
      const command = released(...args);
      expect([(await command.closed).code, command.err]).toEqual([1, expect.stringContaining('has format 2')]);
    }
    await waited;
    expect(running.out).toBe('');
    expect(led()).toEqual([]);
    expect(await table.item(ELECTION)).toEqual(record);
    for (const one of candidates) {
      const codes = new Set(one.all('error').map((error) => error.split(':')[0]));
      expect([...codes]).toEqual(isUnaware ? ['NewerFormat'] : []);
    }

    expect(await operator('resume')).toMatchObject({ code: 0 });
    // Each closes after its term. The command takes a term of its own among theirs.
    const waiting = new Set(candidates);
    while (waiting.size > 0) {
      const next = await until('the next leader', () => [...waiting].find((one) => Math.max(...one.terms()) > term));
      expect(await next.write()).toEqual(['accepted', 'accepted']);
      next.child.send('close');
      waiting.delete(next);
    }
    await running.waitFor('working', 'out');
  });
});
