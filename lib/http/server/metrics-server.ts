/** Serves the metrics of this process's elections at `/metrics`. It is read-only, and has no authentication. */
import { Hono } from 'hono';
import { HTTPException } from 'hono/http-exception';
import type { Meter } from '../../base/meter.js';
import { measureElections } from '../../election/metrics.js';
import { REFUSAL_STATUS, type Refuse, RequestGuard } from './guard.js';
import { drain, LOOPBACK, listen } from './listen.js';
import { type MetricFamily, metricsResponse, PrometheusMeter } from './prometheus.js';

export interface MetricsServer extends AsyncDisposable {
  /** The URL to scrape. */
  readonly url: string;
  /** For the command's own metrics. */
  readonly meter: Meter;
}

/** Reads metrics at the time of a scrape. They replace the meter's of the same name. It must not reject. */
export type Collect = () => Promise<readonly MetricFamily[]>;

/** @throws TenureError `BadOption` if it cannot listen */
export async function startMetricsServer(host: string, port: number, collect?: Collect): Promise<MetricsServer> {
  const meter = new PrometheusMeter();
  const app = new Hono();
  // On other addresses, scrapers use host names that this process cannot know.
  if (LOOPBACK.has(host)) app.use(new RequestGuard({ names: LOOPBACK, anyAddress: true, refuse }).checkSource);
  app.get('/metrics', async () => {
    const collected = (await collect?.()) ?? [];
    const measured = meter.families().filter(({ name }) => collected.every((family) => family.name !== name));
    return metricsResponse([...measured, ...collected]);
  });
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
