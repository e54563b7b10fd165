/** An addition to server.ts for a balancer that learns of a shutdown only from its health check. */
import type { RequestListener } from 'node:http';
import { setTimeout as wait } from 'node:timers/promises';

// #region health-check
export function withHealthCheck(wrapped: RequestListener, noticeMs = 10_000) {
  let isLeaving = false;
  const listener: RequestListener = (req, res) => {
    if (req.url !== '/health') return wrapped(req, res);
    res.writeHead(isLeaving ? 503 : 200).end();
  };
  const leaveBalancer = async (): Promise<void> => {
    isLeaving = true;
    await wait(noticeMs); // the server still answers all other requests
  };
  return { listener, leaveBalancer };
}
// #endregion
