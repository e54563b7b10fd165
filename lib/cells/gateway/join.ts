/** Joins a cell as a gateway: opens it on a table or in memory, and connects it to the other gateways. */

import { realClock } from '../../base/clock.js';
import type { TenureError } from '../../base/errors.js';
import type { UdpOptions } from '../../base/udp.js';
import type { CellEffects } from '../cell/context.js';
import type { MachineTypes } from '../cell/machine.js';
import {
  type CellBindings,
  type CellOptions,
  type CellTable,
  cellInMemory,
  DEFAULT_LEASE_MS,
  type OpenCell,
  openCell,
  openCellInMemory,
} from '../cell/options.js';
import type { CellListener } from '../cell/types.js';
import { DisruptionNotices } from './disruption-notices.js';
import { Isolation } from './isolation.js';
import { openPeerNetwork } from './peer-network.js';
import type { Protocol } from './protocol.js';

export const LOOPBACK = '127.0.0.1';

export interface JoinCellOptions extends Partial<CellOptions> {
  /** The table of the cell, shared by any number of gateways. Default: the cell is in memory. */
  readonly table?: CellTable | undefined;
  /** The stores of an in-memory cell. Gateways that are given the same ones share the cell. Default: new ones. */
  readonly memory?: CellEffects | undefined;
  /** The address to bind to; `0.0.0.0` for all interfaces. Default `127.0.0.1`. */
  readonly host?: string | undefined;
  /**
   * The TCP and UDP port on which gateways reach each other. Default: a free port on `host`. Gateways that cannot reach
   * each other write to the table themselves, and see the others' writes at their next poll (`pollMs`).
   */
  readonly peers?: UdpOptions | undefined;
  /** Receives errors from which the gateway recovers by itself. Default: they are ignored. */
  readonly report?: ((error: TenureError) => void) | undefined;
}

/** @throws TenureError `BadOption`, or a permanent table error such as `TableMissing` */
export async function joinCell<M extends MachineTypes>(
  { machine, snapshotProgram }: Pick<Protocol<M>, 'machine' | 'snapshotProgram'>,
  options: JoinCellOptions & Pick<CellBindings<M>, 'tableMeter'>,
  listener: CellListener<M['event']>,
): Promise<OpenCell<M> & { isCutOffAlone(): boolean; isOutOfService(): boolean }> {
  const { name = 'main', leaseMs, pollMs, writeBudget, table, memory = cellInMemory(), report = () => {} } = options;
  const { host = LOOPBACK, peers, tableMeter } = options;
  let opened: OpenCell<M> | undefined;
  let isolation: Isolation | undefined;
  let notices: DisruptionNotices | undefined;
  const isShared = table !== undefined || peers !== undefined;
  const network = isShared
    ? await openPeerNetwork(
        name,
        { ...peers, host: peers?.host ?? host },
        {
          notify: (slot, from) => opened?.cell.notify(slot, from),
          receive: (frame) => opened?.cell.receive(frame) ?? false,
          onUnreachable: (address) => opened?.cell.onUnreachable(address),
          onText(text, from) {
            isolation?.receive(text, from);
            notices?.receive(text, from);
          },
        },
      )
    : undefined;
  const { notifier, transport } = network ?? {};
  const bindings: CellBindings<M> = {
    machine,
    listener,
    report,
    notifier,
    transport,
    snapshotProgram,
    tableMeter,
  };
  const cellOptions = { name, leaseMs, pollMs, writeBudget };
  try {
    opened = await (table
      ? openCell({ ...cellOptions, ...table }, bindings)
      : openCellInMemory(cellOptions, memory, bindings));
  } catch (error) {
    network?.close();
    throw error;
  }
  const { cell, place, close, holdsOnlyCopy } = opened;
  isolation = network && new Isolation(name, cell, network.sendText, realClock, leaseMs ?? DEFAULT_LEASE_MS);
  notices = network && new DisruptionNotices(cell, network.sendText, realClock, leaseMs ?? DEFAULT_LEASE_MS);
  // A gateway that serves another cell of this name may answer at a former member's address.
  const isCutOffAlone = () => !holdsOnlyCopy() && isolation?.isAlone === true;
  return {
    cell,
    place,
    holdsOnlyCopy,
    isCutOffAlone,
    isOutOfService: () => isCutOffAlone() || (!holdsOnlyCopy() && isolation?.isDeniedAlone === true),
    close() {
      isolation?.close();
      notices?.close();
      return close().finally(() => network?.close());
    },
  };
}
