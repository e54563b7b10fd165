/**
 * Whatever a candidate writes to the table, the commands exit cleanly, print only bounded plain text, and still show
 * the other elections. The table is a mock server, because no engine would accept all of these items.
 */
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import * as fc from 'fast-check';
import { afterAll, beforeAll, expect, test } from 'vitest';
import { changeRow, changesOf } from '../../../lib/cli/commands/election/change.js';
import type { Item } from '../../../lib/dynamo/item.js';
import { LEADERSHIP_EVENTS } from '../../../lib/names/leadership-events.js';
import { changeOf } from '../../../lib/serverless/leadership-event.js';
import { fuzz } from '../../support/fuzz.js';
import { corrupted, INVISIBLE, texts, withInvisibleText } from '../../support/hostile.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { tenure } from './in-process.js';

ignoreStalls();

const SEED = Number(process.env.TENURE_SEED ?? Math.floor(Math.random() * 2 ** 31));
/** Each run executes commands, so there are few, and the seed varies instead. */
const RUNS = 30;
/** The limit on a command's output with one hostile record. */
const MAX_CHARS = 20_000;
const record = (): Item => ({
  format: { N: '1' },
  term: { N: '7' },
  beat: { N: '5' },
  holder: { S: 'ada' },
  attempt: { S: 'an-attempt' },
  leaseMs: { N: '10000' },
  renewMs: { N: '3000' },
  priority: { N: '0' },
  acquiredAt: { N: `${Date.now()}` },
  renewedAt: { N: `${Date.now()}` },
});

const hostile = corrupted(record);

let server: Server;
let evil: Item = {};
let evilName = 'evil';

/** A mock DynamoDB response. */
function mockResponse(operation: string | undefined): object {
  const item = { pk: { S: `election#${evilName}` }, sk: { S: 'leader' }, ...evil };
  const other = { pk: { S: 'election#healthy' }, sk: { S: 'leader' }, ...record() };
  if (operation === 'Scan') return { Items: [item, other] };
  if (operation === 'GetItem') return { Item: item };
  if (operation === 'Query') {
    const member = {
      order: { S: 'ring' },
      seq: { N: '1' },
      beat: { N: '1' },
      everyMs: { N: '900000' },
      joinedAt: { N: '1' },
    };
    const ids = [...Array(4_000).keys()].map((n) => ({ S: `candidate#${n}\u001b[2J` }));
    const aliveAt = { N: `${Date.now()}` };
    const items = ids.map((sk) => ({ ...member, priority: { N: '0' }, aliveAt, sk }));
    return { Items: [{ ...items[0], ...evil, sk: { S: 'candidate#evil' } }, ...items] };
  }
  return { Table: {} };
}

beforeAll(async () => {
  console.log(
    `[hostile records] seed ${SEED}; to repeat it: TENURE_SEED=${SEED} npx vitest run test/integration/cli/hostile-records.test.ts`,
  );
  server = createServer((request, response) => {
    const operation = request.headers['x-amz-target']?.toString().split('.').at(-1);
    request.resume().on('end', () => response.end(JSON.stringify(mockResponse(operation))));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => server.close());

/** Runs the CLI in this process, and returns all of its output. */
async function run(...args: string[]): Promise<string> {
  const { port } = server.address() as AddressInfo;
  const { out, err } = await tenure(...args, '--endpoint', `http://127.0.0.1:${port}`);
  return out + err;
}

const check = (output: string, max = MAX_CHARS) => {
  expect(output).not.toMatch(INVISIBLE);
  expect(output).not.toMatch(/^ {4}at |TypeError|RangeError/m);
  expect(output.length).toBeLessThan(max);
};

test('ls and status escape or report a hostile record, and still show the others', async () => {
  await fuzz(
    [hostile, fc.oneof(fc.constant('evil'), texts)],
    async (item, name) => {
      [evil, evilName] = [item, name];
      for (const command of ['ls', 'status']) {
        const output = await run(command);
        check(output);
        expect(output).toMatch(/^healthy/m);
      }
      const json = await run('ls', '--json');
      expect(json).not.toMatch(INVISIBLE);
      const rows: { election: string; holder?: string }[] = JSON.parse(json.split('\n')[0]!);
      expect(rows).toContainEqual(expect.objectContaining({ election: 'healthy' }));
      return rows.some(({ election, holder }) => election === name && holder !== undefined);
    },
    { seed: SEED, numRuns: RUNS, examples: [[withInvisibleText(record()), 'evil']] },
  );
});

test('status lists the first 50 of 4,000 hostile candidates, and all with --all', async () => {
  evilName = 'evil';
  await fuzz(
    [hostile],
    async (item) => {
      evil = item;
      const output = await run('status', 'evil');
      check(output);
      return /, then \.\.\. and [\d,]+ more\n/.test(output);
    },
    { seed: SEED, numRuns: 5, examples: [[withInvisibleText(record())]] },
  );
  evil = record();
  expect(await run('status', 'evil')).toMatch(/, then \.\.\. and 3,951 more\n/);
  expect(await run('status', 'evil', '--all')).toContain('3999\\u001b[2J');
});

test('hostile stream records become rows of text, or count as malformed', async () => {
  const transitions = Object.keys(LEADERSHIP_EVENTS).map((S) =>
    corrupted(() => ({ ...record(), term: { N: '8' }, previous: { S: 'ben' }, transition: { S } })),
  );
  const elected = withInvisibleText({ ...record(), term: { N: '8' }, transition: { S: 'elected' } });
  await fuzz(
    [hostile, fc.oneof(...transitions)],
    (OldImage, NewImage) => {
      const written = { dynamodb: { Keys: { pk: { S: 'election#evil' } }, OldImage, NewImage } };
      const change = changeOf(written);
      if ('malformed' in change) {
        check(change.malformed);
        return false;
      }
      const rows = changesOf(written, change).map(changeRow);
      for (const row of rows) {
        expect(row).toEqual([expect.any(String), expect.stringMatching(/^term \d+$/), expect.any(String)]);
      }
      return rows.length > 0;
    },
    { seed: SEED, numRuns: 1_000, examples: [[record(), elected]] },
  );
});
