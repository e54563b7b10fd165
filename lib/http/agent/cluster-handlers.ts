/** The agent's handlers for clusters and worker pools. */
import type { Context } from 'hono';
import { streamSSE } from 'hono/streaming';
import { show, TenureError } from '../../base/errors.js';
import { JsonText } from '../../base/json-text.js';
import { anySignal, type ReadonlyLatch } from '../../base/latch.js';
import type { Paused, Priority, SubmitOptions, Workforce } from '../../tasks/workforce/index.js';
import { reasonOf } from '../../tasks/workforce/operator/explain.js';
import { unparsed } from '../../tasks/workforce/operator/overview.js';
import type { TaskRecord } from '../../tasks/workforce/store/task-record.js';
import { invalid, Problem } from '../api/problem.js';
import { bodyOf, queryOf, validate } from '../api/request-parsing.js';
import type { RequestOf, ResponseOf } from '../api/routes.js';
import type { ApiTable } from '../api/table.js';
import { withCallId } from './call-id.js';
import { nextChanges, streamChanges } from './cluster-changes.js';
import { CLUSTER_ROUTES as ROUTES } from './cluster-routes.js';
import { CLUSTER_PATH } from './cluster-schemas.js';
import { AgentMembers } from './members.js';
import { type ClusterSettings, ServedClusters } from './served-clusters.js';
import { bodyKeeping, exactJson } from './task-json.js';

type Handlers = Record<keyof typeof ROUTES, (c: Context) => Promise<Response>>;

export interface AgentClusters {
  readonly handlers: Handlers;
  /** Ends the memberships of all clients. */
  close(): Promise<void>;
}

const clusterOf = (c: Context) => validate(CLUSTER_PATH.cluster, c.req.param('cluster'), "The cluster's name");
const poolOf = (c: Context) => validate(CLUSTER_PATH.pool, c.req.param('pool'), "The pool's name");
const keyOf = (c: Context) => validate(CLUSTER_PATH.key, c.req.param('key'), "The task's key");

