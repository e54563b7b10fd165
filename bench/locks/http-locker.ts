/** A client of the lock routes, for work that ends before a second heartbeat is due. */
import { randomUUID } from 'node:crypto';
import type { Locker } from './lockers.js';

type Send = (path: string, request: RequestInit) => Response | Promise<Response>;

export function httpLocker(name: string, send: Send): Locker {
  async function post(route: string, body: object): Promise<{ term?: number }> {
    const text = JSON.stringify(body);
    const headers = { 'content-type': 'application/json', 'content-length': `${Buffer.byteLength(text)}` };
    const response = await send(`/locks/${name}/${route}`, { method: 'POST', headers, body: text });
    const answer = (await response.json()) as { term?: number; code?: string; detail?: string };
    if (!response.ok && answer.code !== 'Held') throw new Error(`${route} failed: ${answer.detail}`);
    return answer;
  }
  return async (key) => {
    const holder = { key, id: 'bench', attempt: randomUUID() };
    let term: number | undefined;
    while (term === undefined) ({ term } = await post('acquire', { ...holder, waitMs: 20_000 }));
    await post('heartbeat', { ...holder, term, beat: 1 });
    return async () => void (await post('resign', { ...holder, term, beat: 2 }));
  };
}
