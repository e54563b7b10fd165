/**
 * What all elections of one table share: the publisher with its bus, the watchdog with its queue, and the dead letters. A
 * stream has room for two readers, and on a global table for one, so each table has one publisher, however many elections.
 */

import type { IEventBus } from 'aws-cdk-lib/aws-events';
import type { IQueue } from 'aws-cdk-lib/aws-sqs';
import { Stack, Stage, Token } from 'aws-cdk-lib/core';
import { Construct, type IConstruct } from 'constructs';
import { processWide } from '../../base/process-wide.js';
import { refusal, show } from '../shared/errors.js';
import { settingsOf } from '../shared/function-settings.js';
import { isOwn } from '../shared/grants.js';
import type { ILeaseTable, SharedSettings } from '../shared/lease-table-grants.js';
import { deadLetters } from '../shared/queues.js';
import { checkDrift } from '../shared/timings.js';
import { LeadershipEvents } from './leadership-events.js';
import { Watchdog } from './watchdog.js';

/** The parts by table, for each stage: what is deployed apart cannot be shared. */
const KNOWN = processWide('shared-parts', () => new WeakMap<IConstruct, Map<string, SharedParts>>());

/**
 * The publisher, the watchdog and the dead-letter queue of a table. Each is made when it is first used.
 *
 * @example
 * SharedParts.of(leases).leadershipEvents.bus; // all changes of office, of every election on the table
 */
export class SharedParts extends Construct {
  /** Where messages and events go that could not be handled. */
  readonly deadLetterQueue: IQueue;
  readonly #table: ILeaseTable;
  readonly #settings: SharedSettings;
  #leadershipEvents: LeadershipEvents | undefined;
  #watchdog: Watchdog | undefined;

  /**
   * The parts of this table, made if there are none.
   * @param table where the elections are
   * @param wishes the settings of an election that uses them. They count if the table has none of its own (`shared`) and is in
   * the same stack, and if no other election came first. A `bus` or a `drift` that differs from that of the parts is refused
   */
  static of(table: ILeaseTable, wishes: SharedSettings = {}, user: IConstruct = table): SharedParts {
    const stage = Stage.of(table) ?? table.node.root;
    const parts = KNOWN.get(stage) ?? new Map<string, SharedParts>();
    KNOWN.set(stage, parts);
    const key = identityOf(table);
    const known = parts.get(key);
    if (known === undefined) {
      const usable = Stack.of(user) === Stack.of(table) ? wishes : {};
      parts.set(key, new SharedParts(table, { ...usable, ...table.shared }));
    }
    const found = parts.get(key)!;
    found.check(wishes, user);
    return found;
  }

  private constructor(table: ILeaseTable, settings: SharedSettings) {
    super(table as unknown as Construct, 'Shared');
    this.#table = table;
    this.#settings = settings;
    this.deadLetterQueue = deadLetters(this, settings, settings.deadLetterQueue);
  }

  /** The publisher of changes of office, and its bus. */
  get leadershipEvents(): LeadershipEvents {
    this.#leadershipEvents ??= new LeadershipEvents(this, 'OfficeEvents', {
      ...settingsOf(this.#settings),
      table: this.#table,
      bus: this.#settings.bus,
      deadLetterQueue: this.deadLetterQueue,
    });
    return this.#leadershipEvents;
  }

  /** @deprecated Use {@link leadershipEvents}. */
  get officeEvents(): LeadershipEvents {
    return this.leadershipEvents;
  }

  /** The consumer of death notices, and their queue. */
  get watchdog(): Watchdog {
    this.#watchdog ??= new Watchdog(this, 'Watchdog', {
      ...settingsOf(this.#settings),
      table: this.#table,
      drift: this.#settings.drift,
      deadLetterQueue: this.deadLetterQueue,
    });
    return this.#watchdog;
  }

  // Not `#check`: the package's other copy calls it too.
  private check({ bus, drift }: SharedSettings, user: IConstruct): void {
    if (bus !== undefined && !isSame(bus, this.#settings.bus)) {
      throw refusal(
        user,
        `all elections of the table ${this.#table.node.path} publish on one bus, and that is another one than this \`bus\`. ` +
          'Pass it where the table is made: `shared: { bus }`.',
      );
    }
    const [wanted, own] = [checkDrift(user, drift), checkDrift(this, this.#settings.drift)];
    if (drift === undefined || wanted === own) return;
    throw refusal(
      user,
      `all elections of the table ${this.#table.node.path} have one watchdog, so they have the same \`drift\`; but here it is ` +
        `${show(wanted)}, and there ${show(own)}. Pass it where the table is made (\`shared: { drift }\`) and to every election.`,
    );
  }
}

const isSame = (one: IEventBus, other: IEventBus | undefined): boolean =>
  one === other || (other !== undefined && resolved(one, one.eventBusArn) === resolved(other, other.eventBusArn));

/** A table of this app is known by its place, and an imported one by its ARN, however often it is imported. */
function identityOf({ table }: ILeaseTable): string {
  if (isOwn(table)) return table.node.path;
  const { account, region } = Stack.of(table);
  const place = [account, region].map((one) => (Token.isUnresolved(one) ? 'unknown' : one)).join('/');
  return `${place} ${resolved(table, table.tableArn)}`;
}

const resolved = (scope: IConstruct, value: string): string => JSON.stringify(Stack.of(scope).resolve(value));
