/** The limits that `CreateTargetGroup` puts on a health check. CDK checks only the values that are given, and not the defaults. */
import type { Deployment, StackResource } from './deployment.js';

const RANGES: Readonly<Record<string, readonly [min: number, max: number]>> = {
  HealthCheckIntervalSeconds: [5, 300],
  HealthCheckTimeoutSeconds: [2, 120],
  HealthyThresholdCount: [2, 10],
  UnhealthyThresholdCount: [2, 10],
};

export function invalidHealthChecks(deployment: Deployment): { resource: StackResource; message: string }[] {
  return deployment
    .of('AWS::ElasticLoadBalancingV2::TargetGroup')
    .flatMap((resource) => problemsOf(resource.properties).map((message) => ({ resource, message })));
}

/** A value that is known only at deployment converts to NaN, which passes every comparison here. */
function problemsOf(group: StackResource['properties']): string[] {
  const problems = Object.entries(RANGES)
    .filter(([name, [min, max]]) => Number(group[name]) < min || Number(group[name]) > max)
    .map(([name, [min, max]]) => `its ${name} must be from ${min} to ${max}, but is ${group[name]}`);
  const defaults = defaultsOf(group);
  const interval = Number(group.HealthCheckIntervalSeconds ?? defaults.interval);
  const timeout = Number(group.HealthCheckTimeoutSeconds ?? defaults.timeout);
  if (timeout > interval || (timeout === interval && !defaults.mayBeEqual)) {
    const origin = group.HealthCheckTimeoutSeconds === undefined ? ' (the default)' : '';
    problems.push(`its health check has a timeout of ${timeout} s${origin}, but an interval of only ${interval} s`);
  }
  return problems;
}

/** In seconds. The TCP and HTTPS checks of a network load balancer may take the whole interval. */
function defaultsOf({ TargetType, Protocol, HealthCheckProtocol }: StackResource['properties']) {
  if (TargetType === 'lambda') return { interval: 35, timeout: 30, mayBeEqual: false };
  if (Protocol === 'GENEVE') return { interval: 10, timeout: 5, mayBeEqual: false };
  const isNetwork = Protocol !== 'HTTP' && Protocol !== 'HTTPS';
  const isHttp = (HealthCheckProtocol ?? (isNetwork ? 'TCP' : 'HTTP')) === 'HTTP';
  return { interval: 30, timeout: isHttp ? 6 : 10, mayBeEqual: isNetwork && !isHttp };
}
