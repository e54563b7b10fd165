/** A real document client without a socket: the test answers for the table. */
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocument } from '@aws-sdk/lib-dynamodb';
import { Fence } from '../../lib/candidate/fence/fence.js';

export const OK = [200, {}];
export const refusal = (__type: string) => [400, { __type, message: __type }];

/** @param reasons codes, or whole reasons */
export function cancelled(...reasons) {
  const CancellationReasons = reasons.map((reason) => (typeof reason === 'string' ? { Code: reason } : reason));
  const Message = `Transaction cancelled [${CancellationReasons.map(({ Code }) => Code).join(', ')}]`;
  return [400, { __type: 'TransactionCanceledException', Message, CancellationReasons }];
}

/** @param answer gets the request's number, from 1, and its body. It returns the status and the body of the reply */
export function answeredTable(answer: (n: number, request) => unknown = () => OK, marshallOptions = {}) {
  const sent = [];
  const handle = async ({ body }) => {
    const request = JSON.parse(typeof body === 'string' ? body : new TextDecoder().decode(body));
    const [statusCode, reply] = await answer(sent.push(request), request);
    return { response: { statusCode, headers: {}, body: Buffer.from(JSON.stringify(reply)) } };
  };
  const credentials = { accessKeyId: 'a', secretAccessKey: 'b' };
  const client = new DynamoDBClient({ region: 'us-east-1', credentials, requestHandler: { handle } });
  return { sent, documents: DynamoDBDocument.from(client, { marshallOptions }) };
}

export const fenceOf = (term = 1, election = 'billing'): Fence =>
  new Fence({ tableName: 'tenure', election, term, attempt: 'x', multiRegion: false });
