/** An etcd cell for the services in your own CDK stack. The tests synthesise it. */
import type { IVpc } from 'aws-cdk-lib/aws-ec2';
import type { ContainerDefinition, FargateService } from 'aws-cdk-lib/aws-ecs';
import type { Construct } from 'constructs';
import { Cell } from 'tenure/cloud';

export function withEtcd(scope: Construct, vpc: IVpc, service: FargateService, app: ContainerDefinition) {
  // #region cdk-etcd
  const etcd = new Cell(scope, 'Etcd', { cell: 'shop', protocol: 'etcd', vpc, containerInsights: false });
  etcd.connections.allowDefaultPortFrom(service);
  app.addEnvironment('ETCD_ENDPOINTS', etcd.endpoint!);
  // #endregion
  return etcd;
}
