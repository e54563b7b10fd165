/** The gateways of a cell in virtual time, for any state machine: the production code on the simulated network. */

import { TenureError } from '../../../../../lib/base/errors.js';
import { Cell } from '../../../../../lib/cells/cell/cell.js';
import type { CellTimings, Notifier } from '../../../../../lib/cells/cell/context.js';
import type { Machine, MachineTypes } from '../../../../../lib/cells/cell/machine.js';
import type { CellListener } from '../../../../../lib/cells/cell/types.js';
import { DisruptionNotices } from '../../../../../lib/cells/gateway/disruption-notices.js';
import { Isolation } from '../../../../../lib/cells/gateway/isolation.js';
import { DEFAULT_TIMEOUT_MS } from '../../../../../lib/dynamo/send.js';
import type { Slot } from '../../../../../lib/log/store.js';
import type { Fault } from '../../../../../lib/simulation/election/faults.js';
import { SimulatedHost } from '../../../../../lib/simulation/kernel/machine.js';
import { type ScriptedFault, SimulatedConnection as Way } from '../../../../../lib/simulation/kernel/network.js';
import { NO_FAULT, required } from '../../../required-faults.js';
import { NetworkSimulation } from '../../network-simulation.js';
import type { GatewayProcess } from './gateway-process.js';
import type { LogChecker } from './log-checker.js';
import { PeerNetwork } from './peer-network.js';
import { CellTable, type Send, storesOf } from './stores.js';
import { guarded } from './table-guard.js';

export const LEASE_MS = 3_000;
const TIMINGS: CellTimings = { leaseMs: LEASE_MS, drift: 0.01, pollMs: 250, skipsPolls: true };

/**
 * Scripts a request by its name (`put`, `follow`, `read on`, `pointer`, `save`). It takes precedence over random
 * faults.
 */
export type FaultScript = (what: string) => ScriptedFault | 'hangs' | 'throttled' | 'denied' | undefined;

const THROTTLED = new TenureError('RequestFailed', 'simulated failure', { details: { name: 'ThrottlingException' } });
const DENIED = new TenureError('AccessDenied', 'simulated denial');

/** A gateway that does not poll the log, and whose reads of the log are answered late, though not so late that it loses its lease. */
export const LAGS: FaultScript = (what) =>
  what === 'follow'
    ? 'hangs'
    : what === 'read on'
      ? { landsAfterMs: 1, answers: true, answersAfterMs: 200 }
      : undefined;

export abstract class GatewaySimulation<
  M extends MachineTypes,
  Gateway extends GatewayProcess<Cell<M>> & CellListener<M['event']>,
