/** Tenure's own responses. Each says whether the request may have been executed. */
import type { ServerResponse } from 'node:http';

/** For a request that was neither sent nor executed. */
export function refuse(res: ServerResponse, status: 500 | 501 | 503, why: string): void {
  if (status === 503) res.setHeader('retry-after', '1');
  respond(res, status, 'no', `${why} The request was not executed.`);
}

/** For a request that was sent. */
export function reportUnknownOutcome(res: ServerResponse, status: 502 | 504): void {
  respond(res, status, 'unknown', 'The leader has not answered. The request may have been executed.');
}

function respond(res: ServerResponse, status: number, executed: 'no' | 'unknown', text: string): void {
  res.setHeader('tenure-executed', executed); // a logger's `getHeader()` would miss one that only `writeHead()` has
  res.writeHead(status, { 'content-type': 'text/plain', 'cache-control': 'no-store' });
  res.end(`${text}\n`);
}

/** Ends an unfinished response. To a client of HTTP/1.0, such as nginx, an orderly close would mark it as complete. */
export function breakOff(res: ServerResponse): void {
  try {
    if (res.headersSent && res.req.httpVersion === '1.0') res.socket?.resetAndDestroy();
  } catch {
    // Only a plain TCP socket can be reset.
  }
  res.destroy();
}
