/** The roll call: a function that counts the standbys once a minute, so that no candidate has to report its own silence. */

import type { Rule } from 'aws-cdk-lib/aws-events';
import type { Function as Handler } from 'aws-cdk-lib/aws-lambda';
import type { Schedule } from 'aws-cdk-lib/aws-scheduler';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Duration } from 'aws-cdk-lib/core';
import { Construct } from 'constructs';
import { ENVIRONMENT } from '../../names/environment.js';
import { tableEnvironment } from '../shared/environment.js';
import { checkName } from '../shared/errors.js';
import { makeFunction, ONCE } from '../shared/function.js';
import { type FunctionSettings, settingsOf } from '../shared/function-settings.js';
import type { ILeaseTable } from '../shared/lease-table-grants.js';
import { MinuteTick } from '../shared/minute-tick.js';
import { deadLetters } from '../shared/queues.js';
import { moveTick, tickRule } from '../shared/tick-rule.js';
import { checkDrift } from '../shared/timings.js';

/** How a {@link StandbyCounter} is made. */
export interface StandbyCounterProps extends FunctionSettings {
  /** The election whose candidates stand on a roster (`succession`). */
  readonly election: string;
  /** Where the elections are. */
  readonly table: ILeaseTable;
  /** The same as that of the candidates. Default 0.01. */
  readonly drift?: number;
  /** Where ticks go that EventBridge cannot deliver. Default: a queue of its own. */
  readonly deadLetterQueue?: IQueue;
  /** What wakes it: `reElection.tick` of the same election, so that all its schedules are in one group. Default: one of its own. */
  readonly tick?: MinuteTick;
}

/**
 * Emits the metric `Standbys` once a minute: how many candidates stand on the roster, are alive and do not lead. It only
 * reads. `ServerlessElection` with `succession` has one.
 *
 * @example
 * const standbyCounter = new StandbyCounter(this, 'RollCall', { election: 'billing', table });
 * new Monitoring(this, 'Monitoring', { election: 'billing', functions: { standbyCounter: standbyCounter.function } });
 */
export class StandbyCounter extends Construct {
  /** Where events go that are malformed or cannot be delivered. */
  readonly deadLetterQueue: IQueue;
  /** The function that reads the roster. */
  readonly function: Handler;
  /** Wakes it once a minute. */
  readonly schedule: Schedule;
  readonly #election: string;
  #rule: Rule | undefined;

  constructor(scope: Construct, id: string, props: StandbyCounterProps) {
    super(scope, id);
    const { table } = props;
    const election = checkName(this, 'an election', props.election);
    this.#election = election;
    this.deadLetterQueue = deadLetters(this, props, props.deadLetterQueue);
    this.function = makeFunction(this, 'RollCall', {
      ...settingsOf(props),
      file: 'standby-counter',
      part: `${election}-roll-call`,
      description: `Tenure, election ${election}: counts the standbys once a minute`,
      environment: {
        ...tableEnvironment(table, checkDrift(this, props.drift)),
        [ENVIRONMENT.election]: election,
      },
      timeout: Duration.seconds(15),
      memorySize: 128,
      async: ONCE,
      losesEvents: 'The roll is called again a minute later. If that fails too, silence rings an alarm.',
    });
    table.grantObserve(this.function, election);
    table.grantReadRoster(this.function, election);
    const tick = props.tick ?? new MinuteTick(this, 'Ticks', { ...props, deadLetterQueue: this.deadLetterQueue });
    this.schedule = tick.wake(this);
  }

  /**
   * A scheduled rule that wakes it once a minute. Reading this property creates the rule, and disables {@link schedule}.
   * @deprecated Use {@link schedule}.
   */
  get rule(): Rule {
    if (this.#rule === undefined) {
      this.#rule = tickRule(this, 'Minute', `Tenure, election ${this.#election}: counts the standbys once a minute`);
      moveTick(this.schedule, this.#rule, this.function, this.deadLetterQueue);
    }
    return this.#rule;
  }
}
