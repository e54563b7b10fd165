/**
 * The alarms of a function in another stack than its election. They start in the function's stack. Their actions, and
 * composite alarms that include them, can make the stacks depend on each other, which shows only when the app is complete.
 *
 * If plain references already show that, the alarms move before any aspect has seen them. Lazy values can be evaluated
 * only after all aspects, so a cycle that they make moves the alarms then.
 */
import type { Alarm, IAlarmAction } from 'aws-cdk-lib/aws-cloudwatch';
import { Annotations, Aspects, Stack } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { processWide } from '../../../base/process-wide.js';
import { actionFor } from '../../monitoring/lambda-action.js';
import type { ActionMethod, RemoteAlarm } from '../../monitoring/remote-alarm.js';
import { afterAspects, beforeAspects, stageOf } from '../../shared/after-aspects.js';
import { plainReferencesOf } from '../../shared/plain-references.js';
import { allReferencesOf, hasCycle, type Link, linksOf } from '../../shared/stack-links.js';

interface Host {
  /** Removes the alarms of this scope, and creates them in the election's stack. Returns them. */
  moveHome(): readonly Alarm[];
  /** One of the alarms in the election's stack. */
  standIn(): Alarm | undefined;
}

/** The alarms of each stage that have not been placed yet. */
const UNPLACED = processWide('remote-alarms', () => new WeakMap<IConstruct, RemoteAlarms[]>());

export class RemoteAlarms {
  readonly #alarms = new Set<RemoteAlarm>();
  #moved: readonly Alarm[] = [];
  /** The actions that the user has added. */
  readonly #actions: { alarm: Alarm; method: ActionMethod; actions: readonly IAlarmAction[] }[] = [];
  /** Whether the aspects have reached these alarms. */
  #isVisited = false;
  /** The stacks that cannot refer to these alarms. */
  readonly #barred = new Set<Stack>();

  /** @param scope contains the alarms, and is a child of the function */
  constructor(
    readonly scope: IConstruct,
    private readonly monitoring: IConstruct,
    private readonly host: Host,
  ) {
    const stage = stageOf(scope);
    const unplaced = UNPLACED.get(stage) ?? [];
    UNPLACED.set(stage, unplaced);
    unplaced.push(this);
    beforeAspects(scope, () => this.#moveIfCyclic(stage, unplaced));
    afterAspects(scope, () => placeAll(stage, unplaced.splice(0)));
    Aspects.of(scope).add({
      visit: () => {
        this.#isVisited = true;
      },
    });
  }

  /** Makes references to the alarm, and the actions that the user adds to it, follow it if it moves. */
  add(alarm: RemoteAlarm): void {
    this.#alarms.add(alarm);
    alarm.placement = {
      replacementFor: (reader) => this.#replacementOf(alarm, reader),
      onActions: (method, actions) => {
        // Aspects visit the moved alarm too, and would add their actions twice.
        if (!this.#isVisited) this.#actions.push({ alarm, method, actions });
      },
    };
  }

  /**
   * Leaves the alarms where they are if that makes no cycle, and otherwise moves them to the election's stack.
   * @param links all links of the app
   * @param placed the links that are certain. Those of these alarms are added
   */
  place(links: readonly Link[], placed: Link[]): void {
    if (this.#moved.length > 0) return;
    const fn = this.scope.node.scope!;
    const { place, readers, linksAt } = this.#choose(links, placed);
    if (place === this.monitoring) this.#move();
    const barred = place ? [] : readers.filter((reader) => hasCycle([...placed, ...linksAt(fn, [reader])]));
    for (const reader of barred) this.#bar(reader);
    const allowed = readers.filter((reader) => !barred.includes(reader));
    placed.push(...linksAt(place ?? fn, allowed));
  }

  contains({ node }: IConstruct): boolean {
    return node.scopes.includes(this.scope);
  }

  /** The first place that makes no cycle, if any, and the links that the alarms have at a place. */
  #choose(links: readonly Link[], placed: readonly Link[]) {
    const needs = links.filter(([from, to]) => this.contains(from) && !this.contains(to)).map(([, to]) => to);
    const readers = links.filter(([from, to]) => !this.contains(from) && this.contains(to)).map(([from]) => from);
    const linksAt = (place: IConstruct, allowed = readers): Link[] => [
      ...needs.map((need): Link => [place, need]),
      ...allowed.map((reader): Link => [reader, place]),
    ];
    const place = [this.scope.node.scope!, this.monitoring].find((one) => !hasCycle([...placed, ...linksAt(one)]));
    return { place, readers, linksAt };
  }

  #moveIfCyclic(stage: IConstruct, all: readonly RemoteAlarms[]): void {
    const actionArns = [...this.#alarms].flatMap((alarm) => alarm.actionArns);
    const actionsAt = (place: IConstruct) => plainReferencesOf(place, actionArns).map((to): Link => [place, to]);
    const links = [...linksOf(stage, plainReferencesOf), ...actionsAt(this.scope)];
    const placed = withoutAlarms(links, all);
    // Otherwise a lazy value may make the function's stack depend on the election's, which rules the move out.
    const followsFunction = hasCycle([...placed, ...actionsAt(this.monitoring), [this.scope, this.monitoring]]);
    if (followsFunction && this.#choose(links, placed).place === this.monitoring) this.#move();
  }

  #move(): void {
    this.#moved = this.host.moveHome();
    for (const { alarm, method, actions } of this.#actions) {
      const moved = this.#replacementOf(alarm, this.monitoring)!;
      moved[method](...actions.map((action) => actionFor(moved, action, false)));
    }
  }

  /** The reader is deployed before the function exists, so no alarm that it can name watches the function. */
  #bar(reader: IConstruct): void {
    this.#barred.add(Stack.of(reader));
    Annotations.of(reader).addInfoV2(
      'tenure:alarm-in-later-stack',
      `The alarms in ${this.scope.node.path} are deployed after this stack, so another alarm of their election takes ` +
        "their place here. To include them, move this resource to the function's stack.",
    );
  }

  #replacementOf(alarm: Alarm, reader: IConstruct): Alarm | undefined {
    if (this.#barred.has(Stack.of(reader))) return this.host.standIn();
    return this.#moved.find(({ node }) => node.id === alarm.node.id);
  }
}

const withoutAlarms = (links: readonly Link[], all: readonly RemoteAlarms[]): Link[] =>
  links.filter((link) => !all.some((alarms) => link.some((end) => alarms.contains(end))));

function placeAll(stage: IConstruct, all: readonly RemoteAlarms[]): void {
  if (all.length === 0) return;
  const links = linksOf(stage, allReferencesOf);
  const placed = withoutAlarms(links, all);
  for (const alarms of all) alarms.place(links, placed);
}
