/** The runbooks for a job, judged by the job's effects. */
import { appendFileSync, writeFileSync } from 'node:fs';
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { type Election, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { codeAt } from '../../support/markers.mjs';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { linesOf, test } from '../cli/cli.js';
import { Deployment, range } from './deployment.js';
import { commandLines, updateAt } from './runbook-commands.js';

ignoreStalls();

const DAY_MS = 86_400_000;

/** A daily schedule whose next firing is a few seconds away. */
function firingSoon(): { cron: string; firing: string } {
  const at = new Date(Math.ceil(Date.now() / 1_000) * 1_000 + 5_000);
  return { cron: `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`, firing: at.toISOString() };
}

const withFiring = (command: string, firing: string): string => command.replace(/(?<=--firing ')[^']*/, firing);

/** A job whose table has a backup from before its firing. The test decides when a host looks for something to run. */
async function backedUpJob(scene: Scene, options: object = {}) {
  const [old, next] = [await Deployment.in(scene), await Deployment.in(scene)];
  const [oldHost, nextHost] = [old.candidate('nightly'), next.candidate('nightly')];
  for (const election of [oldHost, old.candidate('billing')]) await (await election.campaign()).resign();
  const { cron, firing } = firingSoon();
  const runs: string[] = [];
  const step = (host: Election) => host.runDue((_, run) => void runs.push(run.firing), { cron, ...options });
  await step(oldHost);
  const [pauseOld, makeUp] = commandLines('restored-table').filter((line) => line.includes(' nightly '));
  return {
    oldHost,
    nextHost,
    cron,
    firing,
    runs,
    step,
    backUp: async () => next.restore(await old.backUp()),
    untilDue: () => wait(Math.max(0, Date.parse(firing) + 100 - Date.now())),
    /** Follows the runbook, with the command after this marker, and lets the hosts of both tables run what is due. */
    async restore(marker: string, hosts = [oldHost, nextHost, nextHost]): Promise<void> {
      const isPaused = (await oldHost.jobStatus())?.state === 'paused';
      const pauseOthers = isPaused ? pauseOld!.replace(' nightly', '') : pauseOld!;
      await next.operate(pauseOthers.replace('OLD_TABLE', old.table.tableName));
      const raise = updateAt('raise-term', next.table.tableName, 'nightly');
      await next.table.client.send(new UpdateItemCommand(raise));
      await next.operate(codeAt(marker));
      for (const host of hosts) await step(host);
    },
    async makeUpFor(missing: string): Promise<void> {
      const requested = next.operate(withFiring(makeUp!, missing));
      await until('the request', async () => (await nextHost.jobStatus())?.reruns !== undefined);
      await step(nextHost);
      await requested;
    },
  };
}

describe.concurrent('after the runbook for a restored table', () => {
  test('a firing that ran after the backup is not repeated', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.backUp();
    await job.untilDue();
    await job.step(job.oldHost);
    await job.restore('restore-skip-firing');
    expect(job.runs).toEqual([job.firing]);
    expect(await job.nextHost.jobStatus()).toMatchObject({ nextAt: Date.parse(job.firing) + DAY_MS });
  });

  test('a firing that has not run is not skipped', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.backUp();
    await job.untilDue();
    await job.restore('restore-keep-firing');
    expect(job.runs).toEqual([job.firing]);
  });

  test('a job that was paused after the backup stays paused', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.backUp();
    await job.oldHost.pauseJob();
    await job.untilDue();
    await job.restore('restore-paused-job');
    expect([job.runs, (await job.nextHost.jobStatus())?.state]).toEqual([[], 'paused']);
  });

  test('a job that is paused only in the backup goes on, and makes up for its firing', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.oldHost.pauseJob();
    await job.backUp();
    await job.oldHost.resumeJob();
    await job.untilDue();
    await job.restore('restore-skip-firing');
    await job.makeUpFor(job.firing);
    await job.step(job.nextHost);
    expect(job.runs).toEqual([job.firing]);
    expect(await job.nextHost.jobStatus()).toMatchObject({ nextAt: Date.parse(job.firing) + DAY_MS });
  });

  test('a firing that has tries left in the backup is not tried again', async ({ scene }) => {
    const job = await backedUpJob(scene, { maxTries: 2, backoffMs: 1 });
    await job.untilDue();
    const stop = new AbortController();
    job.oldHost.on('error', () => stop.abort());
    const fail = () => Promise.reject(new Error('The payment provider is down.'));
    await job.oldHost.runDue(fail, { cron: job.cron, maxTries: 2, signal: stop.signal });
    await job.backUp();
    await job.restore('restore-skip-firing', [job.nextHost]);
    expect(job.runs).toEqual([]);
  });

  test('a request that was served after the backup is not served again', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.oldHost.requestRun();
    await job.backUp();
    await job.step(job.oldHost);
    await job.untilDue();
    await job.step(job.oldHost);
    const before = [...job.runs];
    expect(before).toContain(job.firing);
    await job.restore('restore-drop-request');
    expect(job.runs).toEqual(before);
    expect(await job.nextHost.jobStatus()).toMatchObject({ nextAt: Date.parse(job.firing) + DAY_MS });
  });
});

