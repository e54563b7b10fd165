/** A team: one leader and two standbys of one system, each a process. */
import { randomBytes } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { hostMs } from '../lib/local/process/host-clock.js';
import type { Report } from './candidate-program.js';
import { MeasuredCandidate } from './measured-candidate.js';
import { between } from './statistics.js';
import type { Settings, SystemName } from './systems/system.js';

/** The timings of the comparison of all systems, in milliseconds. */
export const LEASE_MS = 3_000;
export const HEARTBEAT_MS = 1_000;
/** After this many heartbeats, the standbys' polls have settled. */
const SETTLE_HEARTBEATS = 3;
const SIZE = 3;
const LIMIT_MS = 60_000;
const LOOK_EVERY_MS = 5;

export interface TeamTimings {
  readonly leaseMs: number;
  readonly heartbeatMs: number;
}

/** The table, program and timings of a team. */
export interface Stage extends TeamTimings {
  readonly engine: string;
  readonly tableName: string;
  readonly program: string;
  readonly peers: string;
  /** Of the system's own server, if it has one. */
  readonly port: number | undefined;
}

export interface Election {
  readonly candidate: MeasuredCandidate;
  readonly at: number;
}

export class Team {
  readonly elections: Election[] = [];
  readonly #name: string;
  readonly #candidates: MeasuredCandidate[] = [];
  #hasEnded = false;

  constructor(
    readonly system: SystemName,
    private readonly stage: Stage,
  ) {
    this.#name = `${system}-${randomBytes(3).toString('hex')}`;
  }

  get leaseMs(): number {
    return this.stage.leaseMs;
  }

  get heartbeatMs(): number {
    return this.stage.heartbeatMs;
  }

  get candidates(): readonly MeasuredCandidate[] {
    return this.#candidates.filter((candidate) => candidate.isAlive);
  }

  get leader(): MeasuredCandidate | undefined {
    return this.candidates.find((candidate) => candidate.leading);
  }

  /** Starts the missing members after random delays, so that their timers are out of phase. */
  async complete(): Promise<void> {
    while (this.candidates.length < SIZE) {
      await sleep(between(0, LEASE_MS));
      await this.#add();
    }
  }

  /**
   * Waits until the team is complete, has a leader, and has been idle for long enough that the standbys' polls have
   * settled. Returns at a random moment.
   */
  async settle(leastMs = SETTLE_HEARTBEATS * this.heartbeatMs): Promise<MeasuredCandidate> {
    await this.complete();
    for (;;) {
      const leader = await this.until('a leader', () => this.leader);
      await sleep(between(leastMs, leastMs + LEASE_MS));
      if (leader.leading && this.candidates.length === SIZE) return leader;
      await this.complete();
    }
  }

  /** Waits for the next election after this many. */
  next(after: number): Promise<Election> {
    return this.until('the next leader', () => this.elections[after]);
  }

  async until<T>(what: string, look: () => T | undefined, limitMs = LIMIT_MS): Promise<T> {
    const from = hostMs();
    for (;;) {
      const found = look();
      if (found !== undefined) return found;
      if (hostMs() - from > limitMs)
        throw new Error(`${this.system}: timed out after ${limitMs / 1000} s waiting for ${what}`);
      await sleep(LOOK_EVERY_MS);
    }
  }

  async end(): Promise<void> {
    this.#hasEnded = true;
    await Promise.all(this.#candidates.map((candidate) => candidate.end()));
  }

  async #add(): Promise<void> {
    const { engine, tableName, program, peers, leaseMs, heartbeatMs, port } = this.stage;
    if (this.#hasEnded) throw new Error(`${this.system}: the measurement was abandoned`);
    const settings: Omit<Settings, 'endpoint'> = {
      system: this.system,
      id: `${this.system}-${this.#candidates.length + 1}`,
      name: this.#name,
      tableName,
      leaseMs,
      heartbeatMs,
      peers,
      port,
    };
    const onReport = (candidate: MeasuredCandidate, report: Report) => {
      if (report.is === 'elected') this.elections.push({ candidate, at: report.at });
    };
    const added = await MeasuredCandidate.start(program, settings, engine, onReport);
    this.#candidates.push(added);
    await this.until('a new candidate', () => added.reports.find(({ is }) => is === 'ready'));
  }
}
