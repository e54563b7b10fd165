/**
 * A proxy that shields an engine with permissive CORS from web pages. The engine listens on a random one of 16 million
 * loopback addresses, where a page cannot find it. Programs connect through the proxy, which rejects browsers.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { isFree, type Server, type ServerOptions, startServer } from './server.js';

const NAMES = ['127.0.0.1', 'localhost'] as const;
/** Browsers send one of these headers with every request to localhost, and a page cannot suppress them. */
const BROWSER_HEADERS = /^(origin|sec-fetch-[a-z]+):/im;
const MAX_HEAD_BYTES = 65_536;
const REFUSAL = 'This database does not accept requests from web pages.\n';

/** Starts the server behind a proxy on 127.0.0.1, and resolves when it responds. */
export async function startBehindOriginGuard({ port = 0, ...options }: ServerOptions): Promise<Server> {
  if (port !== 0 && !(await isFree(port, NAMES[0]))) {
    throw new Error(`${options.title} cannot listen on port ${port} of 127.0.0.1, which is taken. Choose another.`);
  }
  const randomHost = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  // macOS has only 127.0.0.1 on its loopback interface. There the random port is all that hides the engine.
  const host = (await isFree(0, randomHost)) ? randomHost : NAMES[0];
  const server = await startServer({ ...options, host });
  const target = new URL(server.endpoint);
  const sockets = new Set<Socket>();
  // Like the engine, the proxy must not keep this process alive.
  const track = (socket: Socket) => {
    sockets.add(socket.unref());
    socket.on('error', () => {}).once('close', () => sockets.delete(socket));
    return socket;
  };
  const proxy = createServer({ noDelay: true }, async (client) => {
    const head = await readHeaders(track(client));
    if (client.destroyed) return;
    if (!isFromProgram(head)) {
      const length = Buffer.byteLength(REFUSAL);
      client.end(`HTTP/1.1 403 Forbidden\r\ncontent-length: ${length}\r\nconnection: close\r\n\r\n${REFUSAL}`);
      return;
    }
    // Later requests on this connection come from the same program, so they are not inspected.
    const engine = track(connect({ host, port: Number(target.port), noDelay: true }));
    engine.write(head);
    client.pipe(engine).pipe(client);
    client.once('close', () => engine.destroy());
    engine.once('close', () => client.destroy());
    // The engine has exited. Stop listening, so that clients see a refused connection too.
    engine.once('error', ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && proxy.close());
  });
  proxy.listen(port, NAMES[0]);
  await once(proxy, 'listening').catch(async (error) => {
    await server.stop();
    throw error;
  });
  proxy.unref();
  return {
    endpoint: `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`,
    pid: server.pid,
    untilExit: server.untilExit,
    async stop() {
      proxy.close();
      for (const socket of sockets) socket.destroy();
      await server.stop();
    },
  };
}

/** Reads until the headers of the first request are complete. */
async function readHeaders(socket: Socket): Promise<Buffer> {
  let head = Buffer.alloc(0);
  while (!socket.destroyed && !head.includes('\r\n\r\n') && head.length < MAX_HEAD_BYTES) {
    const part = socket.read() as Buffer | null;
    if (part !== null) head = Buffer.concat([head, part]);
    else await Promise.race([once(socket, 'readable'), once(socket, 'close')]).catch(() => {});
  }
  return head;
}

function isFromProgram(request: Buffer): boolean {
  const [head = ''] = request.toString('latin1').split('\r\n\r\n');
  const host = /^host: *([^:\r\n]+)/im.exec(head)?.[1]?.trim().toLowerCase();
  return host !== undefined && NAMES.some((name) => name === host) && !BROWSER_HEADERS.test(head);
}
