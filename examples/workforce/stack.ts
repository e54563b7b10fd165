/** A cluster in your own CDK stack. The tests synthesise it. */
import type { FargateService } from 'aws-cdk-lib/aws-ecs';
import type { IGrantable } from 'aws-cdk-lib/aws-iam';
import type { Construct } from 'constructs';
import { TenureCluster } from 'tenure/cloud';

/** @param api the function or role that submits tasks */
export function shopCluster(scope: Construct, web: FargateService, workers: FargateService, api: IGrantable) {
  // #region cdk-cluster
  const shop = new TenureCluster(scope, 'Shop', { cluster: 'shop' });
  shop.connect(web, { wakePort: 7655 }); // its tasks can join, watch and discover

  const sums = shop.addPool('sums');
  sums.connect(workers, { wakePort: 7655 }); // its tasks can join, and work
  sums.grantSubmit(api);
  sums.addLambdaWorker({ work: { entry: 'examples/workforce/lambda.ts' } }); // works while tasks are due
  // #endregion
  return { shop, sums };
}
