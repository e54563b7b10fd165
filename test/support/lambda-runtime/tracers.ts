/** The real Sentry, OpenTelemetry and pino, which a function preloads as it would a layer. Each starts a thread. */
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { installPackages } from '../install-packages.js';
import type { Deployment } from './deployment.js';

const DEPENDENCIES = {
  '@opentelemetry/api': '1.10.0',
  '@opentelemetry/exporter-trace-otlp-http': '0.303.0',
  '@opentelemetry/instrumentation': '0.303.0',
  '@opentelemetry/instrumentation-http': '0.303.0',
  '@opentelemetry/sdk-trace': '3.2.0',
  '@sentry/node': '11.32.0',
  pino: '10.4.0',
};

/** Sentry and the exporter send only to `COLLECTOR`. */
const PRELOADS = {
  'Sentry.mjs': `
    import { init } from '@sentry/node';
    init({ dsn: 'http://key@' + process.env.COLLECTOR + '/1' });`,
  'OpenTelemetry.mjs': `
    import { register } from 'node:module';
    import { trace } from '@opentelemetry/api';
    import { OTLPTraceExporter } from '@opentelemetry/exporter-trace-otlp-http';
    import { registerInstrumentations } from '@opentelemetry/instrumentation';
    import { HttpInstrumentation } from '@opentelemetry/instrumentation-http';
    import { BatchSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
    register('@opentelemetry/instrumentation/hook.mjs', import.meta.url);
    const exporter = new OTLPTraceExporter({ url: 'http://' + process.env.COLLECTOR + '/v1/traces' });
    trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new BatchSpanProcessor({ exporter })] }));
    registerInstrumentations({ instrumentations: [new HttpInstrumentation()] });`,
  'pino.mjs': `
    import { isMainThread } from 'node:worker_threads';
    import pino from 'pino';
    if (isMainThread) {
      const logger = pino({ transport: { target: 'pino/file', options: { destination: 1 } } });
      process.on('uncaughtExceptionMonitor', () => logger.fatal('The last line of pino'));
    }`,
};

export type Tracer = 'Sentry' | 'OpenTelemetry' | 'pino';

export const installTracers = (): Promise<string> => installPackages('tracers', DEPENDENCIES, PRELOADS);

export interface Collector extends Disposable {
  /** The bodies of the requests that it has received. */
  readonly received: readonly string[];
}

/** Makes the heartbeaters preload a tracer, and starts its collector on loopback. */
export async function trace({ heartbeaters }: Deployment, tracer: Tracer): Promise<Collector> {
  const preload = join(await installTracers(), `${tracer}.mjs`);
  const received: string[] = [];
  const server = createServer(async (request, response) => {
    received.push(await text(request).catch(() => '')); // its sender may die
    response.end('{}');
  });
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const COLLECTOR = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  for (const { variables } of heartbeaters)
    Object.assign(variables, { COLLECTOR, NODE_OPTIONS: `${variables.NODE_OPTIONS ?? ''} --import "${preload}"` });
  return { received, [Symbol.dispose]: () => server.close().closeAllConnections() };
}
