/**
 * Limits the requests in flight of all calls of a `Once` that share a client and a table. Each request needs a socket, and
 * a Lambda function has 1,024 file descriptors.
 *
 * The limit of locks and elections would not do. A server can call a `Once` for each of its requests, so that limit would
 * cap its throughput, and a batch of keys would delay every lock.
 */
import { Limiter } from '../../base/limiter.js';
import type { RecipeContext } from '../context.js';

/** In total, and for reads and starts. The rest is kept for heartbeats and results. A slow read can take a second socket. */
const IN_FLIGHT = { max: 256, others: 192 };

/** By the application's client, or by the clock of a process that has the default client, and then by table. */
const limiters = new WeakMap<object, Map<string, Limiter>>();

export function withOnceLimit(context: RecipeContext): RecipeContext {
  const { clock, givenClient = clock, tableName } = context;
  const byTable = limiters.get(givenClient) ?? new Map<string, Limiter>();
  const limiter = byTable.get(tableName) ?? new Limiter(IN_FLIGHT.max, IN_FLIGHT.others);
  limiters.set(givenClient, byTable.set(tableName, limiter));
  return { ...context, limiter };
}
