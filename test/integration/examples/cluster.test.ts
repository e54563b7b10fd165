/** The members of the example, as real processes: all see each join and leave once, and the table says the same. */
import { afterEach, expect, test } from 'vitest';
import { Cluster, type Member } from '../../../lib/cluster/index.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from './program.js';

afterEach(endPrograms);

/** What a process has printed of a member: `joined`, `left expired`. */
const printed = ({ output }: Program, { id }: Member): string[] =>
  output
    .split('\n')
    .map((line) => line.split(' '))
    .flatMap(([what, who, , ...why]) => (who === id ? [[what, ...why].join(' ').trim()] : []));

test('three members join; one is killed and one ends by SIGTERM: the third sees both leave, each for its reason', async () => {
  const { client, tableName, endpoint } = await freshTable();
  await using cluster = new Cluster({ name: 'shop', tableName, client });
  const ids = new Map<Program, Member>();
  const start = async () => {
    const program = new Program('cluster/member.ts', endpoint, { TENURE_TABLE: tableName });
    const isNew = ({ incarnation }: Member) => ![...ids.values()].some((known) => known.incarnation === incarnation);
    ids.set(program, await until('it has joined', async () => (await cluster.members()).find(isNew)));
    return program;
  };
  // The first one is the registrar, as a rule. Were it killed, two leases would have to run out, one after the other.
  const [third, ended, killed] = [await start(), await start(), await start()];
  const changes: string[] = [];
  const stop = new AbortController();
  const watching = (async () => {
    for await (const { what, member, why } of cluster.watch({ signal: stop.signal })) {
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
  expect(changes.sort()).toEqual(
    [
      ...[...ids.values()].map(({ id }) => `joined ${id}`),
      `left ${of(killed).id} expired`,
      `left ${of(ended).id} left`,
    ].sort(),
  );
});
