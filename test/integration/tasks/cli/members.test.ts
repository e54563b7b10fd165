/** `tenure members` and `tenure member`: their text, their JSON, and the effect of an override. */
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect } from 'vitest';
import { Cluster, type JoinOptions } from '../../../../lib/tasks/cluster/index.js';
import { ignoreStalls } from '../../../support/ignore-stalls.js';
import type { Scene } from '../../../support/scene.js';
import { until } from '../../../support/until.js';
import { test } from '../../cli/cli.js';

ignoreStalls();

/** A cluster with these members, in this process. */
async function clusterOf(scene: Scene, ...members: JoinOptions[]): Promise<Cluster> {
  const { client, tableName } = scene.table;
  const cluster = new Cluster({ name: scene.name, tableName, client });
  scene.afterwards(() => cluster.close());
  for (const member of members) await cluster.join(member);
  return cluster;
}

const WEB = { id: 'web-1', address: '10.0.0.7:8080', zone: 'a', metadata: { version: '3' } };

describe.concurrent('members', () => {
  test('are listed in a table, and as JSON', async ({ cli, scene }) => {
    const nobody = await cli.runInProcess(['members', scene.name]);
    expect(nobody).toMatchObject({ code: 0, out: '', err: expect.stringContaining('has no members') });
    const cluster = await clusterOf(scene, WEB, { id: 'web-2', status: 'starting' });
    const { code, out } = await cli.run(['members', scene.name]);
    expect(code).toBe(0);
    const [head, ...rows] = out.trimEnd().split('\n');
    expect(head).toMatch(/^ID +STATUS +ADDRESS +ZONE +FOR +METADATA$/);
    expect(rows[0]).toMatch(/^web-1 +up +10\.0\.0\.7:8080 +a +\d.* version=3$/);
    expect(rows[1]).toMatch(/^web-2 +starting +- +- +\d/);
    const listed = JSON.parse((await cli.runInProcess(['members', scene.name, '--json'])).out);
    expect(listed).toEqual(JSON.parse(JSON.stringify(await cluster.members())));
  });

  test('can be marked down by an operator, and up again', async ({ cli, scene }) => {
    const cluster = await clusterOf(scene, WEB);
    const down = await cli.run(['member', 'down', scene.name, 'web-1', '--why', 'its disk is full']);
    expect(down).toMatchObject({
      code: 0,
      err: '',
      out: expect.stringContaining(`tenure member up ${scene.name} web-1`),
    });
    expect(await cluster.members({ status: 'down' })).toHaveLength(1);
    expect((await cli.runInProcess(['members', scene.name])).err).toMatch(
      /^An operator set web-1 to down .* ago: its disk is full\n$/,
    );
    const draining = await cli.runInProcess(['member', 'draining', scene.name, 'web-1', '--json']);
    expect(JSON.parse(draining.out)).toEqual({ id: 'web-1', status: 'draining', override: 'draining' });
    const up = await cli.runInProcess(['member', 'up', scene.name, 'web-1', '--json']);
    expect(JSON.parse(up.out)).toEqual({ id: 'web-1', status: 'up', override: null });
    const unknown = await cli.runInProcess(['member', 'down', scene.name, 'web-9']);
    expect(unknown).toMatchObject({ code: 0, err: expect.stringContaining('has no member web-9') });
    expect((await cli.runInProcess(['members', scene.name])).err).toMatch(
      /^An operator set web-9 \(not currently a member\) to down/,
    );
    expect((await cli.runInProcess(['member', 'down', scene.name])).code).toBe(2);
    expect((await cli.runInProcess(['members', 'no such name'])).code).toBe(2);
  });

  test('--departed lists who has left, when and why', async ({ cli, scene }) => {
    const departed = (...flags: string[]) => cli.runInProcess(['members', scene.name, '--departed', ...flags]);
    const cluster = await clusterOf(scene, WEB);
    expect(await departed()).toMatchObject({ code: 0, out: '', err: expect.stringContaining('no recent departure') });
    const before = Date.now();
    await (await cluster.join({ id: 'web-2', zone: 'b' })).leave();
    const [first] = await until('the departure', async () => {
      const found = JSON.parse((await departed('--json')).out);
      return found.length > 0 && found;
    });
    expect(first).toMatchObject({ member: { id: 'web-2' }, why: 'left', crashed: false });
    expect(first.at).toBeGreaterThanOrEqual(before);
    expect((await departed()).out).toMatch(/^ID +REASON +LOGGED +ADDRESS +ZONE\nweb-2 +left +\S+Z +- +b\n$/);
    expect((await departed('--watch')).code).toBe(2);
  });

  test('--watch prints each change until it is interrupted', async ({ cli, scene }) => {
    const cluster = await clusterOf(scene, WEB);
    const watch = cli.start(['members', scene.name, '--watch']);
    const programs = cli.start(['members', scene.name, '--watch', '--json']);
    await watch.waitForOutput('joined   web-1  up  10.0.0.7:8080  a  version=3', 'out');
    await programs.waitForOutput('"what":"joined"', 'out');
    const other = await cluster.join({ id: 'web-2' });
    await watch.waitForOutput('joined   web-2', 'out');
    await other.leave();
    await watch.waitForOutput('left     web-2  left', 'out');
    await until('the same as JSON', () => programs.out.trim().split('\n').length === 3);
    for (const one of [watch, programs]) one.kill('SIGINT');
    expect((await watch.ended).code).toBe(0);
    const changes = (await programs.ended).out
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line));
    expect(changes.map(({ what, why, gap }) => ({ what, why, gap }))).toEqual([
      { what: 'joined', gap: false },
      { what: 'joined', gap: false },
      { what: 'left', why: 'left', gap: false },
    ]);
  });

  test('are shown as escaped text, and a malformed one does not hide the others', async ({ cli, scene }) => {
    await clusterOf(scene, { ...WEB, metadata: { name: '\u001b[2J\u202e' } });
    const sk = { S: 'member#\u001b]0;evil\u0007#x' };
    const Item = { pk: { S: `cluster#${scene.name}` }, sk, term: { S: 'one' } };
    await scene.table.client.send(new PutItemCommand({ TableName: scene.table.tableName, Item }));
    const { code, out, err } = await cli.runInProcess(['members', scene.name]);
    expect(code).toBe(1);
    expect(out).toContain('name=\\u001b[2J\\u202e');
    expect(err).toContain('`format` must be');
    for (const text of [out, err]) expect(text).not.toMatch(/[^\P{C}\n]/u);
  });
});
