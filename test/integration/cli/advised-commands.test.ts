/** A command that the CLI advises has the connection that its message is about. */
import { PutItemCommand } from '@aws-sdk/client-dynamodb';
import { expect } from 'vitest';
import { keyIn } from '../../../lib/cells/cell/storage/place.js';
import { test } from './cli.js';
import { argsFor, workWith } from './dev-project.js';

test("`tenure dev --work` names its own engine, and nothing of the shell's", async ({ cli }) => {
  const dev = cli.start([...argsFor(cli, workWith()), '--candidates', '1'], { env: { AWS_PROFILE: 'staging' } });
  const [, endpoint] = await dev.waitFor(/is listening on (\S+),/, 'err');
  const [, command] = await dev.waitFor(/`(tenure failover [^`]*)`/, 'err');
  expect(command).toBe(`tenure failover dev --table tenure --region us-east-1 --endpoint ${endpoint}`);
});

test("an error of the library has the command's endpoint", async ({ cli, scene }) => {
  const { client, tableName, endpoint } = scene.table;
  const damaged = keyIn({ client, tableName, name: scene.name }, 'head');
  await client.send(new PutItemCommand({ TableName: tableName, Item: damaged }));
  const { err } = await cli.runInProcess(['cell', 'ls', scene.name]);
  expect(err).toMatch(
    new RegExp(`\`tenure cell \\w+ --cell ${scene.name} --table ${tableName} .*--endpoint ${endpoint}\``),
  );
});
