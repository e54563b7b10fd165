/** A server whose leader gives each request the next number of a fenced counter. It uses only the public API. */
import { randomUUID } from 'node:crypto';
import { once } from 'node:events';
import { appendFileSync } from 'node:fs';
import http, { type RequestListener, type Server } from 'node:http';
import https from 'node:https';
import { setTimeout as sleep } from 'node:timers/promises';
import { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { Election, type ElectionOptions } from 'tenure';
import { forwardToLeader, type LeaderContext } from 'tenure/forward';
import { hostMs } from '../../../../lib/local/process/host-clock.js';
import { givenTask, SupervisorChannel } from '../../../../lib/local/process/supervisor-channel.js';
import { FRAMEWORKS } from './frameworks.js';
import type { Tls } from './nginx.js';

export interface ServerSettings {
  readonly framework: keyof typeof FRAMEWORKS;
  /** Default: the election. */
  readonly closesFirst?: 'the election' | 'the server';
  readonly tls?: Tls;
  readonly election?: Pick<ElectionOptions, 'leaseMs' | 'guardian'>;
  readonly holdMs?: number;
}

export interface ServerTask extends ServerSettings {
  readonly name: string;
  readonly tableName: string;
  readonly port: number;
  /** The file that gets the id of each request whose handler starts. */
  readonly journal: string;
}

/** A request's body. */
export interface Order {
  readonly id: string;
  /** In this term, its handler writes only once the leader must stop. */
  readonly stallsInTerm?: number;
}

/** The item that commits with a number. Its partition is the election's name. */
export interface Commit {
  readonly id: string;
  readonly count: number;
}

/** In the host's monotonic ms. */
export interface Interval {
  readonly from: number;
  readonly to: number;
}

export type ServerReport =
  | { readonly is: 'listening' }
  | { readonly is: 'serving'; readonly term: number }
  | ({ readonly is: 'frozen' } & Interval);

interface Counter {
  count: number;
}

const WORK_MS = 80;
/** A little less than the 2 s for which a promise holds. */
const MIN_FREEZE_MS = 1_500;

const task = givenTask<ServerTask>();
const { name, tableName, port, tls } = task;
const channel = new SupervisorChannel<ServerReport, never>();
const documents = DynamoDBDocumentClient.from(new DynamoDBClient({}));

async function handle(context: LeaderContext<Counter>, { id, stallsInTerm }: Order): Promise<Commit> {
  const { term, state, checkpoint, stopping } = context;
  appendFileSync(task.journal, `${id}\n`); // also shows a run that is killed, or whose write the fence refuses
  const commit: Commit = { id, count: ++state.count };
  await (term === stallsInTerm ? once(stopping, 'abort') : sleep(WORK_MS));
  const put = { TableName: tableName, Item: { pk: name, sk: randomUUID(), ...commit } };
  await checkpoint.save(state.count, { documents, items: [{ Put: put }] });
  return commit;
}

function createServer(listener: RequestListener): Server {
  if (tls === undefined) return http.createServer(listener);
  const server = https.createServer(tls, listener);
  server.keepAliveTimeout = 75_000; // above nginx's 60 s
  return server;
}

let lastTickAt = hostMs();
function reportFreeze(): void {
  const now = hostMs();
  if (now - lastTickAt >= MIN_FREEZE_MS) channel.report({ is: 'frozen', from: lastTickAt, to: now });
  lastTickAt = now;
}

const address = tls === undefined ? `http://127.0.0.1:${port}` : `https://localhost:${port}`;
const agent = tls && new https.Agent({ keepAlive: true, ca: tls.cert, family: 4 });
const election = new Election({ name, tableName, value: { address }, ...task.election });
const leader = forwardToLeader<Counter>(election, { agent, holdMs: task.holdMs });
const closeServer = await FRAMEWORKS[task.framework]({ leader, port, createServer, handle });

channel.onTerminate(async () => {
  if (task.closesFirst === 'the server') await closeServer().then(() => election.close());
  else await election.close().then(closeServer);
  reportFreeze();
  channel.close(); // the process must now end by itself
});
setInterval(reportFreeze, 100).unref();
channel.report({ is: 'listening' });

await election.run(async (leadership) => {
  const served = leader.serve(leadership, { count: Number(leadership.checkpoint.value ?? 0) });
  channel.report({ is: 'serving', term: leadership.term });
  await served;
});
