/** The console of `npm start` over HTTP: actions on processes, and the resulting events. */
import { isDeepStrictEqual } from 'node:util';
import { afterAll, beforeAll, describe, expect, inject, onTestFinished, test } from 'vitest';
import { localSource, openLocalConsole } from '../../../demo/console/local-source.js';
import { CandidateGroup } from '../../../demo/election/candidate-group.js';
import { type Console, startConsole } from '../../../lib/console/console.js';
import { Election } from '../../../lib/index.js';
import { until } from '../../support/until.js';
import { addressAt, askOf, facts, type Message, readFrom } from './console-client.js';
import { startTestGroup, type TestGroup, TOKEN } from './test-group.js';

const TITLE = 'an engine of the tests';

let local: TestGroup;
let shown: Console;

/** The console generates the token, and includes it in its URL. */
const token = () => new URL(shown.url).searchParams.get('token') ?? '';
const act = (action: string, id: string) => askOf(shown, { action, election: local.election, id }, { token: token() });
const read = (enough: (seen: Message[]) => boolean) => readFrom(shown, `/events?token=${token()}`, enough);

/** The latest event of each candidate. */
const candidates = (seen: Message[]) =>
  new Map(facts(seen, 'candidate').map(({ data }) => [data.id as string, data] as const));

const standby = () => until('a standby', () => local.group.alive.find(({ status }) => status === 'standby'));

beforeAll(async () => {
  local = await startTestGroup({ candidates: 3, leaseMs: 8_000, endpoint: inject('engines').main.endpoint });
  const { group, client } = local;
  shown = await openLocalConsole({ group, client, title: TITLE });
  await until('a leader', () => group.leader);
});

afterAll(async () => {
  await shown?.close();
  await local?.close();
});

describe('the console of local candidates', () => {
  test('uses a free port, names the engine, and lists the processes', async () => {
    const other = await openLocalConsole({ group: local.group, client: local.client, title: TITLE });
    try {
      expect(other.port).not.toBe(shown.port);
      expect(other.url).not.toContain(token());
    } finally {
      await other.close();
    }
    const seen = await read((all) => candidates(all).size === 3 && facts(all, 'heartbeat').length > 0);
    expect(seen[0]?.data).toMatchObject({ title: TITLE, mayAct: true });
    expect(seen[0]?.data.actions).toEqual(expect.arrayContaining(['kill', 'cut', 'join', 'end', 'add']));
    expect([...candidates(seen).keys()].sort()).toEqual(local.group.all.map(({ id }) => id).sort());
    const { leader } = local.group;
    expect(facts(seen, 'term').at(-1)?.data).toMatchObject({ election: local.election, holder: leader?.id });
  });

  test("serves the election's checkpoint", async () => {
    const { tableName, client } = local;
    const operator = new Election({ name: 'with-a-checkpoint', tableName, client });
    onTestFinished(() => operator.close());
    await operator.setCheckpoint(7);
    const group = new CandidateGroup({ ...local.group.options, election: operator.name });
    onTestFinished(() => group.close());
    const other = await openLocalConsole({ group, client, title: TITLE });
    onTestFinished(() => other.close());
    const ask = async (name: string) => (await fetch(addressAt(other.viewUrl, `/checkpoint?election=${name}`))).json();
    await until('the checkpoint', async () => isDeepStrictEqual(await ask(operator.name), { value: '7' }));
    expect(await ask('unwatched')).toEqual({ value: null });
  });

  test('closing it does not affect the candidates', async () => {
    const { group } = local;
    const before = group.listenerCount('report');
    const other = await openLocalConsole({ group, client: local.client, title: TITLE });
    expect(group.listenerCount('report')).toBe(before + 1);
    await other.close();
    expect(group.listenerCount('report')).toBe(before);
    const leader = await until('a leader', () => group.leader);
    const { heartbeats } = leader;
    await until('its heartbeats', () => leader.heartbeats > heartbeats);
  });
});

describe('actions on a process', () => {
  test('partitions and reconnects it, and reports both', async () => {
    const member = await standby();
    const name = `${member.id} (process ${member.pid})`;
    expect(await act('cut', member.id)).toEqual({ status: 200, said: `${name} is partitioned` });
    expect(member).toMatchObject({ isCutOff: true, isAlive: true });
    const cut = await read((all) => candidates(all).get(member.id)?.isCutOff === true);
    expect(facts(cut, 'note').map(({ data }) => data.text)).toContain(`${name} is partitioned`);
    expect(await act('cut', member.id)).toEqual({ status: 409, error: `${member.id} is already partitioned.` });
    expect(await act('join', member.id)).toEqual({ status: 200, said: `${name} is reconnected` });
    await read((all) => candidates(all).get(member.id)?.isCutOff === false);
    expect(await act('join', member.id)).toEqual({ status: 409, error: `${member.id} is not partitioned.` });
  });

  test('logs only the first error of a partitioned process', async () => {
    const member = await standby();
    const complaints = (all: Message[]) =>
      facts(all, 'note').filter(({ data }) => data.text === `${member.id} reports an error`).length;
    // A tick follows all pending events.
    const isAll = (all: Message[]) => all.some(({ event }) => event === 'tick');
    const before = complaints(await read(isAll));
    let errors = 0;
    const count = (_: unknown, report: { is: string }) => {
      if (report.is === 'error') errors += 1;
    };
    local.group.on('report', count);
    await act('cut', member.id);
    await until('three errors of the process', () => errors >= 3);
    local.group.off('report', count);
    expect(complaints(await read(isAll))).toBe(before + 1);
    await act('join', member.id);
    await until('a standby again', () => member.status === 'standby');
  });

  test('stops it gracefully, and rejects further actions on it', async () => {
    const leader = await until('a leader', () => local.group.leader);
    await standby();
    const { said } = await act('end', leader.id);
    expect(said).toContain(`leader of term ${leader.term}, is asked to shut down`);
    const seen = await read((all) => candidates(all).get(leader.id)?.status === 'left');
    expect(facts(seen, 'vacancy').at(-1)?.data).toMatchObject({ term: leader.term, reason: 'resigned' });
    for (const action of ['cut', 'pause', 'kill']) {
      expect(await act(action, leader.id)).toEqual({ status: 409, error: `${leader.id} has already exited.` });
    }
    expect((await act('cut', 'nobody')).error).toContain('There is no candidate "nobody"');
  });

  test('offers no partition for an engine behind TLS', async () => {
    const { options } = local.group;
    const group = new CandidateGroup({ ...options, endpoint: 'https://dynamodb.eu-central-1.amazonaws.com' });
    const source = localSource({ group, client: local.client, title: TITLE });
    expect(source.actions).toContain('kill');
    expect(source.actions).not.toContain('cut');
    const other = await startConsole({ source, port: 0, token: TOKEN });
    try {
      const { status, error } = await askOf(other, { action: 'cut', election: options.election, id: 'ada' });
      expect(status).toBe(409);
      expect(error).toContain('"cut" is not available here');
    } finally {
      await other.close();
    }
  });
});
