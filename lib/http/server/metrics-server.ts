/** Serves the metrics of this process's elections at `/metrics`. It is read-only, and has no authentication. */
import { Hono } from 'hono';
import { HTTPException } from 'hono/http-exception';
import { type Meter, measureElections } from '../../election/metrics.js';
import { REFUSAL_STATUS, type Refuse, RequestGuard } from './guard.js';
import { drain, LOOPBACK, listen } from './listen.js';
import { metricsResponse, PrometheusMeter } from './prometheus.js';

export interface MetricsServer extends AsyncDisposable {
  /** The URL to scrape. */
  readonly url: string;
  /** For the command's own metrics. */
  readonly meter: Meter;
}

/** @throws TenureError `BadOption` if it cannot listen */
export async function startMetricsServer(host: string, port: number): Promise<MetricsServer> {
  const meter = new PrometheusMeter();
  const app = new Hono();
  // On other addresses, scrapers use host names that this process cannot know.
  if (LOOPBACK.has(host)) app.use(new RequestGuard({ names: LOOPBACK, anyAddress: true, refuse }).checkSource);
  app.get('/metrics', () => metricsResponse(meter.families()));
  const { server, url } = await listen('The metrics server', app, host, port);
  const stop = measureElections(meter);
  return {
    url: `${url}/metrics`,
    meter,
    [Symbol.asyncDispose]: () => {
      stop();
      return drain(server);
    },
  };
}

const refuse: Refuse = (code, message) => new HTTPException(REFUSAL_STATUS[code], { message });
