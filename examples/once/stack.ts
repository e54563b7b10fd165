/** A table for the keys of a `Once`, and the alarm for their unknown outcomes. */
import { Stack, type StackProps } from 'aws-cdk-lib';
import type { ITopic } from 'aws-cdk-lib/aws-sns';
import type { Construct } from 'constructs';
import { LeaseTable, OnceAlarms } from 'tenure/cloud';

export class ChargesStack extends Stack {
  constructor(scope: Construct, id: string, { topic, ...props }: StackProps & { readonly topic: ITopic }) {
    super(scope, id, props);
    // #region once-alarm
    const table = new LeaseTable(this, 'Leases', { stream: false, expireLocks: true, onceIndex: true });
    new OnceAlarms(this, 'ChargeAlarms', { name: 'charges', table, topic });
    // #endregion
  }
}
