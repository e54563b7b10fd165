/**
 * Proof of death from the kernel (section 8): a small process beside this one vacates the office when this one has died.
 * What it is to write is laid down, and signed, with each write that begins or extends the lease.
 */

import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { TenureError } from '../../base/errors.js';
import { parseAddress } from '../../base/udp.js';
import { type SignedRequest, signedRequest } from '../../dynamo/signed-request.js';
import { DynamoLeaseStore } from '../../lease/dynamodb.js';
import { electionPlace } from '../../lease/key.js';
import type { BuryWrite } from '../../lease/store.js';
import type { Emitter } from '../events.js';
import type { Listener } from '../wake/datagrams.js';
import { guardianProcess as ofThisProcess } from './guardian-process.js';

/** Set in the bundles of Tenure's functions alone (lib/cloud/shared/function.ts): they carry nothing that a function cannot use. */
declare const TENURE_IN_FUNCTION: true | undefined;
const guardianProcess = typeof TENURE_IN_FUNCTION === 'undefined' ? ofThisProcess : undefined;

/** Vacates the office of one candidate if its process dies. */
export interface Guardian {
  /** The candidate begins to stand: the guardian has to be there before it is needed. */
  start(): void;
  /** What to write if the process dies from now on, in place of what it was given before. */
  keep(write: BuryWrite): void;
  /** The standbys to wake after that write, in their order, in place of those it was given before. */
  regroup(standbys: readonly Listener[]): void;
  /** The term is over: nothing is to be written. */
  forget(): void;
  /** The election is closed. */
  close(): void;
}

/** Which office, and how to reach it. */
interface Place {
  readonly election: string;
  readonly tableName: string;
  readonly leaseMs: number;
  /** The SDK's client; a stand-in signs nothing. */
  readonly client: DynamoDBClient | undefined;
  readonly emitter: Emitter;
}

export class ProcessGuardian implements Guardian {
  #office: number | undefined;
  #kept = 0;
  /** What was signed by now, or is of no use any more. */
  #settled = 0;
  #failed = false;
  #standbys: readonly Listener[] = [];
  /** What it was given last; undefined while there is no term. */
  #request: SignedRequest | undefined;

  constructor(private readonly place: Place) {}

  start(): void {
    if (this.place.client === undefined) this.#fail('`client` is not of the AWS SDK');
    else if (guardianProcess === undefined) this.#fail('a Lambda function is frozen with all of its processes');
    else this.#office ??= guardianProcess.enter((why) => this.#fail(why));
  }

  keep(write: BuryWrite): void {
    if (this.#failed || this.#office === undefined) return;
    this.#kept += 1;
    void this.#sign(write, this.#kept);
  }

  regroup(standbys: readonly Listener[]): void {
    this.#standbys = standbys;
    if (this.#request !== undefined) this.#bequeath(this.#request);
  }

  forget(): void {
    this.#settled = this.#kept;
    this.#request = undefined;
    if (this.#office !== undefined && !this.#failed) guardianProcess?.bequeath(this.#office, undefined);
  }

  close(): void {
    this.#settled = this.#kept;
    this.#request = undefined;
    if (this.#office !== undefined) guardianProcess?.leave(this.#office);
    this.#office = undefined;
  }

  async #sign(write: BuryWrite, number: number): Promise<void> {
    const { client, tableName, election } = this.place;
    // Nobody leads before the electing write has landed: it goes out first. Heartbeats land when their orders are there.
    if (this.#request === undefined) await new Promise(setImmediate);
    try {
      const request = await signedRequest(client!, (by) =>
        new DynamoLeaseStore(by, tableName, electionPlace(election)).bury(write),
      );
      if (number <= this.#settled) return;
      this.#settled = number;
      this.#request = request;
      this.#bequeath(request);
    } catch (error) {
      // What has no credentials now may have them at the next heartbeat; that one says what is wrong.
      if (error instanceof TenureError && error.code === 'BadOption') this.#fail(error.message);
    }
  }

  #bequeath(request: SignedRequest): void {
    const { election, leaseMs } = this.place;
    if (this.#office === undefined) return;
    const to = this.#standbys.flatMap(({ wakeAt }) => parseAddress(wakeAt) ?? []);
    guardianProcess?.bequeath(this.#office, { request, leaseMs, wake: { election, to } });
  }

  #fail(why: string): void {
    if (this.#failed) return;
    this.#failed = true;
    const { emitter, election } = this.place;
    const message =
      `Election "${election}" has no guardian: ${why}. If this process dies, its lease has to run out before another ` +
      'candidate leads.';
    const error = new TenureError('GuardianFailed', message);
    emitter.emit('error', error);
    emitter.warnUnheard(error);
  }
}
