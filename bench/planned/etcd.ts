/** A candidate of etcd's own election service, through its JSON gateway. */
import { Agent, type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import type { StartContender } from './contender.js';

const agent = new Agent({ keepAlive: true });
const base64 = (text: string): string => Buffer.from(text).toString('base64');

export async function post<T>(port: number, path: string, body: object): Promise<T> {
  const response = await new Promise<IncomingMessage>((resolve, reject) => {
    const options = { host: '127.0.0.1', port, path: `/v3/${path}`, method: 'POST', agent };
    request(options, resolve).on('error', reject).end(JSON.stringify(body));
  });
  const reply = await json(response);
  if (response.statusCode !== 200) throw new Error(`etcd refused ${path}: ${JSON.stringify(reply)}`);
  return reply as T;
}

export const etcd: StartContender = async ({ id, name, port }, on) => {
  const { ID: lease } = await post<{ ID: string }>(port, 'lease/grant', { TTL: 3_600 });
  let leader: unknown;
  const campaign = async () => {
    ({ leader } = await post<{ leader: unknown }>(port, 'election/campaign', { name: base64(name), lease }));
    on.elected();
  };
  void campaign();
  on.ready();
  return {
    write: () => post(port, 'election/proclaim', { leader, value: base64(id) }),
    async resign() {
      on.lost();
      await post(port, 'election/resign', { leader });
      await campaign();
    },
  };
};
