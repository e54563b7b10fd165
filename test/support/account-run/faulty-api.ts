/** Runs the checks of the lease API against the real API, behind a stand-in for its function URL that has a fault. */
import { type TransactWriteItem, UpdateItemCommand } from '@aws-sdk/client-dynamodb';
import { vi } from 'vitest';
import { leaseApi } from '../../../lib/http/index.js';
import { httpLock } from '../../e2e/aws/account/access/http-lock.js';
import { LOCK } from '../../e2e/aws/account/access/roles.js';
import { takeover } from '../../e2e/aws/account/access/takeover.js';
import type { Cloud } from '../../e2e/aws/cloud.js';
import { Environment } from '../../e2e/aws/environment.js';
import { type Answer, Caller } from '../../e2e/aws/lease-api/caller.js';
import { type Line, Report } from '../../e2e/aws/report.js';
import { ELECTION, onlyWhoMay, wholeLife } from '../../e2e/aws/scenarios/lease-api.js';
import * as signed from '../../e2e/aws/signed.js';
import { required } from '../required-faults.js';
import type { TestTable } from '../table.js';

type Signer = 'nobody' | 'forger' | 'worker' | 'other';
type Body = Answer['body'];
type Serve = (body?: Body, path?: string) => Promise<Answer>;

export interface ApiFault {
  readonly url?: string;
  /** Whom IAM lets through. Default: the worker. */
  readonly admits?: readonly Signer[];
  /** Replaces the routes whose paths end in these keys. `serve` asks the real API. */
  readonly routes?: Readonly<Record<string, (body: Body, serve: Serve) => Answer | Promise<Answer>>>;
  readonly transact?: () => Promise<unknown>;
}

const credentialsOf = (accessKeyId: string): signed.Credentials => ({ accessKeyId, secretAccessKey: 'secret' });

/** On virtual time, the same key gives the same signature again. */
function signerOf(asked: Parameters<typeof signed.sign>[0]): Signer {
  const { authorization = '', ...headers } = asked.headers;
  const id = /Credential=(\w+)/.exec(authorization)?.[1];
  if (id === undefined) return 'nobody';
  const expected = signed.sign({ ...asked, headers }, 'lambda', credentialsOf(id), signed.REGION);
  return expected.headers.authorization === authorization ? (id as Signer) : 'forger';
}

function functionUrl({ client, tableName }: TestTable, fault: ApiFault): typeof signed.exchange {
  const { admits = ['worker'], routes = {} } = fault;
  const replaced = Object.entries(routes).map(([end, route]) => ({ end, route: required(route) }));
  const { app } = leaseApi({ client, tableName, elections: [ELECTION], locks: [LOCK] });
  return async (_, asked) => {
    if (!admits.includes(signerOf(asked))) return { status: 403, text: '{"Message":"Forbidden"}' };
    const serve: Serve = async (body, path = asked.path) => {
      const post = { method: 'POST', headers: { 'content-type': 'application/json' }, body: JSON.stringify(body) };
      const response = await app.request(path, body && post);
      return { status: response.status, body: (await response.json()) as Body };
    };
    const sent = asked.body === '' ? undefined : JSON.parse(asked.body);
    const route = replaced.find(({ end }) => asked.path.endsWith(end))?.route;
    const { status, body } = await (route ? route(sent, serve) : serve(sent));
    return { status, text: JSON.stringify(body) };
  };
}

export async function checkApi(table: TestTable, fault: ApiFault): Promise<Line[]> {
  // The table in memory has no `ConditionCheck`, so an update evaluates the condition.
  const evaluate = ({ ConditionCheck: check }: TransactWriteItem) => {
    const ExpressionAttributeNames = { ...check!.ExpressionAttributeNames, '#absent': 'absent' };
    const update = { ...check!, ExpressionAttributeNames, UpdateExpression: 'REMOVE #absent' };
    return table.client.send(new UpdateItemCommand(update));
  };
  const { url = `https://id.lambda-url.${signed.REGION}.on.aws/` } = fault;
  const transact = fault.transact === undefined ? evaluate : required(fault.transact);
  using _exchange = vi.spyOn(signed, 'exchange').mockImplementation(functionUrl(table, fault));
  // With an endpoint, no request could go to the URL's own host.
  const account = { region: signed.REGION, endpoint: table.endpoint };
  const cloud = { account, assume: async (role: string) => credentialsOf(role) } as Cloud;
  const world = new Environment(cloud, new Report(() => {}));
  const callerOf = (role: Signer) => new Caller(cloud, url, credentialsOf(role));
  const api = { url, worker: callerOf('worker'), other: callerOf('other'), workerArn: 'worker' };
  await onlyWhoMay(world, api);
  await takeover(world.report, api.worker, await wholeLife(world, api));
  await httpLock(world.report, api.worker, async (item) => transact(item));
  return world.report.lines;
}
