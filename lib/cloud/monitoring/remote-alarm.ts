/** An alarm outside the stack of its monitoring. Another alarm may take its place at synthesis. */
import { Alarm, type CfnAlarm, type IAlarmAction } from 'aws-cdk-lib/aws-cloudwatch';
import { type IResolveContext, Reference, Token, Tokenization } from 'aws-cdk-lib/core';
import type { IConstruct } from 'constructs';
import { actionFor } from './lambda-action.js';

export type ActionMethod = 'addAlarmAction' | 'addOkAction' | 'addInsufficientDataAction';

/** Decides where an alarm ends up. */
interface Placement {
  /** The alarm that `reader` refers to instead, if any. */
  replacementFor(reader: IConstruct): Alarm | undefined;
  onActions(method: ActionMethod, actions: readonly IAlarmAction[]): void;
}

/** Unlike a lazy value, a reference can be passed to `exportValue()`. */
class ReplaceableReference extends Reference {
  readonly #own: string;
  readonly #replacement: (reader: IConstruct) => string | undefined;

  constructor(own: string, replacement: (reader: IConstruct) => string | undefined) {
    const { target, displayName } = Tokenization.reverseCompleteString(own) as Reference;
    super(own, target, displayName);
    this.#own = own;
    this.#replacement = replacement;
  }

  override resolve({ scope }: IResolveContext): string {
    return this.#replacement(scope) ?? this.#own;
  }
}

export class RemoteAlarm extends Alarm {
  placement: Placement | undefined;
  #arn: string | undefined;
  #name: string | undefined;
  readonly #ownLists = this.#actionLists();

  override get alarmArn(): string {
    this.#arn ??= this.#replaceable(super.alarmArn, 'alarmArn');
    return this.#arn;
  }

  override get alarmName(): string {
    this.#name ??= this.#replaceable(super.alarmName, 'alarmName');
    return this.#name;
  }

  override addAlarmAction(...actions: IAlarmAction[]): void {
    super.addAlarmAction(...this.#adapt('addAlarmAction', actions));
  }

  override addOkAction(...actions: IAlarmAction[]): void {
    super.addOkAction(...this.#adapt('addOkAction', actions));
  }

  override addInsufficientDataAction(...actions: IAlarmAction[]): void {
    super.addInsufficientDataAction(...this.#adapt('addInsufficientDataAction', actions));
  }

  /** The targets of its actions. None if the user has removed it, or has replaced the actions of its resource. */
  get actionArns(): string[] {
    const isRemoved = this.node.scope!.node.tryFindChild(this.node.id) !== this;
    if (isRemoved || this.#actionLists().some((list, at) => list !== this.#ownLists[at])) return [];
    return [this.alarmActionArns, this.okActionArns, this.insufficientDataActionArns].flatMap((arns) => arns ?? []);
  }

  #actionLists(): unknown[] {
    const { alarmActions, okActions, insufficientDataActions } = this.node.defaultChild as CfnAlarm;
    return [alarmActions, okActions, insufficientDataActions];
  }

  #replaceable(own: string, attribute: 'alarmArn' | 'alarmName'): string {
    const replacement = (reader: IConstruct) => this.placement?.replacementFor(reader)?.[attribute];
    return Token.asString(new ReplaceableReference(own, replacement));
  }

  #adapt(method: ActionMethod, actions: IAlarmAction[]): IAlarmAction[] {
    if (this.placement === undefined) return actions;
    this.placement.onActions(method, actions);
    return actions.map((action) => actionFor(this, action, true));
  }
}
