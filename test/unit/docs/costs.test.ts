/** The tables of docs/operating/costs.md are what the arithmetic says. */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { METRICS } from '../../../lib/names/metrics.js';
import {
  always,
  cellTable,
  cheaperFrom,
  cloudWatch,
  clusterOnAws,
  clusterTable,
  DEFAULT,
  demoWork,
  dollars,
  elsewhere,
  fargate,
  freeTicks,
  MINUTES,
  PRICES,
  rollCall,
  roster,
  SYNC_A_SECOND,
  tables,
} from '../../support/costs.js';

/** Padding and line breaks of a page do not matter. */
const unpadded = (markdown: string) => markdown.replace(/-{2,}/g, '---').replace(/\s+/g, ' ');
const read = (path: string) => unpadded(readFileSync(new URL(`../../../${path}`, import.meta.url), 'utf8'));
const text = read('docs/operating/costs.md');

test.each(Object.entries(tables()))('the table `%s`', (_, table) => {
  expect(text).toContain(unpadded(table));
});

test('the sums that are named in the text', () => {
  expect(text).toContain(`At 256 MB leading costs ${dollars(always({ ...DEFAULT, memoryMb: 256 }).items.leading)}`);
  expect(text).toContain(`one write every 5 s: ${dollars(demoWork('always'))} a month`);
  expect(text).toContain(`one write a minute: ${dollars(demoWork('duty'))}`);
  expect(text).toContain(`enough for ${freeTicks()} functions`);
  const sent = DEFAULT.candidates * MINUTES * PRICES.tick;
  expect(text).toContain(`${dollars(sent)} of the ${dollars(always(DEFAULT).items.ticks)} is never billed`);
  expect(text).toContain(`All seventeen would be ${dollars(Object.keys(METRICS).length * PRICES.metric)}`);
  const { 'roll call': called, metric, logs } = rollCall();
  expect(text).toContain(
    `the roll is called for ${dollars(called)}, its metric is ${dollars(metric)}, its logs ${dollars(logs)}`,
  );
  expect(text).toContain(`Each candidate pays ${dollars(roster())}`);
  expect(cloudWatch('duty', false, DEFAULT).logs).toBeLessThan(cloudWatch('duty', true, DEFAULT).logs);
});

test('the page of clusters has the table of a cluster', () => {
  expect(read('docs/guides/cluster.md')).toContain(unpadded(clusterTable()));
});

test('the page of clusters on AWS has what they cost besides', () => {
  const page = read('docs/cluster-on-aws.md');
  const { registrar, metrics, alarms, idle, hour, instead } = clusterOnAws();
  expect(page).toContain(
    `the function is ${dollars(registrar)}, its seven metrics ${dollars(metrics)}, the alarms ${dollars(alarms)}`,
  );
  expect(page).toContain(`${dollars(idle)} a month while nothing is due, and ${dollars(hour)} for each hour of work`);
  expect(page).toContain(`costs ${dollars(instead)} a month`);
});

test('the pages of cells say what they cost, and from when on three servers cost less', () => {
  const [onAws, zookeeper] = ['cell-on-aws', 'zookeeper'].map((page) => read(`docs/${page}.md`));
  expect(onAws).toContain(unpadded(cellTable()));
  expect(onAws).toContain(`From ${cheaperFrom()} writes a second on`);
  expect(onAws).toContain(`${dollars(fargate(2))} a month, whatever they do`);
  expect(onAws).toContain(`but for \`sync\`: ${dollars(SYNC_A_SECOND)} a month for one a second`);
  expect(zookeeper).toContain(`about ${cheaperFrom()} writes a second`);
});

test('the page of functions names what leading costs elsewhere', () => {
  const functions = read('docs/guides/lambda.md');
  const { microVm, durable } = elsewhere(DEFAULT);
  expect(functions).toContain(`heartbeaters leads for ${dollars(always(DEFAULT).items.leading)} a month`);
  expect(functions).toContain(`(0.25 vCPU, 0.5 GB) costs ${dollars(microVm)}`);
  expect(functions).toContain(
    `$${PRICES.durableOperation * 1e6} per million: one for each heartbeat would add ${dollars(durable)}`,
  );
});

test('the README names the same sums', () => {
  const readme = read('README.md');
  for (const row of tables().months!.split('\n').slice(2)) {
    for (const cost of row.match(/\$[\d.]+/g)!) expect(readme).toContain(cost);
  }
});
