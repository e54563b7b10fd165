/** Registers the instances that the benchmarks read. */
import { Limiter } from '../../lib/base/limiter.js';

/** Instance number `n` of a service. Its address is never called. */
export interface Instance {
  readonly service: string;
  readonly n: number;
}

export const instancesOf = (services: number, each: number): Instance[] =>
  Array.from({ length: services * each }, (_, n) => ({ service: `service-${n % services}`, n }));

const idOf = ({ service, n }: Instance): string => `host-${n}:${service}:8080`;
const addressOf = ({ n }: Instance): string => `127.1.${n >> 8}.${n & 255}`;

/** Sends a request, and returns the body. Rejects unless the status is 2xx. */
async function call(method: string, url: string, body?: object): Promise<string> {
  const headers = { accept: 'application/json', 'content-type': 'application/json' };
  const response = await fetch(url, { method, headers, body: body ? JSON.stringify(body) : null });
  const text = await response.text();
  if (!response.ok) throw new Error(`${method} ${url} was answered with ${response.status}: ${text}`);
  return text;
}

export function forAll<T, R>(items: readonly T[], run: (item: T) => Promise<R>): Promise<R[]> {
  const limiter = new Limiter(20);
  return Promise.all(items.map((item) => limiter.run(() => run(item))));
}

/** On a node of its own, with a passing check. */
export const registerInConsul = (url: string, instance: Instance, version = 'first'): Promise<string> =>
  call('PUT', `${url}/v1/catalog/register`, {
    Node: `host-${instance.n}`,
    Address: addressOf(instance),
    Service: { ID: idOf(instance), Service: instance.service, Port: 8080, Tags: ['http'], Meta: { version } },
    Check: { CheckID: `service:${idOf(instance)}`, Name: 'health', Status: 'passing', ServiceID: idOf(instance) },
  });

export const eurekaPath = ({ service }: Instance): string => `/eureka/apps/${service.toUpperCase()}`;

/** With the fields of a Spring application, and a lease that needs no renewal. */
export function registerInEureka(url: string, instance: Instance): Promise<string> {
  const home = `http://${addressOf(instance)}:8080`;
  return call('POST', url + eurekaPath(instance), {
    instance: {
      instanceId: idOf(instance),
      app: instance.service.toUpperCase(),
      hostName: `host-${instance.n}`,
      ipAddr: addressOf(instance),
      status: 'UP',
      port: { $: 8080, '@enabled': 'true' },
      securePort: { $: 443, '@enabled': 'false' },
      homePageUrl: `${home}/`,
      statusPageUrl: `${home}/actuator/info`,
      healthCheckUrl: `${home}/actuator/health`,
      vipAddress: instance.service,
      secureVipAddress: instance.service,
      dataCenterInfo: { '@class': 'com.netflix.appinfo.InstanceInfo$DefaultDataCenterInfo', name: 'MyOwn' },
      leaseInfo: { renewalIntervalInSecs: 30, durationInSecs: 3_600 },
      metadata: { 'management.port': '8080' },
    },
  });
}
