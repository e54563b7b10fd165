/** The datagrams of simulated members. They can be lost, late, doubled or forged, like those of a simulated election. */
import type { Hint } from '../../../../../lib/candidate/hint.js';
import type { Datagrams } from '../../../../../lib/election/wake/datagrams.js';
import { SimulatedDatagrams, strikes } from '../../../../../lib/simulation/election/datagrams.js';
import type { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import type { Link, Networked } from '../../../../../lib/simulation/kernel/network.js';
import type { SimulatedSockets } from './peers/sockets.js';

/** Each forgery is a flood. */
export const DATAGRAM_RATES = {
  'datagram lost': 0.1,
  'datagram late': 0.05,
  'datagram doubled': 0.05,
  'datagram forged': 0.005,
};

const FORGERIES = 20;

/** The transports of one process. They share one address, and each hears only the hints of its own election. */
export function memberDatagrams(network: Networked, machine: SimulatedHost, link: Link): (name: string) => Datagrams {
  const socket = new SimulatedDatagrams(network, machine, link);
  const listeners = new Set<(hint: Hint) => void>();
  const receive = (hint: Hint) => {
    for (const listener of listeners) listener(hint);
  };
  return (election) => {
    let listener: ((hint: Hint) => void) | undefined;
    return {
      get address() {
        return listener && socket.address;
      },
      listen(onHint, listening) {
        if (socket.address === undefined) socket.listen(receive, () => {});
        listener = (hint) => hint.election === election && onHint(hint);
        listeners.add(listener);
        listening();
      },
      send: (hint, to) => socket.send(hint, to),
      close() {
        listeners.delete(listener!);
        listener = undefined;
      },
    };
  };
}

/** Sends the datagrams about tasks. A forgery has one digit changed, and may go to any socket. */
export function withDatagramFaults(
  network: Networked,
  sockets: SimulatedSockets,
  link: Link,
): SimulatedSockets['send'] {
  const { world, settings } = network;
  const { random } = world;
  return (bytes, from, to) => {
    if (!link.sends) return;
    const within = (leases: number, what = bytes, address = to) =>
      world.after(random.between(0, leases * settings.leaseMs), () => sockets.send(what, from, address));
    if (!strikes(network, 'datagram lost')) {
      if (strikes(network, 'datagram late')) within(5);
      else sockets.send(bytes, from, to);
    }
    if (strikes(network, 'datagram doubled')) within(1);
    if (!strikes(network, 'datagram forged')) return;
    const digits = [...bytes.keys()].filter((at) => /\d/.test(String.fromCharCode(bytes[at]!)));
    for (let n = 0; n < FORGERIES; n += 1) {
      const forged = bytes.with(random.pick(digits) ?? 0, random.pick([...Buffer.from('0123456789')]));
      within(1, forged, random.pick(sockets.addresses));
    }
  };
}
