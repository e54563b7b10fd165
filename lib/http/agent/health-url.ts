/** The health check of a client of the agent. */
import https from 'node:https';
import { http } from '../../base/node-http.js';

/** Calls a URL on loopback. It uses no proxy, and follows no redirect, because both could lead to another host. */
export function isHealthy(url: string, signal: AbortSignal): Promise<boolean> {
  const { get } = url.startsWith('https:') ? https : http;
  return new Promise((resolve, reject) => {
    get(url, { agent: false, signal }, (response) => {
      const { statusCode = 0 } = response;
      resolve(statusCode >= 200 && statusCode < 300);
      response.destroy();
    }).on('error', reject);
  });
}
