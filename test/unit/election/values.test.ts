/** User input that reaches DynamoDB: values that an index rejects, mutable bytes, and lone surrogates. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { describe, expect, test as plain } from 'vitest';
import { checkId } from '../../../lib/candidate/candidate-id.js';
import { resolveOptions } from '../../../lib/election/options.js';
import { copyValue } from '../../../lib/lease/value.js';
import { until } from '../../support/until.js';
import { test } from '../../support/virtual-scene.js';

/** DynamoDB's error if an index has `value` as its key. The local engines do not check this. */
function refusing(client: DynamoDBClient): DynamoDBClient {
  const send = client.send.bind(client) as (command: object, options: object) => Promise<unknown>;
  const stub = async (
    command: { input: { ExpressionAttributeValues?: Record<string, { M?: unknown }> } },
    options: object,
  ) => {
    if (command.input.ExpressionAttributeValues?.[':value']?.M === undefined) return send(command, options);
    const message =
      'One or more parameter values were invalid: Type mismatch for Index Key value Expected: S Actual: M IndexName: by-value';
    throw Object.assign(new Error(message), { name: 'ValidationException' });
  };
  return Object.assign(client, { send: stub });
}

describe('a table with an index on `value`', () => {
  // Regression: the word "key" in the error was mistaken for a wrong table key. The value stayed in every heartbeat, so
  // none landed, and a healthy leader lost its term.
  test('rejects a value: the caller gets the error, and the term continues', async ({ scene }) => {
    const a = scene.candidate({ client: refusing(scene.client()) });
    const leadership = await a.lead();
    await expect(leadership.proclaim({ address: 'x' })).rejects.toMatchObject({
      code: 'RequestInvalid',
      permanent: false,
    });
    await leadership.proclaim('10.0.0.7');
    const beats = a.seen('heartbeat').length;
    await until('heartbeats continue', () => a.seen('heartbeat').length > beats + 1);
    leadership.assertHeld();
    expect((await a.office()).value).toBe('10.0.0.7');
    expect(a.seen('lost')).toEqual([]);
  });

  test("rejects a candidate's initial value: it leads without one", async ({ scene }) => {
    const a = scene.candidate({ client: refusing(scene.client()), value: { address: 'x' } });
    const leadership = await a.lead();
    leadership.assertHeld();
    expect((await a.office()).value).toBeUndefined();
  });
});

// Regression: a buffer was sent with its contents at the next heartbeat, not as it was proclaimed.
plain('bytes are copied at any depth', () => {
  const bytes = Buffer.from('abc');
  const copies = copyValue({ plain: bytes, list: [bytes], set: new Set([bytes]), map: { deep: bytes } });
  bytes.write('xyz');
  const abc = Uint8Array.from(Buffer.from('abc'));
  expect(copies).toEqual({ plain: abc, list: [abc], set: new Set([abc]), map: { deep: abc } });
});

// Regression: every request of such a candidate failed, which showed only in `error` events.
plain('a lone surrogate in an id is rejected', () => {
  expect(() => checkId('id', 'a\ud800')).toThrow(expect.objectContaining({ code: 'BadOption' }));
  expect(checkId('id', 'a🗳')).toBe('a🗳');
});

plain('`sharedConnections` without a client is refused', () => {
  const options = { name: 'billing', tableName: 'tenure' };
  expect(() => resolveOptions({ ...options, sharedConnections: true })).toThrow(
    expect.objectContaining({ code: 'BadOption', message: expect.stringContaining('`client`') }),
  );
});
