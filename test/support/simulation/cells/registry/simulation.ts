/** Consul's and Eureka's APIs on a cell, in virtual time. */

import type { CheckNetwork } from '../../../../../lib/cells/registry/checks/network.js';
import type { RegistryTypes } from '../../../../../lib/cells/registry/machine/machine.js';
import { registry } from '../../../../../lib/cells/registry/machine/machine.js';
import type { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import { type FaultScript, GatewaySimulation, LEASE_MS } from '../cell/gateway-simulation.js';
import { RegistryChecker } from './checker.js';
import { RegistryGateway } from './gateway.js';
import { CALLERS, type CheckedRequest, type HttpRequest, type Reply, STRANGER } from './request.js';

const isUnavailable = ({ status, text }: Reply): boolean => status === 503 || text.includes('No cluster leader');

export class RegistrySimulation extends GatewaySimulation<RegistryTypes, RegistryGateway> {
  readonly checker = new RegistryChecker(() => this.world.now, LEASE_MS);
  /** The number of connections that checks have made. */
  probes = 0;
  /** For gateways that are started from now on. */
  maxStaleMs: number | undefined;
  #lookups = 0;

  /** Only the first caller registers active checks. Its name server and its responses try to send them elsewhere. */
  readonly #checkNetwork: CheckNetwork = {
    resolve: async () => [this.#lookups++ % 2 === 0 ? CALLERS[0] : STRANGER],
    connect: async (address) => {
      this.#probe(address);
      return { statusCode: this.probes % 2 === 0 ? 302 : 200, headers: { location: `http://${STRANGER}/` } };
    },
    checkGrpc: async (address) => {
      this.#probe(address);
      return 'SERVING';
    },
  };

  #probe(address: string): void {
    if (address !== CALLERS[0]) this.checker.violated(`D6: a check that ${CALLERS[0]} registered called ${address}`);
    this.probes += 1;
  }

  protected stateMachine() {
    return registry;
  }

  protected newGateway(machine: SimulatedHost): RegistryGateway {
    return new RegistryGateway(machine, `host-${this.gateways.length}`, {
      now: () => this.world.now,
      violated: (what) => this.checker.violated(what),
      network: this.#checkNetwork,
      maxStaleMs: this.maxStaleMs,
    });
  }

  /** Starts a gateway whose requests follow the script, and waits until it serves. */
  async served(script?: FaultScript, rate = 1): Promise<RegistryGateway> {
    const gateway = this.start(rate, script);
    await this.until('a gateway serves', () => gateway.isServing);
    return gateway;
  }

  /** Sends a request, and has its response checked if it has a rule. Resolves with undefined if the outcome is unknown. */
  send(gateway: RegistryGateway, request: HttpRequest | CheckedRequest): Promise<Reply | undefined> {
    const sent = 'rule' in request ? this.checker.sent(request) : undefined;
    return new Promise((resolve) =>
      gateway.send(request, (reply) => {
        // An error ends the lock of a Go client, whereas it asks again after a hang-up.
        if (reply && reply.status >= 500 && reply.tookMs > 0 && request.url.includes('index='))
          this.checker.violated(`D4: a waiting query got the status ${reply.status}`);
        if (reply === undefined || isUnavailable(reply)) return resolve(undefined);
        if (sent !== undefined) this.checker.answered(sent, reply);
        resolve(reply);
      }),
    );
  }

  /** Advances time until the request is answered. */
  async ask(gateway: RegistryGateway, request: HttpRequest | CheckedRequest): Promise<Reply> {
    const reply = await this.answer(this.send(gateway, request));
    if (reply === undefined) throw new Error(`no answer to ${request.method} ${request.url}`);
    return reply;
  }
}

/** Registers a service with an HTTP check of a name. The model leaves it out. */
export const PROBED_SERVICE: HttpRequest = {
  method: 'PUT',
  url: '/v1/agent/service/register',
  body: JSON.stringify({ Name: 'probed', Check: { HTTP: 'http://probed.test:8080/health', Interval: '3s' } }),
};
