/** A credentials file, and an endpoint that accepts only its latest token. The local engines check no signature. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Scene } from './scene.js';

export interface RotatingKeys {
  readonly env: NodeJS.ProcessEnv;
  readonly file: string;
  /** The token of each request, and `role` for each request for the host's role. */
  readonly seen: readonly unknown[];
  /** Writes the token to the file, and expires all others. */
  rotate(token: string): void;
}

/** Starts with the token `first`. The endpoint also stands in for SQS, and for the source of a container's role. */
export async function rotatingKeys(scene: Scene, profile = 'default'): Promise<RotatingKeys> {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-keys-'));
  const file = join(folder, 'credentials');
  const seen: unknown[] = [];
  let valid: string;
  const rotate = (token: string) => {
    valid = token;
    writeFileSync(file, `[${profile}]\naws_access_key_id=local\naws_secret_access_key=x\naws_session_token=${token}\n`);
  };
  const server = createServer((incoming, response) => {
    const { headers, url } = incoming;
    const token = headers['x-amz-security-token'];
    const answer = (status: number, body: object) => response.writeHead(status).end(JSON.stringify(body));
    seen.push(url === '/role' ? 'role' : token);
    if (url === '/role') return answer(200, ROLE);
    if (token !== valid) return answer(400, { __type: 'aws#ExpiredTokenException', message: 'The token is expired' });
    if (headers['x-amz-target']?.includes('AmazonSQS')) return answer(200, { MD5OfMessageBody: hash('md5', '{}') });
    const forwarded = request(scene.table.endpoint, { method: 'POST', headers }, (reply) =>
      reply.pipe(response.writeHead(reply.statusCode!, reply.headers)),
    );
    return incoming.pipe(forwarded).on('error', () => response.destroy());
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scene.afterwards(() => {
    server.close().closeAllConnections();
    rmSync(folder, { recursive: true });
  });
  rotate('first');
  const endpoint = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const env = {
    AWS_ACCESS_KEY_ID: undefined,
    AWS_SECRET_ACCESS_KEY: undefined,
    AWS_REGION: 'us-east-1',
    AWS_SHARED_CREDENTIALS_FILE: file,
    AWS_CONTAINER_CREDENTIALS_FULL_URI: `${endpoint}/role`,
    AWS_ENDPOINT_URL_DYNAMODB: endpoint,
    AWS_ENDPOINT_URL_SQS: endpoint,
  };
  return { env, file, seen, rotate };
}

const ROLE = { AccessKeyId: 'host', SecretAccessKey: 'x', Token: 'host', Expiration: '2999-01-01T00:00:00Z' };
