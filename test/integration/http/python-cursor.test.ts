import { join } from 'node:path';
import { expect } from 'vitest';
import { packageRoot } from '../../../lib/base/package-root.js';
import { engineEnv } from '../../../lib/local/engine/engine.js';
import { codeAt } from '../../support/markers.mjs';
import { ensurePython } from '../../support/python.js';
import { test } from '../../support/scene.js';
import { PYTHONPATH, run } from './client-processes.js';
import { agentHost } from './hosts.js';

const requirements = join(packageRoot(), 'clients/python/tests/requirements.txt');
const packages = { title: 'boto3', folder: 'python-boto3', requirements, modules: ['boto3'] };
const python = await ensurePython(packages, console.log);

const STEP = codeAt('python-cursor');
const PROGRAM = `
import sys, boto3
from tenure import Lease
${STEP}
url, name, table = sys.argv[1:]
dynamodb = boto3.client("dynamodb", region_name="us-east-1")
total = {"TableName": table, "Key": {"pk": {"S": name}, "sk": {"S": "total"}}}
add = {"Update": {**total, "UpdateExpression": "ADD n :one", "ExpressionAttributeValues": {":one": {"N": "1"}}}}
feed = lambda cursor: (cursor + 1, [add])

def refusal(term, read_feed):
    try:
        step(term, dynamodb, table, read_feed)
    except dynamodb.exceptions.TransactionCanceledException as error:
        return [reason["Code"] for reason in error.response["CancellationReasons"]].index("ConditionalCheckFailed")

def overtaken(cursor):
    step(second, dynamodb, table, feed)
    return feed(cursor)

with Lease(url, name, "a").acquire() as first:
    step(first, dynamodb, table, feed)
with Lease(url, name, "b").acquire() as second:
    print(refusal(first, feed), refusal(second, overtaken), refusal(second, feed))
print(dynamodb.get_item(**total, ConsistentRead=True)["Item"]["n"]["N"])
`;

test("the manual's cursor over HTTP refuses an earlier term and an overtaken step", async ({ scene }) => {
  const { url } = await agentHost(scene);
  const { endpoint, tableName } = scene.table;
  const env = { ...engineEnv(endpoint), AWS_PROFILE: undefined, PYTHONPATH };
  const program = run(scene, python, ['-c', PROGRAM, url, scene.name, tableName], env);
  await program.ended;
  expect(program.output).toBe('0 1 None\n3\n');
});
