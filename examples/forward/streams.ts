/** Additions to server.ts for a service with long responses, and for logging the responses that Tenure itself sends. */
import type { IncomingMessage, RequestListener, Server, ServerResponse } from 'node:http';
import type { Election } from 'tenure';

// #region end-stream
export function streamEvents(res: ServerResponse, stopping: AbortSignal): void {
  const timer = setInterval(() => res.write(`data: ${Date.now()}\n\n`), 1_000);
  const end = (): void => {
    clearInterval(timer);
    stopping.removeEventListener('abort', end);
    res.end(); // also after the client has left: only this tells the drain that the handler has finished
  };
  res.writeHead(200, { 'content-type': 'text/event-stream' }).flushHeaders();
  res.once('close', end);
  stopping.addEventListener('abort', end);
  if (stopping.aborted) end();
}
// #endregion

// #region close-connections
export async function shutDown(election: Election, server: Server, graceMs = 20_000): Promise<void> {
  await election.close();
  server.close();
  setTimeout(() => server.closeAllConnections(), graceMs).unref();
}
// #endregion

// #region log-responses
export const logged =
  (wrapped: RequestListener, log: (line: string) => void = console.warn): RequestListener =>
  (req: IncomingMessage, res: ServerResponse) => {
    res.once('finish', () => {
      const executed = res.getHeader('tenure-executed');
      if (executed !== undefined) log(`${req.method} ${req.url}: ${res.statusCode}, executed: ${executed}`);
    });
    return wrapped(req, res);
  };
// #endregion