/** @param closing ends all long polls and streams */
export function agentClusters(table: ApiTable, settings: ClusterSettings, closing: ReadonlyLatch): AgentClusters {
  const clusters = new ServedClusters(table, settings);
  const members = new AgentMembers(table, clusters, settings.report);
  const inPool = <T>(c: Context, run: (pool: Workforce) => Promise<T>) =>
    clusters.use(clusterOf(c), async (served) => run(await served.pool(poolOf(c))));
  const working = (c: Context, program: string) => members.of(clusterOf(c), program).working(poolOf(c));
  /** Responds with the outcome of an operator's action on one task. */
  const act = (c: Context, outcome: string, action: (pool: Workforce) => Promise<boolean>) =>
    inPool(c, async (pool) => {
      const key = keyOf(c);
      const isApplied = await action(pool);
      return c.json({ key, [outcome]: isApplied, reason: await reasonOf(pool.context, key, isApplied) });
    });
  return {
    handlers: {
      members: async (c) => {
        const filter: RequestOf<'MembersQuery'> = queryOf(c, ROUTES.members.query);
        const cluster = clusterOf(c);
        const found = await clusters.use(cluster, (served) => served.cluster.members(filter));
        return c.json({ cluster, members: found });
      },
      changes: async (c) => {
        const request: RequestOf<'ChangesQuery'> = queryOf(c, ROUTES.changes.query);
        const cluster = clusterOf(c);
        if (!c.req.header('accept')?.includes('text/event-stream')) {
          return c.json(
            await clusters.use(cluster, (served) => nextChanges(served, request, c.req.raw.signal, closing)),
          );
        }
        if (request.waitMs !== undefined) throw invalid('`waitMs`', 'omitted for an event stream', request.waitMs);
        const last = c.req.header('last-event-id');
        const after = last === undefined ? request.after : queryAfter(last);
        await clusters.use(cluster, (served) => served.reads.check());
        return streamSSE(
          c,
          (stream) => clusters.use(cluster, (served) => streamChanges(stream, table.clock, served, after, closing)),
          async (error) => settings.report(error),
        );
      },
      discover: async (c) => {
        const { zone, failed }: RequestOf<'DiscoverQuery'> = queryOf(c, ROUTES.discover.query);
        const cluster = clusterOf(c);
        const target = await clusters.use(cluster, (served) => served.discover(zone, failed));
        return c.json({ cluster, member: target?.member });
      },
      join: async (c) => c.json(await members.join(clusterOf(c), await bodyOf(c, ROUTES.join.body))),
      membership: async (c) => {
        const { program } = queryOf(c, ROUTES.membership.query);
        return c.json(await members.of(clusterOf(c), program).state());
      },
      membershipSet: async (c) => {
        const request: RequestOf<'MemberSet'> = await bodyOf(c, ROUTES.membershipSet.body);
        return c.json(await members.of(clusterOf(c), request.program).set(request));
      },
      membershipLeave: async (c) => {
        const { program } = await bodyOf(c, ROUTES.membershipLeave.body);
        return c.json(await members.of(clusterOf(c), program).leave());
      },
      submit: async (c) => {
        const { payload, ...options }: RequestOf<'Submit'> = await bodyKeeping(c, ROUTES.submit.body, 'payload');
        const [task] = withCallId(c, [options as SubmitOptions]);
        return c.json(await inPool(c, (pool) => pool.submit(payload, task)));
      },
      submitAll: async (c) => {
        const request: RequestOf<'SubmitAll'> = await bodyOf(c, ROUTES.submitAll.body);
        const tasks = request.tasks.map(({ payloadJson, ...options }) => ({
          ...(options as SubmitOptions),
          payload: new JsonText(payloadJson),
        }));
        return c.json({ tasks: await inPool(c, (pool) => pool.submitAll(withCallId(c, tasks))) });
      },
      task: async (c) => {
        const { waitMs = 0, details }: RequestOf<'TaskQuery'> = queryOf(c, ROUTES.task.query);
        const late = new AbortController();
        const cancel = table.clock.after(waitMs, () => late.abort());
        const { signal, release } = anySignal(late.signal, c.req.raw.signal, closing);
        try {
          const task = await inPool(c, (pool) => taskOf(pool, keyOf(c), waitMs > 0 ? signal : undefined));
          if (details !== 'true') return exactJson(c, task);
          return exactJson(c, { ...task, details: await inPool(c, (pool) => pool.get(task.key, { raw: true })) });
        } finally {
          cancel();
          release();
        }
      },
      cancel: async (c) => {
        const key = keyOf(c);
        await bodyOf(c, ROUTES.cancel.body);
        return act(c, 'cancelled', (pool) => pool.cancel(key));
      },
      reschedule: async (c) => {
        const key = keyOf(c);
        const { delayMs, priority }: RequestOf<'Reschedule'> = await bodyOf(c, ROUTES.reschedule.body);
        const options = { delayMs, priority: priority as Priority | undefined };
        return act(c, 'rescheduled', (pool) => pool.reschedule(key, options));
      },
      tasks: async (c) => {
        const request: RequestOf<'TasksQuery'> = queryOf(c, ROUTES.tasks.query);
        const { tasks, cursor, malformed } = await inPool(c, (pool) => pool.list({ ...request, raw: true }));
        return exactJson(c, { tasks, cursor, malformed: malformed.map(({ message }) => message) });
      },
      counts: async (c) => c.json(await inPool(c, (pool) => pool.counts())),
      retry: async (c) => {
        const key = keyOf(c);
        const { retries, orderedGroup }: RequestOf<'Retry'> = await bodyOf(c, ROUTES.retry.body);
        const options = { orderedGroup, ...(retries !== undefined && { retries }) };
        return act(c, 'retried', (pool) => pool.retry(key, options));
      },
      retryAll: async (c) => {
        const { state }: RequestOf<'RetryAll'> = await bodyOf(c, ROUTES.retryAll.body);
        const { signal, release } = anySignal(c.req.raw.signal, closing);
        try {
          const { retried, malformed } = await inPool(c, (pool) => pool.retryAll({ state, signal }));
          return c.json({ state, retried, malformed: malformed.map(({ message }) => message) });
        } catch (error) {
          if (!signal.aborted) throw error;
          throw new TenureError('Closed', 'The agent stopped before it had retried all tasks. Send the request again.');
        } finally {
          release();
        }
      },
      pause: async (c) => {
        await bodyOf(c, ROUTES.pause.body);
        return c.json(pauseBody(await inPool(c, (pool) => pool.pause())));
      },
      resume: async (c) => {
        await bodyOf(c, ROUTES.resume.body);
        await inPool(c, (pool) => pool.resume());
        return c.json(pauseBody(undefined));
      },
      paused: async (c) => c.json(pauseBody(await inPool(c, (pool) => pool.paused()))),
      claim: async (c) => {
        const { program, waitMs = 0 }: RequestOf<'ClaimRequest'> = await bodyOf(c, ROUTES.claim.body);
        const claims = await members.of(clusterOf(c), program).claims(poolOf(c));
        return exactJson(c, await claims.claim(waitMs, c.req.raw.signal, closing));
      },
      claimed: async (c) => {
        const request: RequestOf<'ClaimQuery'> = queryOf(c, ROUTES.claimed.query);
        return c.json((await working(c, request.program)).state(keyOf(c), request));
      },
      progress: async (c) => {
        const request: RequestOf<'Progress'> = await bodyKeeping(c, ROUTES.progress.body, 'progress');
        return c.json((await working(c, request.program)).progress(keyOf(c), request));
      },
      complete: async (c) => {
        const request: RequestOf<'Complete'> = await bodyKeeping(c, ROUTES.complete.body, 'value');
        return c.json(await (await working(c, request.program)).complete(keyOf(c), request));
      },
      fail: async (c) => {
        const request: RequestOf<'Fail'> = await bodyOf(c, ROUTES.fail.body);
        return c.json((await working(c, request.program)).fail(keyOf(c), request));
      },
      postpone: async (c) => {
        const request: RequestOf<'Postpone'> = await bodyOf(c, ROUTES.postpone.body);
        return c.json((await working(c, request.program)).postpone(keyOf(c), request));
      },
    },
    async close() {
      await members.close();
      await clusters.close();
    },
  };
}

