/** A pre-signed request can be sent by another process, with the client's connection settings. */
import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { type SignedRequest, signedRequest } from '../../../lib/dynamo/signed-request.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionKeys } from '../../../lib/lease/key.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { AT, by, LeaseFixture, onEachEngine, ownershipOf } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';

ignoreStalls();

const CREDENTIALS = { accessKeyId: 'id', secretAccessKey: 'secret' };

const burial = (client: DynamoDBClient, tableName = 't', election = 'billing'): Promise<SignedRequest> =>
  signedRequest(client, (sender) =>
    new DynamoLeaseStore(sender, tableName, electionKeys(election)).releaseCrashed({ ...by(ownershipOf('a')), at: AT }),
  );

/** Sends it without the SDK or credentials. @returns the HTTP status */
const send = ({ hostname, port, path, headers, body }: SignedRequest) =>
  new Promise<number | undefined>((resolve, reject) => {
    const sent = httpRequest({ hostname, port, path, headers, method: 'POST' }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode));
    });
    sent.on('error', reject).end(body);
  });

onEachEngine('a signed request', (endpoint) => {
  test('is not sent when it is signed, and takes effect once when another process sends it', async () => {
    const stage = new LeaseFixture(await freshTable(endpoint));
    await stage.held();
    const request = await burial(stage.table.client, stage.table.tableName, stage.name);
    expect((await stage.store.read())?.holder).toBe('a');
    expect(await send(request)).toBe(200);
    expect(await stage.store.read()).toMatchObject({ term: 1, reason: 'crashed', dead: true });
    expect(await send(request)).toBe(400); // the condition no longer holds
  });
});

describe('its connection settings', () => {
  const routed = async (config: Partial<DynamoDBClientConfig>) => {
    const { tls, proxy } = await burial(
      new DynamoDBClient({ endpoint: 'https://127.0.0.1:1', region: 'eu-west-1', credentials: CREDENTIALS, ...config }),
    );
    return { tls, proxy };
  };

  test('are empty by default', async () => {
    expect(await routed({})).toEqual({ tls: {}, proxy: undefined });
  });

  test("include the client's certificates as strings", async () => {
    const httpsAgent = new HttpsAgent({ ca: [Buffer.from('one'), 'two'], cert: Buffer.from('mine'), maxSockets: 3 });
    const { tls } = await routed({ requestHandler: { httpsAgent } });
    expect(tls).toEqual({ ca: ['one', 'two'], cert: 'mine' });
  });

  test("include the client's proxy", async () => {
    class HttpsProxyAgent extends HttpsAgent {
      readonly proxy = new URL('http://proxy.internal:3128');
    }
    const { proxy } = await routed({ requestHandler: { httpsAgent: new HttpsProxyAgent() } });
    expect(proxy).toBe('http://proxy.internal:3128/');
  });

  test('cannot be taken from a custom agent', async () => {
    class Tunnel extends HttpAgent {}
    const config = { endpoint: 'http://127.0.0.1:9', requestHandler: { httpAgent: new Tunnel() } };
    await expect(routed(config)).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringContaining('proxy'),
    });
  });
});
