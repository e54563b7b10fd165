/** What each show of `npm start` is given. */
import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { Engine } from '../local/engine/engine.js';
import type { CandidateGroup } from './election/candidate-group.js';
import type { StartOptions } from './start-options.js';

/** A page in the browser that shows what runs here. */
export interface LocalPage {
  readonly url: string;
  close(): Promise<void>;
}

/** Opens such pages. `client` reaches the engine; `title` names it. */
export interface OpenPages {
  readonly ofElection: (options: {
    readonly group: CandidateGroup;
    readonly client: DynamoDBClient;
    readonly title: string;
  }) => Promise<LocalPage>;
  readonly ofCluster: (options: {
    readonly cluster: string;
    readonly pool: string;
    readonly tableName: string;
    readonly client: DynamoDBClient;
    readonly title: string;
  }) => Promise<LocalPage>;
  readonly ofCell: (options: {
    readonly cell: string;
    readonly watchesAt: (gateway: number) => Promise<number | undefined>;
    readonly tableName: string;
    readonly client: DynamoDBClient;
    readonly title: string;
  }) => Promise<LocalPage>;
}

export interface Stage {
  readonly options: StartOptions;
  readonly engine: Engine;
  /** The engine in a few words. */
  readonly title: string;
  /** Reaches the engine. */
  readonly client: DynamoDBClient;
  /** The table of leases, which is there. */
  readonly tableName: string;
  /** A name that nothing in the engine has yet. */
  readonly name: string;
  /** There is a terminal to be drawn on. */
  readonly isLive: boolean;
  /** Shows a line with its time. */
  readonly say: (line: string) => void;
  readonly openPages: OpenPages;
  readonly signal: AbortSignal;
}
