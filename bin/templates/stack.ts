/** A stack that deploys without the CDK: it has parameters and readable logical ids, and needs no bootstrap. */
import { CfnAlarm } from 'aws-cdk-lib/aws-cloudwatch';
import { CfnRole } from 'aws-cdk-lib/aws-iam';
import { CfnLogGroup } from 'aws-cdk-lib/aws-logs';
import {
  type App,
  Aws,
  CfnCondition,
  type CfnElement,
  CfnOutput,
  CfnParameter,
  DefaultStackSynthesizer,
  Fn,
  type IResolvable,
  Stack,
} from 'aws-cdk-lib/core';
import { INPUTS, type Input, MAX_NAME_CHARS } from './inputs.js';

type InputName = keyof typeof INPUTS;

/** Stands for the input `Name`, which the constructs need as a literal. */
export const NAME = 'Name'.padEnd(MAX_NAME_CHARS, 'q');

/** The parts of construct paths that logical ids omit or replace. Released ids never change. */
const ID_PARTS: Readonly<Record<string, string>> = {
  Resource: '',
  Election: '',
  Leases: '',
  Shared: '',
  OfficeEvents: '',
  ReElection: '',
  Monitoring: '',
  Check: '',
  Api: '',
  DefaultPolicy: 'Policy',
  FunctionUrl: 'Url',
  Notices: 'Timers',
};

export class TemplateStack extends Stack {
  /** The literals that stand for inputs, each with its replacement. */
  readonly markers = new Map<string, unknown>();

  constructor(app: App, kind: string, description: string) {
    super(app, kind, {
      description,
      synthesizer: new DefaultStackSynthesizer({ generateBootstrapVersionRule: false }),
    });
    this.markers.set(NAME, this.text('Name'));
  }

  text(name: InputName): string {
    return this.#parameter(name).value.toString();
  }

  list(name: InputName): string[] {
    return this.#parameter(name).valueAsList;
  }

  /** A value that depends on whether an input differs from its default. The condition is `Has<name>`. */
  ifSet(name: InputName, then: unknown, otherwise: unknown = Aws.NO_VALUE): IResolvable {
    const id = `Has${name}`;
    const expression = Fn.conditionNot(Fn.conditionEquals(this.text(name), `${(INPUTS[name] as Input).default}`));
    if (this.node.tryFindChild(id) === undefined) new CfnCondition(this, id, { expression });
    return Fn.conditionIf(id, then, otherwise);
  }

  output(name: string, value: string, description: string): void {
    new CfnOutput(this, name, { value, description });
  }

  /** Applies the inputs that all resources of a type share. The constructs cannot make them optional. */
  applySharedInputs(): void {
    for (const one of this.node.findAll()) {
      if (one instanceof CfnLogGroup) one.addPropertyOverride('RetentionInDays', this.text('LogRetentionDays'));
      if (one instanceof CfnRole)
        one.permissionsBoundary = this.ifSet('PermissionsBoundaryArn', this.text('PermissionsBoundaryArn')).toString();
      if (!(one instanceof CfnAlarm)) continue;
      one.alarmActions = [this.ifSet('AlarmTopicArn', this.text('AlarmTopicArn')).toString()];
      one.okActions = one.alarmActions;
    }
  }

  protected override allocateLogicalId(element: CfnElement): string {
    const parts = element.node.scopes.slice(2).map(({ node: { id } }) => ID_PARTS[id] ?? id);
    return [...new Set(parts)].join('') + (element instanceof CfnAlarm ? 'Alarm' : '');
  }

  #parameter(name: InputName): CfnParameter {
    const { type, description, pattern, values, default: fallback }: Input = INPUTS[name];
    // A `Number` can have no pattern, and so would allow fractions.
    const scalar = values === undefined ? 'String' : 'Number';
    return (
      (this.node.tryFindChild(name) as CfnParameter | undefined) ??
      new CfnParameter(this, name, {
        type: type === 'list(string)' ? 'CommaDelimitedList' : scalar,
        description,
        default: fallback?.toString(),
        allowedValues: type === 'bool' ? ['true', 'false'] : values?.map(String),
        ...(pattern && { allowedPattern: `^(${pattern})$`, constraintDescription: description }),
      })
    );
  }
}
