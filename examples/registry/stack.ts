/** A cell for Consul's and Eureka's clients in your own CDK stack. The tests synthesise it. */
import { type IConnectable, type IVpc, Port } from 'aws-cdk-lib/aws-ec2';
import { type ContainerDefinition, type FargateService, Secret } from 'aws-cdk-lib/aws-ecs';
import type { ISecret } from 'aws-cdk-lib/aws-secretsmanager';
import type { Construct } from 'constructs';
import { Cell } from 'tenure/cloud';

export function withRegistry(
  scope: Construct,
  vpc: IVpc,
  service: FargateService,
  app: ContainerDefinition,
  secret: ISecret,
) {
  // #region cdk-registry
  const token = Secret.fromSecretsManager(secret);
  const registry = new Cell(scope, 'Registry', {
    cell: 'shop',
    protocol: 'registry',
    vpc,
    containerInsights: false,
    registry: { token },
  });
  registry.connections.allowDefaultPortFrom(service);
  registry.allowChecks(service, Port.tcp(8080));
  app.addEnvironment('CONSUL_HTTP_ADDR', registry.endpoint!);
  app.addEnvironment('EUREKA_ADDRESS', registry.eurekaAddress!);
  app.addSecret('CONSUL_HTTP_TOKEN', token);
  // #endregion
  return registry;
}

export function withEureka(
  scope: Construct,
  vpc: IVpc,
  service: FargateService,
  app: ContainerDefinition,
  secret: ISecret,
) {
  // #region cdk-eureka
  const token = Secret.fromSecretsManager(secret);
  const eureka = new Cell(scope, 'Eureka', {
    cell: 'apps',
    protocol: 'registry',
    vpc,
    loadBalancer: false,
    registry: { token, consul: false },
  });
  eureka.connections.allowDefaultPortFrom(service);
  app.addEnvironment('EUREKA_ADDRESS', eureka.eurekaAddress!);
  app.addSecret('EUREKA_TOKEN', token);
  // #endregion
  return eureka;
}

export function withDns(scope: Construct, vpc: IVpc, resolver: IConnectable, token: Secret) {
  // #region cdk-dns
  const registry = new Cell(scope, 'Discovery', {
    cell: 'shop',
    protocol: 'registry',
    vpc,
    containerInsights: false,
    registry: { token, dns: true },
  });
  registry.allowDnsFrom(resolver);
  // #endregion
  return registry;
}