const pauseBody = (paused: Paused | undefined): ResponseOf<'PauseState'> => ({
  paused: paused !== undefined,
  ...paused,
});

const queryAfter = (last: string): number | undefined =>
  validate(ROUTES.changes.query.shape.after, last, 'The Last-Event-ID header');

/** Returns a task's current state. With `until`, first waits for the task to finish or the signal to abort. */
async function taskOf(pool: Workforce, key: string, until: AbortSignal | undefined): Promise<ResponseOf<'TaskState'>> {
  const read = async () => {
    const task = await pool.context.tasks.read(key);
    if (task !== undefined) return taskBody(task);
    throw new Problem(404, 'NoTask', `There is no task ${show(key)}. It may have expired.`);
  };
  const task = await read();
  if (task.state !== 'open' || until === undefined) return task;
  try {
    return { ...(await pool.result(key, { signal: until, raw: true })) };
  } catch (error) {
    if (!until.aborted) throw error;
    return read();
  }
}

const taskBody = ({ key, state, result, error, tries, progress }: TaskRecord): ResponseOf<'TaskState'> => ({
  key,
  state,
  ...(result !== undefined && { value: unparsed(result) }),
  ...(error !== undefined && { error }),
  tries,
  ...(progress !== undefined && state !== 'done' && { progress: unparsed(progress) }),
});
