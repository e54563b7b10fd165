/** Sessions under lasting failures. Their clients ping and reconnect as ZooKeeper's do. */
import type { SessionHandle } from '../../../../../lib/cells/cell/types.js';
import { Connection, type Gateway } from './gateway.js';
import { extensionOf, type Holder, type Protocol } from './partial-outage.js';
import { CellSimulation, LEASE_MS } from './simulation.js';

async function holderAt(on: CellSimulation, gatewayOf: () => Gateway, ttlMs: number): Promise<Holder> {
  let session: SessionHandle | undefined;
  let connected: Connection | undefined;
  let onClosed = () => {};
  const renew = () =>
    new Promise<boolean>((resolve) => {
      onClosed = () => resolve(false);
      const known = connected;
      const gateway = gatewayOf();
      if (known?.isOpen && known.gateway === gateway)
        return known.toGateway(() => gateway.read(known, () => resolve(true)));
      if (!gateway.cell?.isServing) return resolve(false);
      const connection = new Connection(on.world, gateway, () => onClosed());
      connection.toGateway(() =>
        gateway.connect(connection, session, ttlMs, (outcome) => {
          if (outcome.ok) session = outcome.value;
          if (outcome.ok) connected = connection;
          resolve(outcome.ok);
        }),
      );
    });
  await on.answer(renew());
  return {
    name: `a session of ${ttlMs} ms`,
    lastsMs: ttlMs,
    everyMs: ttlMs / 3,
    retries: true,
    // The gateway that finds it orphaned times it anew.
    extensionMs: ttlMs + 2 * extensionOf(ttlMs),
    renew,
    isOrphaned: () => on.checker.replicated.sessions.get(session!.id)?.gateway === 0,
    exists: () => on.checker.replicated.sessions.has(session!.id),
  };
}

export const SESSIONS: Protocol<CellSimulation> = {
  simulation: (seed) => new CellSimulation(seed),
  holders: async (on, gateway) => [await holderAt(on, gateway, 30_000), await holderAt(on, gateway, LEASE_MS)],
};
