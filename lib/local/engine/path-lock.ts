/** An exclusive lock on a path among the processes of this machine. It is a listening socket, so a crash cannot leave it held. */
import { hash } from 'node:crypto';
import { once } from 'node:events';
import { rm } from 'node:fs/promises';
import { connect, createServer, type Server } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

/** @returns the function that releases the lock, or undefined if the lock is held already */
export async function lockPath(
  path: string,
  platform: NodeJS.Platform = process.platform,
): Promise<(() => void) | undefined> {
  const name = `tenure-${hash('sha256', path).slice(0, 24)}`;
  // Abstract sockets and named pipes disappear with their process. A socket file stays behind, and refuses connections.
  const transient = { linux: `\0${name}`, win32: `\\\\.\\pipe\\${name}` }[platform as string];
  const address = transient ?? join(tmpdir(), `${name}.sock`);
  let server = await listen(address);
  if (server === undefined && transient === undefined && (await isStale(address))) {
    await rm(address, { force: true });
    server = await listen(address);
  }
  return server && (() => void server.close());
}

async function listen(address: string): Promise<Server | undefined> {
  const server = createServer((socket) => socket.destroy()).unref();
  try {
    await once(server.listen(address), 'listening');
    return server;
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'EADDRINUSE') return undefined;
    throw error;
  }
}

async function isStale(address: string): Promise<boolean> {
  const socket = connect(address);
  try {
    await once(socket, 'connect');
    return false;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code === 'ECONNREFUSED';
  } finally {
    socket.destroy();
  }
}
