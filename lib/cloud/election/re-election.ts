/** What wakes the heartbeaters: rules, at once when an office becomes vacant; and the tick, once a minute, whatever was lost. */
import { type IEventBus, Rule } from 'aws-cdk-lib/aws-events';
import { LambdaFunction } from 'aws-cdk-lib/aws-events-targets';
import type { Schedule } from 'aws-cdk-lib/aws-scheduler';
import { Construct } from 'constructs';
import { EVENT_SOURCE, LOSS_EVENTS, VACANCY_EVENTS } from '../../names/leadership-events.js';
import { checkName, refusal } from '../shared/errors.js';
import { MAX_EVENT_AGE } from '../shared/function.js';
import { letEventsUseKey } from '../shared/grants.js';
import { MinuteTick, type MinuteTickProps } from '../shared/minute-tick.js';
import { moveTick, tickRule } from '../shared/tick-rule.js';
import type { Heartbeater } from './heartbeater.js';
import { type ResolvedMode, resolveMode } from './mode.js';

/** How a {@link ReElection} is made. */
export interface ReElectionProps extends MinuteTickProps {
  /** The bus on which changes of office are published. */
  readonly bus: IEventBus;
  /** The heartbeaters to wake. More can be added later. Default: none. */
  readonly heartbeaters?: readonly Heartbeater[];
}

/** EventBridge allows this many targets per rule. */
const MAX_TARGETS = 5;

/** The rules of one kind, each with at most that many targets. */
class Rules {
  readonly rules: Rule[] = [];
  #targets = 0;

  constructor(private readonly make: (number: number) => Rule) {}

  /** The rule that has room for one more. */
  next(): Rule {
    if (this.#targets % MAX_TARGETS === 0) this.rules.push(this.make(this.rules.length + 1));
    this.#targets += 1;
    return this.rules.at(-1)!;
  }
}

/**
 * Wakes the heartbeaters of one election. An event is tried once and is void after a minute, because the next tick has
 * come by then.
 *
 * @example
 * const reElection = new ReElection(this, 'ReElection', { election: 'billing', bus: events.bus, deadLetterQueue });
 * reElection.addHeartbeater(heartbeater);
 */
export class ReElection extends Construct {
  readonly #props: ReElectionProps;
  readonly #vacancies: Readonly<Record<ResolvedMode, Rules>>;
  readonly #schedules = new Map<Heartbeater, Schedule>();
  #tick: MinuteTick | undefined;
  #tickRules: Rules | undefined;

  constructor(scope: Construct, id: string, props: ReElectionProps) {
    super(scope, id);
    checkName(this, 'an election', props.election);
    this.#props = props;
    this.#vacancies = {
      always: new Rules((number) =>
        this.#onTheBus(`Vacancy${number}`, VACANCY_EVENTS, 'when the office becomes vacant'),
      ),
      scheduled: new Rules((number) =>
        this.#onTheBus(`Loss${number}`, LOSS_EVENTS, 'in mode duty when their leader is lost'),
      ),
    };
    letEventsUseKey(props.deadLetterQueue);
    for (const heartbeater of props.heartbeaters ?? []) this.addHeartbeater(heartbeater);
  }

  /** The rules on the bus: one for every five heartbeaters in mode `always`, and for every five in mode `duty`. */
  get vacancyRules(): readonly Rule[] {
    return [...this.#vacancies.always.rules, ...this.#vacancies.scheduled.rules];
  }

  /** Wakes them once a minute. It is made when it is first used: servers need none. */
  get tick(): MinuteTick {
    this.#tick ??= new MinuteTick(this, 'Tick', this.#props);
    return this.#tick;
  }

  /**
   * Scheduled rules that wake the heartbeaters once a minute, one for every five. Reading this property creates them, and
   * disables the heartbeaters' schedules in {@link tick}.
   * @deprecated Use `tick.schedules`, or `tick.wake()` for a function of your own.
   */
  get tickRules(): readonly Rule[] {
    if (this.#tickRules === undefined) {
      const description = `Tenure, election ${this.#props.election}: wakes its heartbeaters once a minute`;
      this.#tickRules = new Rules((number) => tickRule(this, `Tick${number}`, description));
      for (const [heartbeater, schedule] of this.#schedules) this.#useTickRules(heartbeater, schedule);
    }
    return this.#tickRules.rules;
  }

  /** Adds a heartbeater to wake. */
  addHeartbeater(heartbeater: Heartbeater): void {
    if (heartbeater.election !== this.#props.election) {
      throw refusal(
        this,
        `${heartbeater.node.path} stands for election ${heartbeater.election}, but these rules are of election ` +
          `${this.#props.election}: add it to the rules of its own.`,
      );
    }
    const schedule = this.tick.wake(heartbeater);
    this.#schedules.set(heartbeater, schedule);
    this.#useTickRules(heartbeater, schedule);
    this.#vacancies[resolveMode(this, heartbeater.mode)].next().addTarget(
      new LambdaFunction(heartbeater.function, {
        retryAttempts: 0,
        maxEventAge: MAX_EVENT_AGE,
        deadLetterQueue: this.#props.deadLetterQueue,
      }),
    );
  }

  /** Does nothing unless the app has read {@link tickRules}. */
  #useTickRules(heartbeater: Heartbeater, schedule: Schedule): void {
    if (this.#tickRules) moveTick(schedule, this.#tickRules.next(), heartbeater.function, this.#props.deadLetterQueue);
  }

  #onTheBus(id: string, events: readonly string[], when: string): Rule {
    const { election, bus } = this.#props;
    return new Rule(this, id, {
      eventBus: bus,
      eventPattern: { source: [EVENT_SOURCE], detailType: [...events], detail: { election: [election] } },
      description: `Tenure, election ${election}: wakes its heartbeaters ${when}`,
    });
  }
}