> extends NetworkSimulation {
  abstract readonly checker: LogChecker<M>;
  readonly table: CellTable;
  readonly gateways: Gateway[] = [];
  /** The number of errors that gateways have reported, by code. */
  readonly reported: Record<string, number> = {};
  /** Whether gateways started from now on send notifications. */
  hasNotifications = false;
  /** Whether they send their requests through the table guard. */
  hasGuard = false;
  /** The messages of the error `MembershipLost`. */
  readonly warnings: string[] = [];
  /** The network for forwarding. Gateways that are started while it is set use it. */
  peers: PeerNetwork | undefined;
  protected override readonly mostLeases = 20;

  constructor(seed: number, rates: Partial<Record<Fault, number>> = {}, ring = 1_000) {
    super(seed, LEASE_MS, rates);
    const now = () => this.world.now;
    const wrote = (slot: Slot) => this.checker.wrote(slot, ring, this.table.coveredSlot);
    const trimmed = (slot: number) => this.checker.trimmed(slot, this.table.coveredSlot);
    this.table = new CellTable(ring, now, wrote, (slot, parts) => this.checker.covered(slot, parts), trimmed);
  }

  /** The state machine of a gateway that is started now. */
  protected abstract stateMachine(): Machine<M>;

  protected abstract newGateway(machine: SimulatedHost): Gateway;

  protected override nodes() {
    return this.gateways;
  }

  protected override wrong(): string | undefined {
    const { violations } = this.checker;
    return violations.length > 0 ? violations.join('\n') : undefined;
  }

  /** Lets the gateways started from now on forward to each other. */
  connectPeers(faultRate = 0): PeerNetwork {
    this.peers = new PeerNetwork(this.world, this.gateways, this.checker, LEASE_MS, faultRate);
    return this.peers;
  }

  override cease(): void {
    super.cease();
    this.peers?.heal();
  }

  /** @param rate the speed of its clocks */
  start(rate = 1, given: FaultScript = NO_FAULT): Gateway {
    const script = required(given);
    const machine = new SimulatedHost(this.world, rate, 0);
    const gateway = this.newGateway(machine);
    this.gateways.push(gateway);
    const way = new Way(this.network, machine, gateway.link);
    const request = <T>(what: string, serve: () => T, timeoutMs: number) =>
      new Promise<T>((resolve, reject) => {
        const fault = script(what);
        const cancel = machine.clock.after(timeoutMs, () => reject(new TenureError('RequestFailed', 'no answer')));
        if (fault === 'throttled') machine.clock.after(10, () => reject(THROTTLED));
        if (fault === 'denied') machine.clock.after(10, () => reject(DENIED));
        if (typeof fault === 'string') return;
        way.script = () => fault;
        way.request('other', undefined, serve).then(resolve, reject).finally(cancel);
      });
    // The client's request timeout.
    const send: Send = (what, serve) => request(what, serve, LEASE_MS / 4);
    const { clock, random } = machine;
    const stateMachine = this.stateMachine();
    const { version } = stateMachine;
    const report = ({ code, message, cause }: TenureError) => {
      if (code === 'MembershipLost') this.warnings.push(message);
      this.reported[code] = (this.reported[code] ?? 0) + 1;
      if (code === 'MembershipLost' || (code === 'MalformedRecord' && this.table.isDamaged)) return;
      if (code === 'LimitReached' && cause === THROTTLED) return;
      if (message.includes(DENIED.message)) return;
      if (code === 'PeersFailed') return; // the network between gateways fails too
      if (code === 'NewerFormat' && version < this.checker.replicated.version) gateway.tooOld = message;
      else if (code !== 'RequestFailed' && code !== 'SnapshotGone') this.checker.violated(message);
      else if (!/simulated failure|no answer|No complete response|A newer snapshot/.test(message))
        this.checker.violated(message);
    };
    const storesOn = (via: Send) => storesOf(this.table, via, () => way.happens('stale read', 4), random.id);
    const inspect: Send = (what, serve) => request(what, serve, DEFAULT_TIMEOUT_MS);
    const behind = this.hasGuard
      ? guarded(this.table, { send, inspect, storesOn }, { clock, timings: TIMINGS, report })
      : undefined;
    const hasDatagrams = this.hasNotifications || this.peers !== undefined;
    const context = {
      ...(behind?.stores ?? storesOn(send)),
      clock,
      random,
      title: 'the cell',
      machine: stateMachine,
      timings: TIMINGS,
      report,
    };
    void Cell.open(
      {
        ...context,
        notifier: hasDatagrams ? this.#notifierOf(gateway) : undefined,
        transport: this.peers?.transportOf(gateway),
      },
      gateway,
    ).then(
      (cell) => {
        if (behind !== undefined) behind.guard.member = cell;
        if (hasDatagrams) this.#exchangeDatagrams(gateway, cell);
        gateway.opened(cell);
      },
      (error: TenureError) => {
        gateway.refusal = error.message;
        report(error);
      },
    );
    return gateway;
  }

  /** The datagrams that `joinCell` adds to the notifications. */
  #exchangeDatagrams(from: Gateway, cell: Cell<M>): void {
    const send = (text: string, address: string) => {
      const to = this.gateways[Number(address)]!;
      if (this.peers?.mute.has(from) || this.peers?.deaf.has(to)) return;
      const deliver = () => {
        to.isolation?.receive(text, `${this.gateways.indexOf(from)}`);
        to.notices?.receive(text, `${this.gateways.indexOf(from)}`);
      };
      this.world.after(1, () => to.machine.run(deliver));
    };
    from.isolation = new Isolation('cell', cell, send, from.machine.clock, LEASE_MS);
    from.notices = new DisruptionNotices(cell, send, from.machine.clock, LEASE_MS);
  }

  /** Like UDP: a notification may be lost, duplicated or delayed, and some name the wrong slot. */
  #notifierOf(from: Gateway): Notifier {
    const { random } = this.world;
    const deliver = (to: Gateway, slot: number) => {
      const named = slot + random.pick([0, 0, 0, -1, 1, 1_000]);
      const afterMs = random.between(0.1, random.pick([2, 2, LEASE_MS]));
      this.world.after(afterMs, () => to.machine.run(() => to.cell?.notify(named)));
    };
    const send = (slot: number, addresses: readonly string[]) => {
      for (const address of addresses) {
        for (let copies = random.pick([0, 1, 1, 2]); copies > 0; copies -= 1)
          deliver(this.gateways[Number(address)]!, slot);
      }
    };
    return { address: `${this.gateways.indexOf(from)}`, send };
  }
}
