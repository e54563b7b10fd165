/** An HTTP client for the console's event stream and actions. */
import { expect } from 'vitest';
import { anySignal } from '../../../lib/base/latch.js';
import type { Console } from '../../../lib/console/console.js';
import { TOKEN } from './test-group.js';

export interface Message {
  event: string;
  data: Record<string, unknown>;
  id?: string;
}

/** The address of a page or a route, with the token of `url` unless `path` has one. */
export function addressAt(url: string, path: string): string {
  const address = new URL(path, url);
  if (!address.searchParams.has('token')) address.searchParams.set('token', new URL(url).searchParams.get('token')!);
  return address.href;
}

/** Reads a stream until `enough` returns true. */
export async function readFrom(
  shown: Console,
  path: string,
  enough: (seen: Message[]) => boolean,
  headers: Record<string, string> = {},
): Promise<Message[]> {
  const stop = new AbortController();
  const limit = AbortSignal.timeout(30_000);
  const answer = await fetch(addressAt(shown.viewUrl, path), { headers, signal: anySignal(stop.signal, limit).signal });
  expect(answer.status).toBe(200);
  const seen: Message[] = [];
  let text = '';
  for await (const chunk of answer.body!.pipeThrough(new TextDecoderStream())) {
    text += chunk;
    const parts = text.split('\n\n');
    text = parts.pop()!;
    seen.push(...parts.map(parse));
    if (enough(seen)) break;
  }
  stop.abort();
  return seen;
}

function parse(part: string): Message {
  const field = (key: string) => new RegExp(`^${key}: ?(.*)$`, 'm').exec(part)?.[1];
  return { event: field('event') ?? '', data: JSON.parse(field('data') ?? 'null'), id: field('id') };
}

export const facts = (seen: Message[], is: string) =>
  seen.filter(({ event, data }) => event === 'fact' && data.is === is);

interface Answer {
  readonly status: number;
  readonly said?: string;
  readonly error?: string;
}

export async function askOf(
  shown: Console,
  body: unknown,
  { token = TOKEN, text = JSON.stringify(body) } = {},
): Promise<Answer> {
  const answer = await fetch(new URL('/actions', shown.viewUrl), {
    method: 'POST',
    headers: { authorization: `Bearer ${token}` },
    body: text,
  });
  return { status: answer.status, ...((await answer.json()) as { said?: string; error?: string }) };
}
