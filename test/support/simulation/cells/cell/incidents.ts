/** Random faults of all kinds for the gateways of any protocol. */
import type { SeededRandom } from '../../../../../lib/base/seeded-random.js';
import { faultsOf } from '../../tasks/cluster/faults.js';
import type { GatewayProcess } from './gateway-process.js';
import { type GatewaySimulation, LEASE_MS } from './gateway-simulation.js';

// biome-ignore lint/suspicious/noExplicitAny: the type parameters are invariant
type Simulation = GatewaySimulation<any, any>;

const livingOf = (on: Simulation): GatewayProcess[] => on.gateways.filter(({ machine }) => machine.alive);

function incident(on: Simulation, random: SeededRandom, gateway: GatewayProcess, rate: number): void {
  const faults = faultsOf(on, random);
  const replace = (stop: () => void) => () => {
    stop();
    on.start(rate);
  };
  random.pick([
    replace(() => gateway.kill()),
    replace(() => gateway.isOpen && gateway.machine.run(() => gateway.close())),
    () => faults.freeze(gateway),
    () => faults.cutOff(gateway),
    () => faults.outage(),
    () => faults.setClock(gateway),
    () => {},
  ])();
}

/** Starts three gateways and the clients, injects incidents, and ends all faults. Half of the runs forward to a writer. */
export async function injectIncidents<Clients>(
  on: Simulation,
  random: SeededRandom,
  count: number,
  startClients: () => Clients,
): Promise<Clients> {
  on.hasNotifications = random.withProbability(0.5);
  const peers = random.withProbability(0.5) ? on.connectPeers(random.pick([0, 0.02, 0.1])) : undefined;
  const rate = () => random.between(0.991, 1.009);
  for (let n = 0; n < 3; n += 1) on.start(rate());
  const clients = startClients();
  for (let n = 0; n < count; n += 1) {
    await on.pass(random.between(0.1, 1.5) * LEASE_MS);
    peers?.repartition();
    incident(on, random, random.pick(livingOf(on)), rate());
  }
  on.cease();
  return clients;
}

/** Waits until every gateway has the state that the log determines. */
export function untilSameState(on: Simulation, save: (state: never) => Iterable<unknown>, what: string): Promise<void> {
  const { replicated } = on.checker;
  const textOf = (state: unknown) => JSON.stringify([...save(state as never)]);
  const isSame = ({ cell }: Simulation['gateways'][number]) =>
    cell?.index === replicated.index && textOf(cell.state) === textOf(replicated.state);
  return on.until(what, () => livingOf(on).every(isSame), 3 * LEASE_MS);
}
