/** Fixtures for testing the lease store on both engines. */

import { randomBytes } from 'node:crypto';
import { type DynamoDBClient, GetItemCommand } from '@aws-sdk/client-dynamodb';
import { DynamoDBDocumentClient } from '@aws-sdk/lib-dynamodb';
import { describe, inject, test } from 'vitest';
import { type Item, keyOf } from '../../lib/dynamo/item.js';
import { DynamoLeaseStore } from '../../lib/lease/dynamodb.js';
import { electionKeys, type LeaseKeys } from '../../lib/lease/key.js';
import type { Challenger, LeaseRecord } from '../../lib/lease/record.js';
import type { TermOwnership, TermSettings, WriteNonces } from '../../lib/lease/store.js';
import type { TestTable } from './table.js';

interface EngineCase {
  readonly name: string;
  readonly endpoint?: string | undefined;
  /** Why the engine is unavailable. */
  readonly missing?: string | undefined;
}

/** The engines that the store's contract is tested on. */
function engineCases(): EngineCase[] {
  const { main, dynoxide } = inject('engines');
  return dynoxide.endpoint === main.endpoint ? [main] : [main, { name: 'dynoxide', ...dynoxide }];
}

/** Defines the same tests for each engine. A missing engine is skipped, with the reason in the title. */
export function onEachEngine(what: string, tests: (endpoint: string) => void): void {
  for (const { name, endpoint, missing } of engineCases()) {
    // Only dynoxide can be missing: it is optional, and is not built for every platform. The main engine always runs.
    if (endpoint === undefined) test.skip(`${what} on ${name}, which is missing: ${missing}`, () => {});
    else describe(`${what} on ${name}`, () => tests(endpoint));
  }
}

export const TERM_SETTINGS: TermSettings = { leaseMs: 10_000, renewMs: 3_000, priority: 5 };
export const AT = 1_800_000_000_000;

export const ownershipOf = (holder: string, term = 1, attempt = `${holder}-${term}`): TermOwnership => ({
  term,
  attempt,
  holder,
});

/** The nonces of a holder that keeps the nonce of its acquisition. */
export const noncesOf = ({ attempt }: TermOwnership): WriteNonces => ({ known: [attempt], next: attempt });

/** The fields that identify a holder in its own writes. */
export const by = (ownership: TermOwnership) => ({ ownership, marks: noncesOf(ownership) });

/** The holder's fields in the record after an acquisition. */
export const shown = (ownership: TermOwnership) => ({ ...ownership, mark: ownership.attempt });

export const challengerOf = (id: string, rank = 10): Challenger => ({
  id,
  attempt: `challenge-${id}`,
  rank,
  why: 'a test',
  stands: true,
});

export const freshName = (): string => `office-${randomBytes(6).toString('hex')}`;

/** One election's store, with helpers that put its record into each state. */
export class LeaseFixture {
  readonly name: string;
  readonly store: DynamoLeaseStore;

  constructor(
    readonly table: TestTable,
    client: DynamoDBClient | DynamoDBDocumentClient = table.client,
    name = freshName(),
    readonly keys: LeaseKeys = electionKeys(name),
  ) {
    this.name = name;
    this.store = new DynamoLeaseStore(client as DynamoDBClient, table.tableName, keys);
  }

  /** The raw item. */
  async item(sk = this.keys.sk): Promise<Item | undefined> {
    const { client, tableName } = this.table;
    const command = new GetItemCommand({ TableName: tableName, Key: keyOf(this.keys, sk), ConsistentRead: true });
    return (await client.send(command)).Item;
  }

  /** The first term, held by `a`. */
  async held(declare: Partial<TermSettings> = {}): Promise<LeaseRecord> {
    const write = { ownership: ownershipOf('a'), declare: { ...TERM_SETTINGS, ...declare }, at: AT };
    return (await this.store.create(write)).record!;
  }

  /** The first term, challenged. */
  async challenged(challenger = challengerOf('c')): Promise<LeaseRecord> {
    await this.held();
    return (await this.store.challenge({ term: 1, holder: 'a', challenger })).record!;
  }

  /** The first term, challenged and then resigned. */
  async resigned(successor?: string): Promise<LeaseRecord> {
    await this.challenged();
    return (await this.store.resign({ ...by(ownershipOf('a')), beat: 1, at: AT + 1, successor })).record!;
  }

  /** The first term, revoked. */
  async revoked(dead = false): Promise<LeaseRecord> {
    const seen = await this.held();
    return (await this.store.revoke({ seen, dead, at: AT + 1 })).record!;
  }
}

/** Wraps a client as a document client. */
export const documentClient = (client: DynamoDBClient): DynamoDBDocumentClient => DynamoDBDocumentClient.from(client);
