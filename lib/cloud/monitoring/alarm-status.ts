/** The widget with the state of a monitoring's alarms. */
import { type Alarm, AlarmStatusWidget, type AlarmStatusWidgetProps } from 'aws-cdk-lib/aws-cloudwatch';
import { Lazy } from 'aws-cdk-lib/core';

/** aws-cdk-lib 2.252 keeps a dashboard's first body, and an alarm may move to the dashboard's stack after that. */
export class CurrentAlarmsWidget extends AlarmStatusWidget {
  readonly #alarms: () => readonly Alarm[];

  constructor(alarms: () => readonly Alarm[], props: Omit<AlarmStatusWidgetProps, 'alarms'>) {
    super({ ...props, alarms: [] });
    this.#alarms = alarms;
  }

  override toJson(): object[] {
    const alarms = Lazy.uncachedAny({ produce: () => this.#alarms().map(({ alarmArn }) => alarmArn) });
    return super.toJson().map((widget) => ({ ...widget, properties: { ...widget.properties, alarms } }));
  }
}
