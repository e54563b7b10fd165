/**
 * A door before an engine that answers pages of every origin. The engine listens on a loopback address that is drawn for each
 * run, out of 16 million, where no page finds it; programs come through the door, and browsers are turned away there.
 */
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { type AddressInfo, connect, createServer, type Socket } from 'node:net';
import { isFree, type Server, type ServerOptions, startServer } from './server.js';

const NAMES = ['127.0.0.1', 'localhost'] as const;
/** Browsers send one of these with every request to this machine, and no page can leave them out. */
const OF_A_BROWSER = /^(origin|sec-fetch-[a-z]+):/im;
const MOST_HEAD_BYTES = 65_536;
const REFUSAL = 'Web pages may not ask this database: it is for programs on this machine.\n';

/** Starts the server behind a door on 127.0.0.1, and resolves when it answers there. */
export async function startBehindDoor({ port = 0, ...options }: ServerOptions): Promise<Server> {
  if (port !== 0 && !(await isFree(port, NAMES[0]))) {
    throw new Error(`${options.title} was to listen on port ${port} of 127.0.0.1, which is taken. Choose another.`);
  }
  const drawn = `127.${randomInt(1, 255)}.${randomInt(256)}.${randomInt(1, 255)}`;
  // macOS has only 127.0.0.1 on its loopback interface. There the random port is all that hides the engine.
  const host = (await isFree(0, drawn)) ? drawn : NAMES[0];
  const server = await startServer({ ...options, host });
  const far = new URL(server.endpoint);
  const sockets = new Set<Socket>();
  // As the engine itself, the door keeps no process alive.
  const keep = (socket: Socket) => {
    sockets.add(socket.unref());
    socket.on('error', () => {}).once('close', () => sockets.delete(socket));
    return socket;
  };
  const door = createServer({ noDelay: true }, async (near) => {
    const head = await headOf(keep(near));
    if (near.destroyed) return;
    if (!isOfAProgram(head)) {
      const length = Buffer.byteLength(REFUSAL);
      near.end(`HTTP/1.1 403 Forbidden\r\ncontent-length: ${length}\r\nconnection: close\r\n\r\n${REFUSAL}`);
      return;
    }
    // What follows on the connection is of the same program.
    const engine = keep(connect({ host, port: Number(far.port), noDelay: true }));
    engine.write(head);
    near.pipe(engine).pipe(near);
    near.once('close', () => engine.destroy());
    engine.once('close', () => near.destroy());
    // It has ended by itself: nothing is there any more, and so it looks.
    engine.once('error', ({ code }: NodeJS.ErrnoException) => code === 'ECONNREFUSED' && door.close());
  });
  door.listen(port, NAMES[0]);
  await once(door, 'listening').catch(async (error) => {
    await server.stop();
    throw error;
  });
  door.unref();
  return {
    endpoint: `http://127.0.0.1:${(door.address() as AddressInfo).port}`,
    pid: server.pid,
    untilExit: server.untilExit,
    async stop() {
      door.close();
      for (const socket of sockets) socket.destroy();
      await server.stop();
    },
  };
}

/** What came until the first request's head was complete. */
async function headOf(socket: Socket): Promise<Buffer> {
  let head = Buffer.alloc(0);
  while (!socket.destroyed && !head.includes('\r\n\r\n') && head.length < MOST_HEAD_BYTES) {
    const part = socket.read() as Buffer | null;
    if (part !== null) head = Buffer.concat([head, part]);
    else await Promise.race([once(socket, 'readable'), once(socket, 'close')]).catch(() => {});
  }
  return head;
}

function isOfAProgram(request: Buffer): boolean {
  const [head = ''] = request.toString('latin1').split('\r\n\r\n');
  const host = /^host: *([^:\r\n]+)/im.exec(head)?.[1]?.trim().toLowerCase();
  return host !== undefined && NAMES.some((name) => name === host) && !OF_A_BROWSER.test(head);
}
