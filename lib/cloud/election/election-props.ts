/** How a {@link ServerlessElection} is made. */

import type { ICluster } from 'aws-cdk-lib/aws-ecs';
import type { IEventBus } from 'aws-cdk-lib/aws-events';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import type { RemovalPolicy } from 'aws-cdk-lib/core';
import type { Order } from '../../names/succession.js';
import type { FunctionSettings } from '../shared/function-settings.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import type { NagPackName } from '../shared/nag-packs.js';
import type { MultiRegion } from '../shared/regions.js';
import type { Timings } from '../shared/timings.js';
import type { HeartbeaterOptions } from './heartbeater.js';
import type { MonitoringOptions } from './monitoring.js';

/** One candidate of a {@link ServerlessElection}. */
export interface CandidateSettings extends HeartbeaterOptions {
  /** Its id. Default: `<election>-a`, `-b` and so on. */
  readonly id?: string;
}

/** How a {@link ServerlessElection} is made. Only `election` is needed. */
export interface ServerlessElectionProps extends Omit<HeartbeaterOptions, 'function'>, Timings, FunctionSettings {
  /** The office: 1 to 64 letters, digits, `.`, `_`, `-`. */
  readonly election: string;
  /**
   * The candidates that are functions: a number, or a list. What is left out of one is taken from these properties.
   * Default 3. With 0 there are none: connect your own.
   */
  readonly candidates?: number | readonly CandidateSettings[];
  /** The table of the elections. Default: one of its own. */
  readonly table?: ILeaseTable;
  /**
   * The order in which a vacancy passes to the connected processes. They are listed on a roster, and get its grants.
   * Functions are not in the line: they are woken after it. With `monitoring`, a roll call counts the standbys once a
   * minute. Default: no roster.
   */
  readonly succession?: Order;
  /** Makes its own table a strongly consistent one of three Regions. Default: only the stack's Region. */
  readonly multiRegion?: MultiRegion;
  /** The bus on which changes of office are published: one for all elections of the table. Default: one of the table's own. */
  readonly bus?: IEventBus;
  /** Where messages and events go that could not be handled. Default: that of the table, if it is in the same stack. */
  readonly deadLetterQueue?: IQueue;
  /** Post-dated death notices: failover within the lease and a second or two. Default `on`, for leases under 890 s. */
  readonly notices?: 'on' | 'off';
  /**
   * Revokes a leader whose ECS task has stopped, in any cluster or in one. Default: on as soon as a task definition is connected.
   */
  readonly crashRelease?: boolean | { readonly cluster?: ICluster };
  /** @deprecated Use `crashRelease`. */
  readonly proofOfDeath?: boolean | { readonly cluster?: ICluster };
  /** Tunes the dashboard and the alarms. `false`: neither. Default: both, with alarms that are sent nowhere. */
  readonly monitoring?: MonitoringOptions | false;
  /** What happens to the table and to log groups that are removed from the stack. Default: `RETAIN`, and the table is protected. */
  readonly removalPolicy?: RemovalPolicy;
  /**
   * Acknowledges, with reasons, what these packs of cdk-nag find and no setting can mend. The rest goes with `vpc`,
   * `encryptionKey` and a `topic` for the alarms. Default: none. The pack AwsSolutions finds nothing.
   */
  readonly nagPacks?: readonly NagPackName[];
}
