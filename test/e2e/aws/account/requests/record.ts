/** Loaded with `--import` before the run for an account: appends each signed request to the file `E2E_REQUESTS`. */
import { appendFileSync } from 'node:fs';
import { ClientRequest } from 'node:http';
import type { Sent } from './models.js';

const bodies = new WeakMap<ClientRequest, string>();

function record(request: ClientRequest): void {
  const header = (name: string) => request.getHeader(name)?.toString();
  const [, key, service] = /Credential=(\w+)\/\d+\/[\w-]+\/([\w-]+)\//.exec(header('authorization') ?? '') ?? [];
  // A function URL is Tenure's own API.
  if (key === undefined || service === undefined || header('host')?.includes('.lambda-url.')) return;
  const { method, path } = request;
  const sent: Sent = {
    service,
    method,
    path,
    target: header('x-amz-target'),
    contentType: header('content-type'),
    body: bodies.get(request) ?? '',
    isOwn: key === process.env.AWS_ACCESS_KEY_ID,
  };
  appendFileSync(process.env.E2E_REQUESTS!, `${JSON.stringify(sent)}\n`);
}

for (const name of ['write', 'end'] as const) {
  const original = ClientRequest.prototype[name];
  ClientRequest.prototype[name] = function (this: ClientRequest, ...args: unknown[]) {
    const [chunk] = args;
    if (typeof chunk === 'string' || chunk instanceof Uint8Array) {
      bodies.set(this, (bodies.get(this) ?? '') + Buffer.from(chunk).toString());
    }
    if (name === 'end') record(this);
    return Reflect.apply(original, this, args);
  };
}
