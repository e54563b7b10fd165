/** Workers on Fargate that scale from 0 to 10 with the due tasks of their pool. */
import { Duration, Stack, type StackProps } from 'aws-cdk-lib';
import { AdjustmentType } from 'aws-cdk-lib/aws-applicationautoscaling';
import {
  type ContainerImage,
  FargateService,
  FargateTaskDefinition,
  type ICluster,
  LinuxParameters,
  LogDrivers,
} from 'aws-cdk-lib/aws-ecs';
import type { Construct } from 'constructs';
import { TenureCluster, type WorkPool } from 'tenure/cloud';

interface ScaledWorkersProps extends StackProps {
  readonly cluster: ICluster;
  /**
   * Runs a worker such as ../workforce/worker.ts, which has a guardian, and closes its pool and its cluster on SIGTERM.
   * Build it with ../ecs-service/Dockerfile, whose start.sh keeps the container alive until the guardian has finished.
   */
  readonly image: ContainerImage;
}

export class ScaledWorkersStack extends Stack {
  /** Call its `grantSubmit()` for each submitter. */
  readonly pool: WorkPool;

  constructor(scope: Construct, id: string, { cluster, image, ...props }: ScaledWorkersProps) {
    super(scope, id, props);
    const taskDefinition = new FargateTaskDefinition(this, 'Task');
    taskDefinition.addContainer('worker', {
      image,
      linuxParameters: new LinuxParameters(this, 'Init', { initProcessEnabled: true }), // reaps orphaned processes
      logging: LogDrivers.awsLogs({ streamPrefix: 'sums' }),
      stopTimeout: Duration.seconds(120), // Fargate's maximum. Longer tasks need protection from scale-in.
    });
    // It has no `desiredCount`, so that a deployment keeps the current number of workers.
    const service = new FargateService(this, 'Workers', {
      cluster,
      taskDefinition,
      minHealthyPercent: 100,
      circuitBreaker: { rollback: true },
    });

    // #region scaled-workers
    const shop = new TenureCluster(this, 'Shop', {
      cluster: 'shop',
      // Zero workers are normal here. `noMembers` now fires only if the metrics stop.
      monitoring: { alarms: { noMembers: { threshold: 0 }, lanesUnowned: false } },
    });
    const sums = shop.addPool('sums');
    sums.connect(service, { wakePort: 7655 });

    const maxCapacity = 10;
    const concurrency = 10; // of each worker
    service.autoScaleTaskCount({ minCapacity: 0, maxCapacity }).scaleOnMetric('DueTasks', {
      metric: sums.metricDueTasks({ period: Duration.minutes(5) }), // the maximum, so a short lull stops no worker
      adjustmentType: AdjustmentType.EXACT_CAPACITY,
      scalingSteps: [
        { upper: 0, change: 0 },
        // One worker for 1 to 10 tasks, two for 11 to 20, and so on.
        ...Array.from({ length: maxCapacity }, (_, full) => ({ lower: full * concurrency + 1, change: full + 1 })),
      ],
      cooldown: Duration.minutes(1),
    });
    // #endregion
    this.pool = sums;
  }
}
