/** The manual lists the metrics of OpenTelemetry and Prometheus. */
import { expect, onTestFinished, test } from 'vitest';
import { measureElections } from '../../../lib/election/metrics.js';
import { PrometheusMeter } from '../../../lib/http/server/prometheus.js';
import { instrumentLocks } from '../../../lib/opentelemetry/index.js';
import { measureTasks } from '../../../lib/tasks/workforce/pool/metrics.js';
import { TestWorld } from '../../../lib/testing/index.js';
import { tableAt } from '../../support/markers.mjs';
import { startSdk } from '../../support/metrics-sdk.js';

const listed = (marker: string, row: RegExp) => [...tableAt(marker).matchAll(row)].map(([, name]) => name);

test('the metrics of elections, jobs and tasks', () => {
  const meter = new PrometheusMeter();
  measureElections(meter)();
  measureTasks(meter)();
  const names = meter.families().map(({ name }) => name);
  expect(listed('prometheus-metrics', /^\| `tenure\.[\w.]+` \| `(\w+)`/gm)).toEqual(names);
});

test('the metrics of locks', async () => {
  const { meterProvider, exported } = startSdk();
  onTestFinished(instrumentLocks({ meterProvider }));
  const world = new TestWorld();
  const mutex = world.candidate('ada').mutex({ name: 'orders', key: 'a', onError: () => {} });
  await world.settle(mutex.run(() => {}));
  await world.settle(
    world
      .candidate('ben')
      .once({ name: 'charges', key: 'a' })
      .run(() => {}, { safeToRepeat: true }),
  );
  const names = (await exported()).map(({ descriptor }) => descriptor.name);
  expect(['lock-metrics', 'once-metrics'].flatMap((marker) => listed(marker, /^\| `(tenure\.[\w.]+)`/gm))).toEqual(
    names,
  );
});
