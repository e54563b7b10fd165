/** What operators and monitors ask a gateway over HTTP: ZooKeeper's commands, its metrics for Prometheus, and whether it serves. */
import { Hono } from 'hono';
import { ADMIN_COMMANDS, answerCommand } from '../zookeeper/server/admin.js';
import type { Context } from '../zookeeper/server/context.js';
import { COUNTERS, metrics } from '../zookeeper/server/statistics.js';

/** @param isClosing whether this gateway is about to end: a load balancer sends it no more clients then */
export function adminApp(head: Context, isClosing: () => boolean): Hono {
  const app = new Hono();
  app.get('/health', (c) => {
    const isServing = head.cell.isServing && !isClosing();
    return c.json({ serving: isServing }, isServing ? 200 : 503);
  });
  app.get('/metrics', (c) => c.text(prometheusText(head)));
  app.get('/commands', (c) => c.json({ commands: ADMIN_COMMANDS.map(([name]) => name) }));
  app.get('/commands/:name', (c) => {
    const answer = answerCommand(c.req.param('name'), head);
    if (answer === undefined) return c.json({ error: 'There is no such command; /commands lists them.' }, 404);
    return c.json(answer.body, answer.isServing ? 200 : 503);
  });
  return app;
}

/** By the names under which ZooKeeper gives them to Prometheus, so that its dashboards work. */
function prometheusText(head: Context): string {
  const figures = Object.entries({ serving: Number(head.cell.isServing), ...metrics(head) });
  const lines = figures.flatMap(([name, value]) =>
    typeof value === 'number' ? [`# TYPE ${name} ${COUNTERS.has(name) ? 'counter' : 'gauge'}`, `${name} ${value}`] : [],
  );
  return `${lines.join('\n')}\n`;
}
