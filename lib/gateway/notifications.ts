/** The datagrams by which the gateways of a cell tell each other that a slot of its log was written. */

import { TenureError } from '../base/errors.js';
import { openUdp } from '../base/udp.js';
import type { Pokes } from '../cell/context.js';
import type { GatewayOptions } from './options.js';

/** It names the cell because one port may have belonged to a gateway of another. */
const FORM = /^tenure-slot ([A-Za-z0-9._-]{1,64}) (\d{1,15})$/;
const MOST_BYTES = 128;

export interface OpenPokes extends Pokes {
  close(): void;
}

/**
 * Undefined for a cell that no other process shares.
 * @param heard called with the slot that another gateway says to have written: any process that reaches the port may say so
 * @throws TenureError `BadOption` if it cannot listen there
 */
export async function openPokes(
  cell: string,
  { pokes, table, zookeeper }: GatewayOptions,
  heard: (slot: number) => void,
): Promise<OpenPokes | undefined> {
  if (pokes === undefined && table === undefined) return undefined;
  const place = { host: zookeeper?.host ?? '127.0.0.1', ...pokes };
  const receive = (bytes: Buffer) => {
    const [, name, slot] = (bytes.length <= MOST_BYTES && FORM.exec(bytes.toString('latin1'))) || [];
    if (name === cell) heard(Number(slot));
  };
  const socket = await openUdp(place, receive).catch((cause: Error) => {
    const message = `The gateway cannot listen for the others on ${place.host}, UDP port ${place.port ?? 0}: ${cause.message}.`;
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
