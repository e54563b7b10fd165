/** Joins a cell as a gateway: opens it on a table or in memory, and exchanges UDP notifications with the other gateways. */

import { TenureError } from '../base/errors.js';
import { openUdp, type UdpOptions } from '../base/udp.js';
import type { CellEffects, Notifier } from '../cell/context.js';
import {
  type CellBindings,
  type CellOptions,
  type CellTable,
  cellInMemory,
  type OpenCell,
  openCell,
  openCellInMemory,
} from '../cell/options.js';
import type { CellListener } from '../cell/types.js';
import type { Protocol } from './protocol.js';

export const LOOPBACK = '127.0.0.1';

/** A notification names its cell, because the port may have belonged to a gateway of another cell. */
const NOTIFICATION = /^tenure-slot ([A-Za-z0-9._-]{1,64}) (\d{1,15})$/;
const MAX_NOTIFICATION_BYTES = 128;

export interface JoinCellOptions extends Partial<CellOptions> {
  /** The table of the cell, shared by any number of gateways. Default: the cell is in memory. */
  readonly table?: CellTable | undefined;
  /** The stores of an in-memory cell. Gateways that are given the same ones share the cell. Default: new ones. */
  readonly memory?: CellEffects | undefined;
  /** The address to bind to; `0.0.0.0` for all interfaces. Default `127.0.0.1`. */
  readonly host?: string | undefined;
  /**
   * The UDP socket on which gateways notify each other of writes. Default: a free port on `host`. If a notification is lost, the next poll
   * (`pollMs`) finds the write.
   */
  readonly notifications?: UdpOptions | undefined;
  /** Receives errors from which the gateway recovers by itself. Default: they are ignored. */
  readonly report?: ((error: TenureError) => void) | undefined;
}

/** @throws TenureError `BadOption`, or a permanent table error such as `TableMissing` */
export async function joinCell<S, C, R, E>(
  { machine, snapshotProgram }: Pick<Protocol<S, C, R, E>, 'machine' | 'snapshotProgram'>,
  options: JoinCellOptions,
  listener: CellListener<E>,
): Promise<OpenCell<S, C, R, E>> {
  const { name = 'main', leaseMs, pollMs, table, memory = cellInMemory(), report = () => {} } = options;
  const { host = LOOPBACK, notifications } = options;
  let opened: OpenCell<S, C, R, E> | undefined;
  const isShared = table !== undefined || notifications !== undefined;
  const notifier = isShared
    ? await openNotifier(name, { host, ...notifications }, (slot) => opened?.cell.notify(slot))
    : undefined;
  const bindings: CellBindings<S, C, R, E> = { machine, listener, report, notifier, snapshotProgram };
  const cellOptions = { name, leaseMs, pollMs };
  try {
    opened = await (table
      ? openCell({ ...cellOptions, ...table }, bindings)
      : openCellInMemory(cellOptions, memory, bindings));
  } catch (error) {
    notifier?.close();
    throw error;
  }
  const { cell, close } = opened;
  return { cell, close: () => close().finally(() => notifier?.close()) };
}

/**
 * @param onSlot receives the slot number of each notification. It is only a hint: anyone who reaches the port can send one
 * @throws TenureError `BadOption` if the socket cannot be bound
 */
async function openNotifier(
  cell: string,
  udp: UdpOptions,
  onSlot: (slot: number) => void,
): Promise<Notifier & { close(): void }> {
  const receive = (bytes: Buffer) => {
    const [, name, slot] =
      (bytes.length <= MAX_NOTIFICATION_BYTES && NOTIFICATION.exec(bytes.toString('latin1'))) || [];
    if (name === cell) onSlot(Number(slot));
  };
  const socket = await openUdp(udp, receive).catch((cause: Error) => {
    const message = `The gateway cannot listen for notifications on ${udp.host}, UDP port ${udp.port ?? 0}: ${cause.message}.`;
    throw new TenureError('BadOption', message, { cause });
  });
  return {
    address: socket.address,
    send(slot, to) {
      const bytes = Buffer.from(`tenure-slot ${cell} ${slot}`);
      for (const address of to) socket.send(bytes, address);
    },
    close: () => socket.close(),
  };
}
