/**
 * The network between the gateways of a cell, on one port number: notifications over UDP, and the frames of forwarding
 * over TCP. Each connection carries frames in one direction. The cell encrypts and authenticates them.
 */
import { connect, type Socket } from 'node:net';
import { type Clock, realClock } from '../../base/clock.js';
import { TenureError } from '../../base/errors.js';
import { NAME_PATTERN } from '../../base/option-checks.js';
import { PacketSplitter } from '../../base/packet-splitter.js';
import { bindEndpoint, openUdp, parseAddress, type UdpOptions, type UdpSocket } from '../../base/udp.js';
import type { Notifier, Transport } from '../cell/context.js';
import { senderOf } from '../cell/peers/cipher.js';
import { listenPlain } from './listeners.js';

/** A notification names its cell, because the port may have belonged to a gateway of another cell. */
const NOTIFICATION = new RegExp(String.raw`^tenure-slot (${NAME_PATTERN}) (\d{1,15})$`);
const MAX_NOTIFICATION_BYTES = 128;
/** The largest frame, and the most that may wait for a slow peer. Beyond that it reads the table instead. */
const MAX_FRAME_BYTES = 4_000_000;
/** A new connection must deliver a valid frame within this time. */
const FIRST_FRAME_MS = 5_000;
/** Only so many may be trying at once. */
const MAX_UNPROVEN = 64;
/** What those may buffer together. Gateways of earlier releases can begin a connection with a megabyte of slots. */
const MAX_UNPROVEN_BYTES = 1_500_000;
/** The sender closes an idle connection, and the receiver does so after twice this time. */
const IDLE_MS = 60_000;
/** A free TCP port may be taken for UDP. */
const BIND_ATTEMPTS = 10;

export interface PeerHandlers {
  /** Receives the slot number of a notification. It is only a hint: anyone who reaches the port can send one. */
  notify(slot: number, from: string): void;
  /** Returns false for a frame that no member has sent, or that has come before. Its connection is closed. */
  receive(frame: Buffer): boolean;
  onUnreachable(address: string): void;
  /** Receives the other short datagrams. */
  onText?(text: string, from: string): void;
}

export interface PeerNetwork {
  readonly notifier: Notifier;
  readonly transport: Transport;
  /** Sends a datagram. Never blocks or throws. */
  sendText(text: string, to: string): void;
  close(): void;
}

/** @throws TenureError `BadOption` if the port cannot be bound */
export async function openPeerNetwork(
  cell: string,
  options: UdpOptions,
  handlers: PeerHandlers,
  clock: Clock = realClock,
): Promise<PeerNetwork> {
  const { host, port } = bindEndpoint(options);
  const onDatagram = (bytes: Buffer, from: string) => {
    if (bytes.length > MAX_NOTIFICATION_BYTES) return;
    const text = bytes.toString('latin1');
    const [, name, slot] = NOTIFICATION.exec(text) ?? [];
    if (name === cell) handlers.notify(Number(slot), from);
    else handlers.onText?.(text, from);
  };
  const inbound = new Inbound(handlers, clock);
  for (let attempt = 1; ; attempt += 1) {
    const tcp = await listenPlain(host, port, (socket) => inbound.accept(socket));
    try {
      const udp = await openUdp({ ...options, host, port: parseAddress(tcp.address)?.port }, onDatagram);
      const transport = new Outbound(handlers);
      const close = () => {
        for (const part of [tcp, udp, inbound, transport]) part.close();
      };
      const sendText = (text: string, to: string) => udp.send(Buffer.from(text), to);
      return { notifier: notifierOf(cell, udp), transport, sendText, close };
    } catch (cause) {
      tcp.close();
      if (port === 0 && attempt < BIND_ATTEMPTS) continue;
      const message = `The gateway cannot listen for other gateways on ${host}, UDP port ${port}: ${(cause as Error).message}.`;
      throw new TenureError('BadOption', message, { cause });
    }
  }
}

const notifierOf = (cell: string, udp: UdpSocket): Notifier => ({
  address: udp.address,
  send(slot, to) {
    const bytes = Buffer.from(`tenure-slot ${cell} ${slot}`);
    for (const address of to) udp.send(bytes, address);
  },
});

/** A connection that has not delivered a member's frame yet. */
interface Unproven {
  readonly socket: Socket;
  readonly host: string | undefined;
  readonly splitter: PacketSplitter;
  readonly cancelDeadline: () => void;
}

