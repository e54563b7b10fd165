/** The runbooks of docs/elections/alarms.md for a job, judged by the job's effects. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { type Election, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import type { Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { test } from '../cli/cli.js';
import { Deployment, range } from './deployment.js';
import { commandAfter, linesUnder, updateUnder } from './runbook-commands.js';

ignoreStalls();

const RESTORED = '### A restored table';
const DAY_MS = 86_400_000;

/** A daily schedule whose next firing is a few seconds away. */
function firingSoon(): { cron: string; firing: string } {
  const at = new Date(Math.ceil(Date.now() / 1_000) * 1_000 + 5_000);
  return { cron: `${at.getUTCSeconds()} ${at.getUTCMinutes()} ${at.getUTCHours()} * * *`, firing: at.toISOString() };
}

const withFiring = (command: string, firing: string): string => command.replace(/(?<=--firing ')[^']*/, firing);

/** A job whose table has a backup from before its firing. The test decides when a host looks for something to run. */
async function backedUpJob(scene: Scene) {
  const [old, next] = [await Deployment.in(scene), await Deployment.in(scene)];
  const [oldHost, nextHost] = [old.candidate('nightly'), next.candidate('nightly')];
  await (await oldHost.campaign()).resign();
  const { cron, firing } = firingSoon();
  const runs: string[] = [];
  const step = (host: Election) => host.runDue((_, run) => void runs.push(run.firing), { cron });
  await step(oldHost);
  const [pauseOld, makeUp] = linesUnder(RESTORED).filter((line) => line.includes(' nightly '));
  return {
    oldHost,
    nextHost,
    firing,
    runs,
    step,
    backUp: async () => next.restore(await old.backUp()),
    untilDue: () => wait(Math.max(0, Date.parse(firing) + 100 - Date.now())),
    /** Follows the runbook, with the command after these words, and lets the hosts of both tables run what is due. */
    async restore(words: string): Promise<void> {
      await next.operate(pauseOld!.replace('OLD_TABLE', old.table.tableName));
      const raise = updateUnder('## The term fell', next.table.tableName, 'nightly');
      await next.table.client.send(new UpdateItemCommand(raise));
      await next.operate(commandAfter(RESTORED, words));
      for (const host of [oldHost, nextHost, nextHost]) await step(host);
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
    await job.restore('has run its latest firing');
    expect(job.runs).toEqual([job.firing]);
    expect(await job.nextHost.jobStatus()).toMatchObject({ nextAt: Date.parse(job.firing) + DAY_MS });
  });

  test('a firing that has not run is not skipped', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.backUp();
    await job.untilDue();
    await job.restore('has not run its latest firing');
    expect(job.runs).toEqual([job.firing]);
  });

  test('a job that was paused after the backup stays paused', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.backUp();
    await job.oldHost.pauseJob();
    await job.untilDue();
    await job.restore('and must stay paused');
    expect([job.runs, (await job.nextHost.jobStatus())?.state]).toEqual([[], 'paused']);
  });

  test('a job that is paused only in the backup goes on, and makes up for its firing', async ({ scene }) => {
    const job = await backedUpJob(scene);
    await job.oldHost.pauseJob();
    await job.backUp();
    await job.oldHost.resumeJob();
    await job.untilDue();
    await job.restore('is paused only in the backup');
    await job.makeUpFor(job.firing);
    await job.step(job.nextHost);
    expect(job.runs).toEqual([job.firing]);
    expect(await job.nextHost.jobStatus()).toMatchObject({ nextAt: Date.parse(job.firing) + DAY_MS });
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
    await job.restore('lists one that has finished since');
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
  const [status, run] = linesUnder('### Repeat a failed firing');
  const { code, out } = await site.attempt(status!);
  expect(code).toBe(5);
  await site.operate(withFiring(run!, /FIRING.*\n *(\S+ \S+)/.exec(out)![1]!));
  expect([...charges.values()]).toEqual(range(1, 10));
  await site.operate(status!);
});
