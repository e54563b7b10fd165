import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import type { StartOptions } from './start-options.js';
import type { Narrator } from './tour.js';

/** The environment that `npm start` prepares for a demo. */
export interface Stage extends Narrator {
  readonly options: StartOptions;
  /** The engine's URL. */
  readonly endpoint: string;
  /** A short description of the engine, for the console's header. */
  readonly title: string;
  readonly client: DynamoDBClient;
  /** The lease table, which already exists. */
  readonly tableName: string;
  /** An unused name for the election, cluster or cell. */
  readonly name: string;
  /** Whether the demo is interactive, with keys and any live view or console. Only then is a console's code loaded. */
  readonly isLive: boolean;
  readonly signal: AbortSignal;
}