class Inbound {
  /** The oldest first. */
  readonly #unproven = new Map<Socket, Unproven>();
  /** By the member's id. A member sends on one connection at a time, so a new one replaces the last. */
  readonly #proven = new Map<number, Socket>();

  constructor(
    private readonly handlers: PeerHandlers,
    private readonly clock: Clock,
  ) {}

  accept(socket: Socket): void {
    const splitter = new PacketSplitter(MAX_FRAME_BYTES);
    const cancelDeadline = this.clock.after(FIRST_FRAME_MS, () => this.#drop(socket));
    this.#unproven.set(socket, { socket, host: socket.remoteAddress, splitter, cancelDeadline });
    socket.on('error', () => {}).on('close', () => this.#drop(socket));
    socket.on('data', (chunk: Buffer) => {
      try {
        for (const frame of splitter.split(chunk)) {
          if (!this.handlers.receive(frame)) return this.#drop(socket);
          if (this.#unproven.has(socket)) this.#admit(socket, senderOf(frame));
        }
        if (this.#unproven.has(socket)) this.#limitBytes();
      } catch {
        this.#drop(socket); // a length out of range
      }
    });
    this.#limitConnections();
  }

  close(): void {
    for (const socket of [...this.#unproven.keys(), ...this.#proven.values()]) this.#drop(socket);
  }

  #admit(socket: Socket, member: number): void {
    this.#endTrial(socket);
    this.#proven.get(member)?.destroy();
    this.#proven.set(member, socket);
    socket.setTimeout(2 * IDLE_MS, () => socket.destroy());
    socket.on('close', () => this.#proven.get(member) === socket && this.#proven.delete(member));
  }

  /** The oldest connection of the host that has the most makes room, so that strangers cannot keep a member out. */
  #limitConnections(): void {
    if (this.#unproven.size <= MAX_UNPROVEN) return;
    const counts = new Map<string | undefined, number>();
    for (const { host } of this.#unproven.values()) counts.set(host, (counts.get(host) ?? 0) + 1);
    this.#dropHighest([...this.#unproven.values()], ({ host }) => counts.get(host)!);
  }

  /**
   * The largest frame makes room, so that a small one always gets through. Frames count by their announced length, and the
   * newest of equal ones goes, so that little is read only to be dropped.
   */
  #limitBytes(): void {
    const bytes = () => [...this.#unproven.values()].reduce((sum, { splitter }) => sum + splitter.announced, 0);
    while (bytes() > MAX_UNPROVEN_BYTES)
      this.#dropHighest([...this.#unproven.values()].reverse(), ({ splitter }) => splitter.announced);
  }

  /** Of equal ones, the first. */
  #dropHighest(connections: readonly Unproven[], rank: (connection: Unproven) => number): void {
    this.#drop(connections.reduce((worst, one) => (rank(one) > rank(worst) ? one : worst)).socket);
  }

  #drop(socket: Socket): void {
    this.#endTrial(socket);
    socket.destroy();
  }

  #endTrial(socket: Socket): void {
    this.#unproven.get(socket)?.cancelDeadline();
    this.#unproven.delete(socket);
  }
}

class Outbound implements Transport {
  readonly #sockets = new Map<string, Socket>();
  #isClosed = false;

  constructor(private readonly handlers: PeerHandlers) {}

  send(frame: Buffer, to: string): void {
    const socket = this.#sockets.get(to) ?? this.#connect(to);
    if (socket === undefined || socket.writableLength > MAX_FRAME_BYTES) return;
    const packet = Buffer.allocUnsafe(4 + frame.length);
    packet.writeInt32BE(frame.length);
    frame.copy(packet, 4);
    socket.write(packet);
  }

  /** Lets the last frames leave, without keeping the process alive for them. */
  close(): void {
    this.#isClosed = true;
    for (const socket of this.#sockets.values()) {
      if (socket.connecting) socket.destroy();
      else socket.end();
    }
  }

  #connect(address: string): Socket | undefined {
    const endpoint = parseAddress(address);
    if (endpoint === undefined || this.#isClosed) return undefined;
    const socket = connect({ ...endpoint, noDelay: true })
      .unref()
      .resume();
    // A firewall that drops packets would otherwise hold the attempt for minutes.
    socket.setTimeout(FIRST_FRAME_MS, () => socket.destroy());
    socket.once('connect', () => socket.setTimeout(IDLE_MS));
    socket.on('error', () => {});
    socket.on('close', () => {
      this.#sockets.delete(address);
      this.handlers.onUnreachable(address);
    });
    this.#sockets.set(address, socket);
    return socket;
  }
}
