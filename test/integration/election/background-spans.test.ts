/** `suppressBackgroundSpans()` under OpenTelemetry's instrumentation of the AWS SDK and of HTTP. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from 'vitest';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { built, stallFreeEnv } from '../../support/built.js';
import { test } from '../../support/scene.js';

test("Tenure's requests make spans only in an open span, and the work keeps its own", async ({ scene }) => {
  const { endpoint, tableName } = scene.table;
  const args = [built('test/integration/election/traced-program.ts'), scene.name, tableName];
  const env = { ...process.env, ...engineEnv(endpoint), ...stallFreeEnv(endpoint) };
  const { stdout } = await promisify(execFile)(process.execPath, args, { env });
  expect(JSON.parse(stdout)).toEqual({
    boot: expect.arrayContaining(['boot > DynamoDB.UpdateItem']),
    unsent: 0,
    idle: [],
    untraced: [' > DynamoDB.ListTables', 'DynamoDB.ListTables > POST'],
    traced: expect.arrayContaining(['order > DynamoDB.UpdateItem', 'order > DynamoDB.ListTables']),
    undone: expect.arrayContaining(['boot > DynamoDB.UpdateItem']),
  });
});
