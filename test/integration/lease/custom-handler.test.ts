/** Clients with a custom request handler. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { expect, test as plain } from 'vitest';
import { leaseClientConfig } from '../../../lib/index.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';

ignoreStalls();

type Handler = DynamoDBClient['config']['requestHandler'];

/** A tracing wrapper around the SDK's handler, which also declares HTTP/1.1. */
class Tracing {
  readonly metadata = { handlerProtocol: 'http/1.1' };
  handled = 0;
  constructor(private readonly inner: Handler) {}
  handle(...args: Parameters<Handler['handle']>) {
    this.handled += 1;
    return this.inner.handle(...args);
  }
  updateHttpClientConfig(): void {}
  httpHandlerConfigs() {
    return {};
  }
}

// Regression: the wrapper was instantiated again with the wrong argument, so every request failed.
test("a client's custom handler is used unchanged", async ({ scene }) => {
  const theirs = scene.client();
  const tracing = new Tracing(theirs.config.requestHandler);
  const client = scene.table.clientAt(scene.table.endpoint, { requestHandler: tracing as unknown as Handler });
  scene.afterwards(() => client.destroy());
  const a = scene.candidate({ client });
  await a.lead({ signal: AbortSignal.timeout(10_000) });
  expect(tracing.handled).toBeGreaterThan(2);
});

plain.each([undefined, Number.NaN, 0, -5, 1.5, '1500', 900_001])('leaseClientConfig(%s) is refused', (ms) => {
  expect(() => leaseClientConfig(ms as number)).toThrow(expect.objectContaining({ code: 'BadOption' }));
});
