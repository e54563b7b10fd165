/** The cluster example as real processes: each member sees each join and leave once. */
import { afterEach, expect, test } from 'vitest';
import { Cluster, type Member } from '../../../lib/tasks/cluster/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from './program.js';

ignoreStalls();

afterEach(endPrograms);

/** The events that a process has printed for a member, such as `joined` and `left expired`. */
const printed = ({ output }: Program, { id }: Member): string[] =>
  output
    .split('\n')
    .map((line) => line.split(' '))
    .flatMap(([what, who, , ...why]) => (who === id ? [[what, ...why].join(' ').trim()] : []));

test('a member sees one peer crash after SIGKILL and another leave after SIGTERM', async () => {
  const { client, tableName, endpoint } = await freshTable();
  await using cluster = new Cluster({ name: 'shop', tableName, client });
  const ids = new Map<Program, Member>();
  const start = async () => {
    const program = new Program('cluster/member.ts', endpoint, { TENURE_TABLE: tableName });
    const isNew = ({ incarnation }: Member) => ![...ids.values()].some((known) => known.incarnation === incarnation);
    ids.set(program, await until('it has joined', async () => (await cluster.members()).find(isNew)));
    return program;
  };
  const [third, ended, killed] = [await start(), await start(), await start()];
  const changes: string[] = [];
  const crashes: string[] = [];
  const stop = new AbortController();
  const watching = (async () => {
    for await (const { what, member, why, crashed } of cluster.watch({ signal: stop.signal })) {
      if (crashed) crashes.push(member.id);
      changes.push([what, member.id, why].filter(Boolean).join(' '));
    }
  })();
  for (const program of ids.keys()) {
    await until('each has seen all of them', () => program.output.match(/^joined /gm)?.length === 3);
    expect(program.output).toContain('joined myself 10.0.0.7:8080');
  }
  killed.child.kill('SIGKILL');
  ended.child.kill('SIGTERM');
  expect(await ended.closed).toEqual({ code: 0, signal: null });
  const of = (program: Program) => ids.get(program)!;
  await until('the third has seen both leave', () => third.output.match(/^left /gm)?.length === 2);
  expect(printed(third, of(killed))).toEqual(['joined', 'left expired']);
  expect(printed(third, of(ended))).toEqual(['joined', 'left left']);
  expect((await cluster.members()).map(({ id }) => id)).toEqual([of(third).id]);
  await until('so has the watcher here', () => changes.length === 5);
  stop.abort();
  await watching;
  expect(crashes).toEqual([of(killed).id]);
  expect(changes.sort()).toEqual(
    [
      ...[...ids.values()].map(({ id }) => `joined ${id}`),
      `left ${of(killed).id} expired`,
      `left ${of(ended).id} left`,
    ].sort(),
  );
});
