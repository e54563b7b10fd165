/** Candidates of the last release obey a pause that the working tree has made, and go on by themselves after the resume. */
import { describe, expect, onTestFinished, test } from 'vitest';
import { engineEnv } from '../../lib/local/engine/engine.js';
import { Subprocess } from '../../lib/local/process/subprocess.js';
import { tenure } from '../integration/cli/in-process.js';
import { freshTable, type TestTable } from '../support/table.js';
import { sleep, until } from '../support/until.js';
import { type Build, programArgs } from './builds.js';
import type { CandidateCommand, Report } from './programs/candidate.js';
import { buildLastRelease } from './release-table.js';

const ELECTION = 'billing';
const LEASE_MS = 8_000;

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

describe('the last release', () => {
  test('its leader, a standby, a newcomer and `tenure run` wait for the resume, and then lead in turn', async () => {
    const build = await buildLastRelease();
    const table = await freshTable();
    const { tableName, endpoint } = table;
    const operator = (...args: string[]) => tenure(...args, ELECTION, '--table', tableName, '--endpoint', endpoint);

    const leader = startCandidate(build, table, 'leader');
    await until('a leader', () => leader.terms().length > 0);
    const standby = startCandidate(build, table, 'standby');
    await until('a standby', () => standby.all('state').includes('standby'));
    const run = ['run', ELECTION, '--table', tableName, '--lease', `${LEASE_MS}ms`, '--', 'echo', 'working'];
    const running = new Subprocess(process.execPath, [build.cli, ...run], { env: envOf(table) });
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
    await sleep(2 * LEASE_MS);
    expect(running.out).toBe('');
    expect(led()).toEqual([]);
    expect(await table.item(ELECTION)).toEqual(record);
    expect(candidates.flatMap((one) => one.all('error'))).toEqual([]);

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
