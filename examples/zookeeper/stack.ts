/** A ZooKeeper cell for the services in your own CDK stack. The tests synthesise it. */
import type { IVpc } from 'aws-cdk-lib/aws-ec2';
import { type ContainerDefinition, ContainerDependencyCondition, type FargateService } from 'aws-cdk-lib/aws-ecs';
import type { Construct } from 'constructs';
import { Cell } from 'tenure/cloud';

export function withGateways(scope: Construct, vpc: IVpc, service: FargateService, app: ContainerDefinition) {
  // #region cdk-cell
  const zookeeper = new Cell(scope, 'ZooKeeper', { cell: 'shop', vpc, containerInsights: false });
  zookeeper.connections.allowDefaultPortFrom(service);
  app.addEnvironment('ZOOKEEPER', zookeeper.connectString!);
  // #endregion
  return zookeeper;
}

export function withCloudMap(scope: Construct, vpc: IVpc, service: FargateService, app: ContainerDefinition) {
  // #region cdk-cloud-map
  const zookeeper = new Cell(scope, 'ZooKeeper', { cell: 'shop', vpc, loadBalancer: false });
  zookeeper.connections.allowDefaultPortFrom(service);
  app.addEnvironment('ZOOKEEPER', zookeeper.connectString!);
  // #endregion
  return zookeeper;
}

export function withSidecar(scope: Construct, service: FargateService, app: ContainerDefinition) {
  // #region cdk-sidecar
  const zookeeper = new Cell(scope, 'ZooKeeper', { cell: 'shop' }); // the table alone
  const gateway = zookeeper.addSidecar(app.taskDefinition);
  app.addContainerDependencies({ container: gateway, condition: ContainerDependencyCondition.HEALTHY });
  app.addEnvironment('ZOOKEEPER', '127.0.0.1:2181');
  zookeeper.allowPeers(service); // list every service that has a sidecar
  // #endregion
  return zookeeper;
}
