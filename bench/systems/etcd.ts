/** A candidate of etcd's own election service, through its JSON gateway. */
import { Agent, type IncomingMessage, request } from 'node:http';
import { json } from 'node:stream/consumers';
import type { System } from './system.js';

const agent = new Agent({ keepAlive: true });

export const etcd: System = ({ name, port, leaseMs, heartbeatMs }, on) => {
  async function post<T>(path: string, body: object): Promise<T> {
    const response = await new Promise<IncomingMessage>((resolve, reject) => {
      const options = { host: '127.0.0.1', port, path: `/v3/${path}`, method: 'POST', agent };
      request(options, resolve).on('error', reject).end(JSON.stringify(body));
    });
    const reply = await json(response);
    if (response.statusCode !== 200) throw new Error(`etcd refused ${path}: ${JSON.stringify(reply)}`);
    return reply as T;
  }

  let lease = '';
  let leader: unknown;
  const campaign = async () => {
    ({ leader } = await post<{ leader: unknown }>('election/campaign', { name: btoa(name), lease }));
    on.elected();
  };
  const start = async () => {
    ({ ID: lease } = await post<{ ID: string }>('lease/grant', { TTL: leaseMs / 1000 }));
    setInterval(() => post('lease/keepalive', { ID: lease }).then(() => on.renewed?.()), heartbeatMs);
    await campaign();
  };
  void start();
  return {
    async resign() {
      on.lost('resigned');
      await post('election/resign', { leader });
      await campaign();
    },
    async close() {
      on.lost('closed');
      await post('lease/revoke', { ID: lease });
    },
  };
};
