/** What waits in the memory of a gateway for its clients to read it. */
import type { Socket } from 'node:net';

/** So much may wait for any client: a full socket, and one more node. */
const OWN_BYTES = 2 << 20;
/** For all together that have more. The reads behind a write are answered at once, and may be a hundred of the largest nodes. */
const SHARED_BYTES = 128 << 20;

export class Backlog {
  readonly #behind = new Set<Socket>();

  /** More was written to this socket. If that is too much, those that are farthest behind are closed. */
  grown(socket: Socket): void {
    if (socket.writableLength <= OWN_BYTES) return;
    let bytes = 0;
    for (const one of [...this.#behind.add(socket)].sort((a, b) => a.writableLength - b.writableLength)) {
      if (one.destroyed || one.writableLength <= OWN_BYTES) this.#behind.delete(one);
      else {
        bytes += one.writableLength;
        if (bytes > SHARED_BYTES) one.destroy();
      }
    }
  }
}
