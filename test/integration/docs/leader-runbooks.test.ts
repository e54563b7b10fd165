/** The runbooks that replace, stop or retire a leader, judged by what its work has done. */
import { appendFileSync, rmSync, writeFileSync } from 'node:fs';
import { describe, expect } from 'vitest';
import { type Election, type Leadership, wait } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { latch, type Scene } from '../../support/scene.js';
import { until } from '../../support/until.js';
import { linesOf, test } from '../cli/cli.js';
import { Deployment, range } from './deployment.js';
import { commandLines } from './runbook-commands.js';

ignoreStalls();

/** Work that takes the messages up to `last`. A message takes effect if its save commits. */
function consumer(effects: number[], last: number, before: (message: number) => unknown = () => {}) {
  return async ({ checkpoint, signal }: Leadership): Promise<void> => {
    while (!signal.aborted) {
      const next = Number(checkpoint.value ?? 0) + 1;
      await before(next);
      if (next > last) await wait(50);
      else await checkpoint.save(next).then(() => effects.push(next));
    }
  };
}

/** Two servers and a migration that all append to one file. The migration fails while the file `broken` exists. */
async function migrating(scene: Scene, step: () => unknown = () => wait(50)) {
  const site = await Deployment.in(scene);
  const file = site.cli.file('data');
  const script = '#!/bin/sh\necho begin >>data\nsleep 1\n[ ! -e broken ] && echo end >>data\n';
  writeFileSync(site.cli.file('migrate.sh'), script, { mode: 0o755 });
  for (const id of ['a', 'b']) {
    void site.candidate('billing', { id, drainMs: 2_000 }).run(async ({ signal }) => {
      while (!signal.aborted) {
        appendFileSync(file, 'work\n');
        await step();
      }
    });
  }
  await site.candidate('nightly').runDue(() => {}, { cron: '0 0 29 2 *' });
  /** The file's lines, without repeats. */
  const phases = (): string[] => linesOf(file).filter((line, at, all) => line !== 'work' || all[at - 1] !== 'work');
  const working = (): Promise<unknown> => until('work', () => phases().at(-1) === 'work');
  await working();
  return { site, phases, working };
}

describe.concurrent('the runbook for', () => {
  const [migrate, , continueMigration] = commandLines('run-migration') as [string, string, string];

  test('a leader without progress lets a standby finish, and the stuck work has no effect', async ({ scene }) => {
    const site = await Deployment.in(scene);
    const effects: number[] = [];
    const connection = latch();
    const stuck = site.candidate('billing', { id: 'stuck' });
    const stuckWork = consumer(effects, 100, (message) => message === 42 && connection.release);
    const woken = latch();
    void stuck.run((leadership) => stuckWork(leadership).finally(woken.open));
    await until('the hang', () => effects.length === 41);
    void site.candidate('billing', { id: 'standby' }).run(consumer(effects, 100));
    const [status, get, failover] = commandLines('stuck-leader');
    expect(await site.operate(status!)).toContain('stuck');
    expect(await site.operate(get!)).toBe('41');
    await site.operate(failover!);
    await until('the rest', () => effects.includes(100));
    connection.open();
    await woken.release;
    expect(effects).toEqual(range(1, 100));
  });

  test('keeping a host from leading moves its work to another for good', async ({ scene }) => {
    const site = await Deployment.in(scene);
    const file = site.cli.file('data');
    const host = (id: string) =>
      site.cli.start(['run', 'billing', '--id', id, '--', 'sh', '-c', `echo ${id} >>${file}; exec sleep 600`]);
    const unwanted = host('unwanted');
    await until('its work', () => linesOf(file).length === 1);
    host('other');
    const [disable, status] = commandLines('exclude-host');
    await site.operate(`systemctl() { [ "$*" = 'disable --now billing' ] && kill ${unwanted.child.pid}; }\n${disable}`);
    await unwanted.ended;
    await until('the hand-over', () => linesOf(file).length === 2);
    expect(await site.operate(status!)).toContain('other');
    await site.operate('tenure resign billing');
    await until('the next term', () => linesOf(file).length === 3);
    expect(linesOf(file)).toEqual(['unwanted', 'other', 'other']);
  });

  test('a pause stops the work until the resume, and its exit codes are as listed', async ({ scene }) => {
    const { site, phases, working } = await migrating(scene);
    const [pause, status, resume] = commandLines('pause-election') as [string, string, string];
    await site.operate(pause);
    await site.operate('./migrate.sh');
    expect((await site.attempt(status)).out).toContain('schema 7, until noon');
    expect(await site.attempt(pause)).toMatchObject({ code: 6 });
    expect(phases()).toEqual(['work', 'begin', 'end']);
    await site.operate(resume);
    await working();
    expect(await site.attempt(resume)).toMatchObject({ code: 3 });
  });

  test('a migration runs it beside no work', async ({ scene }) => {
    const { site, phases, working } = await migrating(scene);
    await site.operate(migrate);
    await working();
    expect(phases()).toEqual(['work', 'begin', 'end', 'work']);
  });

  test('a migration that fails keeps the work stopped until it has succeeded', async ({ scene }) => {
    const { site, phases, working } = await migrating(scene);
    writeFileSync(site.cli.file('broken'), '');
    expect(await site.attempt(migrate)).toMatchObject({ code: 1 });
    expect(await site.attempt(migrate)).toMatchObject({ code: 6 });
    rmSync(site.cli.file('broken'));
    await site.operate(continueMigration);
    await working();
    expect(phases()).toEqual(['work', 'begin', 'begin', 'end', 'work']);
  });

  test('a migration does not start it beside a hung leader', async ({ scene }) => {
    const hang = latch();
    const { site, phases, working } = await migrating(scene, () => hang.release.then(() => wait(50)));
    expect(await site.attempt(migrate)).toMatchObject({ code: 5 });
    expect(phases()).toEqual(['work']);
    hang.open(); // The work ends, as it would with its process.
    await site.operate(continueMigration);
    await working();
    expect(phases()).toEqual(['work', 'begin', 'end', 'work']);
  });

  test('a retired election unlists it, and keeps its terms and its checkpoint', async ({ scene }) => {
    const site = await Deployment.in(scene);
    const effects: number[] = [];
    const consumeUpTo = async (last: number): Promise<Election> => {
      const election = site.candidate('billing');
      void election.run(consumer(effects, last));
      await until('the messages', () => effects.includes(last));
      return election;
    };
    const [remove] = commandLines('remove-election');
    const retired = await consumeUpTo(5);
    expect(await site.attempt(remove!)).toMatchObject({ code: 6 });
    await retired.close();
    await site.operate(remove!);
    expect((await site.attempt('tenure ls')).out).not.toContain('billing');
    const later = await consumeUpTo(10);
    expect([effects, (await later.leader()).term]).toEqual([range(1, 10), 2]);
    expect(await site.operate('tenure ls')).toContain('billing');
  });
});
