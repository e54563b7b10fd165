/** The commands of the runbooks work as printed. */
import { UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { Election } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { updateAt } from './runbook-commands.js';

ignoreStalls();

const command = (marker: string, tableName: string, election: string) =>
  new UpdateItemCommand(updateAt(marker, tableName, election));

const timings = { leaseMs: 4_000 };
const work = (leadership: { signal: AbortSignal }) =>
  new Promise<void>((resolve) => leadership.signal.addEventListener('abort', () => resolve()));

describe.concurrent('manual writes', () => {
  test('a challenge makes the leader yield, and another leads', async () => {
    const { client, tableName } = await freshTable();
    const [a, b] = ['a', 'b'].map((id) => new Election({ name: 'asked', tableName, client, id, ...timings })) as [
      Election,
      Election,
    ];
    void a.run(work);
    await until('a leads', () => a.state === 'leading');
    void b.run(work);
    await client.send(command('challenge-leader', tableName, 'asked'));
    await until('b leads', async () => (await b.leader()).holder === 'b');
    expect(await b.leader()).toMatchObject({ term: 2, previous: 'a', reason: 'resigned' });
    await Promise.all([a.close(), b.close()]);
  });

  test('raising the term deposes the leader, and later terms continue above it', async () => {
    const { client, tableName } = await freshTable();
    await using a = new Election({ name: 'rewound', tableName, client, id: 'a', ...timings });
    const reasons: string[] = [];
    a.on('lost', ({ reason }) => reasons.push(reason));
    void a.run(work);
    await until('a leads', () => a.state === 'leading');
    await client.send(command('raise-term', tableName, 'rewound'));
    await until('a term above', async () => (await a.leader()).term === 4_712 && a.state === 'leading');
    expect(reasons).toEqual(['superseded']);
    await expect(client.send(command('raise-term', tableName, 'rewound'))).rejects.toThrow(/conditional/);
  });

  test('a fence in an empty table makes the first term start above it', async () => {
    const { client, tableName } = await freshTable();
    await client.send(command('write-fence', tableName, 'replaced'));
    await using a = new Election({ name: 'replaced', tableName, client, id: 'a', ...timings });
    void a.run(work);
    await until('a leads', () => a.state === 'leading');
    expect((await a.leader()).term).toBe(4_712);
  });
});
