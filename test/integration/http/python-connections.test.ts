/** The connections that tenure.py keeps. The server answers each request with the number of its connection. */
import { once } from 'node:events';
import { writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import { createServer as createTlsServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { describe, expect } from 'vitest';
import { certificate } from '../../support/certificate.js';
import { type Scene, test } from '../../support/scene.js';
import { folder } from './client-processes.js';
import { python } from './python-program.js';

const TLS = certificate();
const PRELUDE = `
log.disabled = True  # client-faults.test.ts checks the warnings
now = 0
time.time = lambda: now
time.monotonic = lambda: 0
post = lambda what="ok": Lease(api, "e", "c", token="t").post(what, {}, 60)
`;

async function listen(scene: Scene, server: Server): Promise<number> {
  await once(server.listen(0, '127.0.0.1'), 'listening');
  scene.afterwards(() => server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function numberingServer(scene: Scene) {
  const sockets: Socket[] = [];
  let hangs = false;
  const server = createTlsServer({ ...TLS, keepAliveTimeout: 0 }, async (request, response) => {
    await text(request);
    const { socket, headers } = request;
    const what = request.url!.split('/').at(-1);
    const isKept = sockets.includes(socket);
    if (!isKept) sockets.push(socket);
    if (what === 'hang') hangs = true;
    else if (what === 'hangs') response.end(`${hangs}`);
    else if (what === 'fail' || (what === 'reset' && isKept) || headers['proxy-authorization']) socket.destroy();
    else response.end(`${sockets.indexOf(socket) + 1}`, () => what === 'close' && socket.end());
  });
  const env = { SSL_CERT_FILE: join(folder(scene), 'cert.pem') };
  writeFileSync(env.SSL_CERT_FILE, TLS.cert);
  return { server, env, url: `https://localhost:${await listen(scene, server)}` };
}

describe.concurrent('a connection', () => {
  test.for([
    ['is kept', 'print(post(), post())', '1 1'],
    ['is replaced if the server closes it', 'print(post("close"), post(), post("reset"), post())', '1 2 3 3'],
    ['is replaced only once', 'post()\ntry: post("fail")\nexcept OSError: print(post())', '3'],
    ['outlasts a heartbeat, but no freeze', 'for now in (0, 3, 60): print(post())', '1\n1\n2'],
    ['stays with the parent of a fork', 'post()\nif os.fork(): os.wait()\nprint(post())', '2\n1'],
    [
      'that is busy delays nobody',
      'threading.Thread(target=post, args=["hang"], daemon=True).start()\nwhile not post("hangs"): pass\nprint("ok")',
      'ok',
    ],
    [
      'needs a trusted certificate',
      'del os.environ["SSL_CERT_FILE"]\ntry: post()\nexcept OSError as error: print(error.reason.reason)',
      'CERTIFICATE_VERIFY_FAILED',
    ],
  ] as const)('%s', async ([, program, expected], { scene }) => {
    const { url, env } = await numberingServer(scene);
    expect((await python(scene, url, PRELUDE + program, env)).output).toBe(`${expected}\n`);
  });

  test('goes through a proxy with a login, unless no_proxy names the host', async ({ scene }) => {
    const { server, url } = await numberingServer(scene);
    const seen: string[] = [];
    const proxy = createServer((request, response) => {
      seen.push(`${request.url} ${request.headers['proxy-authorization']}`);
      response.end('0');
    }).on('connect', (request, socket) => {
      seen.push(`${request.url} ${request.headers['proxy-authorization']}`);
      socket.write('HTTP/1.1 200 OK\r\n\r\n');
      server.emit('connection', socket);
    });
    const address = `me:p%40ss@127.0.0.1:${await listen(scene, proxy)}`;
    const host = `api.test:${new URL(url).port}`;
    const program = `
import socket, ssl
resolve = socket.getaddrinfo
socket.getaddrinfo = lambda _, *rest: resolve("127.0.0.1", *rest)
ssl._create_default_https_context = ssl._create_unverified_context
for api in ("http://${host}", api): print(post(), post())
os.environ["no_proxy"] = "api.test"
print(post())`;
    const env = { http_proxy: address, https_proxy: `http://${address}/`, no_proxy: '' };
    expect((await python(scene, `https://${host}`, PRELUDE + program, env)).output).toBe('0 0\n1 1\n2\n');
    const plain = `http://${host}/elections/e/ok`;
    expect(seen).toEqual([plain, plain, host].map((target) => `${target} Basic ${btoa('me:p@ss')}`));
  });
});
