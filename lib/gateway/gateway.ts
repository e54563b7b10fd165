/** A gateway: a process through which ZooKeeper's clients use a cell. Any number of them share one; none is special. */

import { every, realClock } from '../base/clock.js';
import { show, TenureError } from '../base/errors.js';
import { wholeMs } from '../base/option-checks.js';
import { drain, type ListeningServer, listen } from '../http/server/listen.js';
import { openTree } from '../zookeeper/cell.js';
import { zookeeper } from '../zookeeper/machine/machine.js';
import { type Listening, listenPlain, listenTls } from '../zookeeper/server/listening.js';
import { ZooKeeperHead } from '../zookeeper/server/server.js';
import { adminApp } from './admin.js';
import { type CellFigures, meterOf } from './meter.js';
import { type GatewayOptions, MOST_MS, settingsOf } from './options.js';

/** A gateway that runs. */
export interface Gateway {
  /** Where ZooKeeper's clients connect: `127.0.0.1:2181`. With TLS, if that is all there is. */
  readonly address: string;
  readonly port: number;
  /** Where they connect with TLS. */
  readonly tlsAddress: string | undefined;
  /** Where it answers operators and monitors: `http://127.0.0.1:8080`. */
  readonly adminUrl: string | undefined;
  /** The figures since the last call, or the start: `CELL_METRICS` says what they mean. */
  readonly meter: () => CellFigures;
  /** Takes no more clients and leaves the cell. Sessions go on at other gateways, with all of their time. */
  close(): Promise<void>;
}

/**
 * Starts a gateway, and resolves when clients can use it.
 *
 * @throws TenureError `BadOption`; a permanent failure of the table, such as `TableMissing`
 * @example
 * const gateway = await startGateway({ zookeeper: { port: 2181 } });
 */
export async function startGateway(options: GatewayOptions = {}): Promise<Gateway> {
  const { report = () => {}, zookeeper: served = {}, leaseMs = 3_000 } = options;
  const settings = settingsOf(served, leaseMs);
  const tidyMs = wholeMs('containerCheckMs', served.containerCheckMs ?? 60_000, 1, MOST_MS);
  // The cell calls for nobody before it is open, and the head needs one that is.
  let head: ZooKeeperHead | undefined;
  const { cell, close: closeCell } = await openTree(options, {
    events: (events, index) => head?.events(events, index),
    sessionLost: (session) => head?.sessionLost(session),
    hangUp: () => head?.hangUp(),
  });
  head = new ZooKeeperHead({
    ...{ cell, machine: zookeeper, settings, clock: realClock },
    report: (cause) => report(new TenureError('RequestFailed', `A request failed: ${show(cause)}`)),
  });
  const doors = new Doors(head);
  const stopTidying = every(realClock, tidyMs, () => head.tidy());
  try {
    await doors.open(options);
  } catch (error) {
    stopTidying();
    await doors.close();
    await closeCell();
    throw error;
  }
  const { address, port } = (doors.plain ?? doors.tls)!;
  return {
    address,
    port,
    tlsAddress: doors.tls?.address,
    adminUrl: doors.admin?.url,
    meter: meterOf(head),
    async close() {
      stopTidying();
      doors.closeToClients();
      await closeCell();
      await doors.close();
    },
  };
}

/** All ports of a gateway. */
class Doors {
  plain: Listening | undefined;
  tls: Listening | undefined;
  admin: ListeningServer | undefined;
  #isClosing = false;

  constructor(private readonly head: ZooKeeperHead) {}

  async open({ zookeeper: served = {}, admin }: GatewayOptions): Promise<void> {
    const { host = '127.0.0.1', tls, port = tls === undefined ? 2181 : undefined } = served;
    const accept = this.head.accept.bind(this.head);
    if (port !== undefined) this.plain = await listenPlain(host, port, accept);
    if (tls !== undefined) this.tls = await listenTls(host, tls, this.head.settings.sessionlessMs, accept);
    if (admin !== undefined) {
      const app = adminApp(this.head, () => this.#isClosing);
      this.admin = await listen('The admin endpoint', app, admin.host ?? host, admin.port);
    }
  }

  /** Operators are answered on, and see that it ends. */
  closeToClients(): void {
    this.#isClosing = true;
    this.plain?.close();
    this.tls?.close();
  }

  async close(): Promise<void> {
    this.closeToClients();
    if (this.admin !== undefined) await drain(this.admin.server);
  }
}
