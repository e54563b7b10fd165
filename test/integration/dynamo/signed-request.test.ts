/** A request that is signed here and sent by another: it does what it says, and goes the way that the client would go. */
import { Agent as HttpAgent, request as httpRequest } from 'node:http';
import { Agent as HttpsAgent } from 'node:https';
import { DynamoDBClient, type DynamoDBClientConfig } from '@aws-sdk/client-dynamodb';
import { describe, expect, test } from 'vitest';
import { type SignedRequest, signedRequest } from '../../../lib/dynamo/signed-request.js';
import { DynamoLeaseStore } from '../../../lib/lease/dynamodb.js';
import { electionPlace } from '../../../lib/lease/key.js';
import { AT, by, officeOf, onEachEngine, Stage } from '../../support/lease.js';
import { freshTable } from '../../support/table.js';

const CREDENTIALS = { accessKeyId: 'id', secretAccessKey: 'secret' };

const burial = (client: DynamoDBClient, tableName = 't', election = 'billing'): Promise<SignedRequest> =>
  signedRequest(client, (sender) =>
    new DynamoLeaseStore(sender, tableName, electionPlace(election)).bury({ ...by(officeOf('a')), at: AT }),
  );

/** As anybody can send it who has neither the SDK nor credentials. @returns the status */
const send = ({ hostname, port, path, headers, body }: SignedRequest) =>
  new Promise<number | undefined>((resolve, reject) => {
    const sent = httpRequest({ hostname, port, path, headers, method: 'POST' }, (answer) => {
      answer.resume().on('end', () => resolve(answer.statusCode));
    });
    sent.on('error', reject).end(body);
  });

onEachEngine('a signed request', (endpoint) => {
  test('is not sent by the one that signs it, and does what it says when another sends it, once', async () => {
    const stage = new Stage(await freshTable(endpoint));
    await stage.held();
    const request = await burial(stage.table.client, stage.table.tableName, stage.name);
    expect((await stage.store.read())?.holder).toBe('a');
    expect(await send(request)).toBe(200);
    expect(await stage.store.read()).toMatchObject({ term: 1, reason: 'crashed', dead: true });
    expect(await send(request)).toBe(400); // the condition holds no more
  });
});

describe('its way to the table', () => {
  const routed = async (config: Partial<DynamoDBClientConfig>) => {
    const { tls, proxy } = await burial(
      new DynamoDBClient({ endpoint: 'https://127.0.0.1:1', region: 'eu-west-1', credentials: CREDENTIALS, ...config }),
    );
    return { tls, proxy };
  };

  test('is plain by default', async () => {
    expect(await routed({})).toEqual({ tls: {}, proxy: undefined });
  });

  test('has the certificates of the client, as text', async () => {
    const httpsAgent = new HttpsAgent({ ca: [Buffer.from('one'), 'two'], cert: Buffer.from('mine'), maxSockets: 3 });
    const { tls } = await routed({ requestHandler: { httpsAgent } });
    expect(tls).toEqual({ ca: ['one', 'two'], cert: 'mine' });
  });

  test("leads through the client's proxy", async () => {
    class HttpsProxyAgent extends HttpsAgent {
      readonly proxy = new URL('http://proxy.internal:3128');
    }
    const { proxy } = await routed({ requestHandler: { httpsAgent: new HttpsProxyAgent() } });
    expect(proxy).toBe('http://proxy.internal:3128/');
  });

  test('cannot be passed on if only an agent of another make knows it', async () => {
    class Tunnel extends HttpAgent {}
    const config = { endpoint: 'http://127.0.0.1:9', requestHandler: { httpAgent: new Tunnel() } };
    await expect(routed(config)).rejects.toMatchObject({
      code: 'BadOption',
      message: expect.stringContaining('proxy'),
    });
  });
});