test.concurrent('the runbook for a failed firing charges each customer once', async ({ scene }) => {
  const site = await Deployment.in(scene);
  const host = site.candidate('nightly');
  const charges = new Map<string, number>();
  let isBroken = true;
  void host.schedule(
    (_, { firing }) => {
      for (const customer of range(1, 10)) {
        if (customer === 6 && isBroken) throw new Error('The payment provider is down.');
        charges.set(`${firing} ${customer}`, customer); // The provider ignores a repeated idempotency key.
      }
    },
    { cron: firingSoon().cron },
  );
  await until('the failure', async () => (await host.jobStatus())?.state === 'failed');
  isBroken = false;
  const [status, run] = commandLines('repeat-firing');
  const { code, out } = await site.attempt(status!);
  expect(code).toBe(5);
  expect(out).toContain('1 failed');
  await site.operate(run!);
  expect([...charges.values()]).toEqual(range(1, 10));
  await site.operate(status!);
});

test.concurrent('a job with catch-up repeats nothing after a restore under the old name', async ({ scene }) => {
  const site = await Deployment.in(scene);
  const host = site.candidate('nightly');
  const runs: string[] = [];
  const step = () => host.runDue((_, { firing }) => void runs.push(firing), { periodMs: 1_000, catchUpMs: DAY_MS });
  const runUntil = (count: number) => until('a run', () => step().then(() => runs.length >= count));
  await runUntil(1);
  const backup = await site.backUp();
  await runUntil(4);
  await site.restore(backup);
  const raise = updateAt('raise-term', site.table.tableName, 'nightly');
  await site.table.client.send(new UpdateItemCommand(raise));
  await site.operate(codeAt('restore-skip-firing'));
  await runUntil(runs.length + 1);
  expect(new Set(runs).size).toBe(runs.length);
});

test.concurrent('the runbook for a migration across a firing runs that firing once, after it', async ({ scene }) => {
  const site = await Deployment.in(scene);
  const file = site.cli.file('data');
  await (await site.candidate('billing').campaign()).resign();
  const host = site.candidate('nightly');
  const [migrate, runSkipped] = commandLines('run-migration');
  const script = '#!/bin/sh\necho begin >>data\nuntil [ -e go ]; do sleep 0.1; done\necho end >>data\n';
  writeFileSync(site.cli.file('migrate.sh'), script, { mode: 0o755 });
  writeFileSync(file, '');
  await host.runDue(() => {}, { cron: '0 0 29 2 *' });
  const migration = site.operate(migrate!);
  await until('the migration', () => linesOf(file).includes('begin'));
  // The schedule is deployed during the window, so its firing cannot come before it.
  const { cron, firing } = firingSoon();
  void host.schedule((_, run) => appendFileSync(file, `${run.firing}\n`), { cron });
  await until('the skipped firing', async () => (await host.jobStatus())?.unfinished !== undefined);
  writeFileSync(site.cli.file('go'), '');
  expect(await migration).toMatch(/1 paused: .*\n.*`tenure job run nightly .*--unfinished`/);
  expect((await site.attempt('tenure job status nightly')).code).toBe(5);
  await site.operate(`${runSkipped}\ntenure job status nightly`);
  expect(linesOf(file)).toEqual(['begin', 'end', firing]);
});
