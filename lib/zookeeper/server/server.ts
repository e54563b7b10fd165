/** ZooKeeper's protocol on a cell: its connections, and the watches that they left. */
import type { Socket } from 'node:net';
import type { Clock } from '../../base/clock.js';
import type { CellListener, CellView } from '../../cell/types.js';
import type { AnyCommand, Result, TreeEvent, ZooKeeperMachine } from '../machine/types.js';
import { Backlog } from './backlog.js';
import { Connection } from './connection.js';
import type { Context, Peer, ZooKeeperSettings } from './context.js';
import { Traffic } from './traffic.js';
import { Watches } from './watches.js';

/** At a time: ZooKeeper removes 10,000 a minute. */
const MOST_TIDIED = 10_000;

export class ZooKeeperHead implements Context, CellListener<TreeEvent> {
  readonly cell: CellView<unknown, AnyCommand, Result>;
  readonly machine: ZooKeeperMachine;
  readonly settings: ZooKeeperSettings;
  readonly clock: Clock;
  readonly report: (error: unknown) => void;
  readonly watches: Watches;
  readonly backlog = new Backlog();
  readonly traffic = new Traffic();
  readonly peers = new Set<Peer>();
  /** The connection of each session that lives here. */
  readonly #sessions = new Map<number, Peer>();

  constructor({
    cell,
    machine,
    settings,
    clock,
    report,
  }: Pick<Context, 'cell' | 'machine' | 'settings' | 'clock' | 'report'>) {
    this.cell = cell;
    this.machine = machine;
    this.settings = settings;
    this.clock = clock;
    this.report = report;
    this.watches = new Watches(settings.maxWatches);
  }

  /** Serves a client from now on. */
  accept(socket: Socket): void {
    if (this.peers.size < this.settings.maxConnections) this.peers.add(new Connection(socket, this));
    else socket.destroy();
  }

  /** Removes containers and `ttl` nodes whose time is over. Every gateway may: what another one was quicker to remove is left alone. */
  tidy(): void {
    const { cell, machine, clock } = this;
    if (!cell.isServing) return;
    for (const reap of machine.reapable(cell.state, clock.now().wall, MOST_TIDIED)) cell.write(0, reap, () => {});
  }

  enter(peer: Peer): void {
    this.#sessions.get(peer.session)?.hangUp();
    this.#sessions.set(peer.session, peer);
  }

  leave(peer: Peer): void {
    this.peers.delete(peer);
    if (this.#sessions.get(peer.session) === peer) this.#sessions.delete(peer.session);
  }

  events(events: readonly TreeEvent[], index: number): void {
    for (const event of events) this.watches.fire(event, index);
  }

  sessionLost(session: number): void {
    this.#sessions.get(session)?.hangUp();
  }

  hangUp(): void {
    for (const peer of [...this.peers]) peer.hangUp();
  }
}
