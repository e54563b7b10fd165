/** The handler of `scheduledJob()` on a table in memory, with its log. It needs the virtual clock. */
import { vi } from 'vitest';
import type { AnyDynamoDBClient } from '../../lib/dynamo/client.js';
import { Election, type ElectionOptions, type JobHandler } from '../../lib/index.js';
import { type ScheduledJobOptions, scheduledJob } from '../../lib/serverless/index.js';
import { MemoryTable } from './memory-table/memory-table.js';
import { sleep } from './until.js';

const LATENCY_MS = 5;

export class JobFunction {
  readonly table = new MemoryTable();
  /** All that the handlers have written. Restore the mocks after the test. */
  log = '';
  readonly #elections: Election[] = [];

  constructor(private readonly settings: Partial<ElectionOptions> = {}) {
    vi.spyOn(process.stdout, 'write').mockImplementation((text) => {
      this.log += text;
      return true;
    });
  }

  /** @param isAlive once false, the election's requests fail, and so it looks dead to the others */
  election(isAlive = () => true): Election {
    const send = async (command: Parameters<MemoryTable['serve']>[0]) => {
      await sleep(LATENCY_MS);
      if (!isAlive()) throw Object.assign(new Error('read ECONNRESET'), { code: 'ECONNRESET' });
      return this.table.serve(command);
    };
    const client = { send } as unknown as AnyDynamoDBClient;
    const election = new Election({ name: 'report', tableName: 'leases', client, ...this.settings });
    this.#elections.push(election);
    return election;
  }

  /** Starts an execution environment, and returns a function that invokes it for a scheduled time. */
  environment(job: JobHandler, options: ScheduledJobOptions, { timeoutMs = 900_000, election = this.election() } = {}) {
    const handler = scheduledJob(election, job, options);
    return (time: number | string = Date.now()) => {
      const end = Date.now() + timeoutMs;
      const event = { time: typeof time === 'number' ? new Date(time).toISOString() : time };
      return handler(event, { getRemainingTimeInMillis: () => end - Date.now() });
    };
  }

  get lines(): Record<string, unknown>[] {
    return this.log.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
  }

  /** The values of a metric, oldest first. */
  metric(name: string): unknown[] {
    return this.lines.flatMap((line) => line[name] ?? []);
  }

  async close(): Promise<void> {
    await Promise.all(this.#elections.map((election) => election.close()));
  }
}
