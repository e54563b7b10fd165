/**
 * Keeps a gateway from using a table that has replaced its own. The log's conditions cannot: an empty table accepts any slot of
 * the first lap, and a restored copy nearly any slot. So the guard holds an answer back until it knows the table to be the same.
 * If it is not, the gateway stops serving, saves its state, and waits until `tenure cell repair` has continued the cell.
 *
 * The guard reads the cell's head and identity again after the table was missing or silent. The guard also repeats that
 * read beside clients' writes, which bounds the harm of deleting a served cell's items.
 */
import { hostname } from 'node:os';
import { isDeepStrictEqual } from 'node:util';
import { DescribeTableCommand } from '@aws-sdk/client-dynamodb';
import type { Clock, Instant } from '../../../base/clock.js';
import { isDenied, isTenureError, show, TenureError } from '../../../base/errors.js';
import { systemRandom } from '../../../base/random.js';
import { isConditionFailure } from '../../../dynamo/failure.js';
import { intercepted, sendCommand } from '../../../dynamo/send.js';
import { elapsedForHolder } from '../../../lease/timing.js';
import { type LogStore, type Slot, TRIMMED } from '../../../log/store.js';
import type { Cell } from '../cell.js';
import type { Audit, CellTimings } from '../context.js';
import { isDamage } from '../recovery/recovery.js';
import { continues, removeRescue, rescuesIn, saveRescue } from '../recovery/rescue.js';
import { type Batch, isHeartbeat, type SlotBody } from '../state/batch.js';
import { commandPace } from '../writing/command-pace.js';
import { type Head, logOf } from './dynamodb.js';
import { audit, type Identity, needsRestore, type OwnItems, readOwnItems, replacementOf, tableOf } from './identity.js';
import { type CellPlace, commandFor, sent, titleOf } from './place.js';
import { Witness } from './witness.js';

/**
 * DynamoDB takes longer than this to delete a table and create another, and refuses all requests meanwhile. So a table whose
 * answers come closer together is the same one.
 */
const MIN_SILENCE_MS = 2_000;
/** After a longer silence, the table is inspected. */
export const maxSilenceMs = (leaseMs: number): number => Math.max(MIN_SILENCE_MS, leaseMs / 2);
/** A cell's items can be deleted at any moment, so a command is acknowledged only this soon after a read has found them. */
export const CONFIRMED_MS = 500;

// biome-ignore lint/suspicious/noExplicitAny: the type parameters are invariant
type Member = Pick<Cell<any>, 'replicated' | 'gateway' | 'disruptions'>;

type Log = LogStore & Required<Pick<LogStore, 'oldSlots' | 'damage'>>;

export class TableGuard {
  /** The cell's place and log, for all requests of the gateway. */
  readonly place: CellPlace;
  readonly log: LogStore;
  /** Set once the cell is open. Until then the gateway has no state to keep. */
  member: Member | undefined;
  #log: Log;
  #answeredAt: Instant;
  #confirmedAt: Instant;
  #inspecting: Promise<void> | undefined;
  #confirming: Promise<void> | undefined;
  #isMissing = false;
  /** A description of the cell's replacement, once there is one. */
  #replacement: string | undefined;
  /** The state of an earlier log, which the gateway keeps until it has loaded the repaired cell, and that log's identity. */
  readonly #superseded = new WeakMap<object, Identity>();
  #rescueId = systemRandom.id();
  /** When the table in which it first saved that state was created. */
  #tableCreatedAt: number | undefined;
  readonly #witness: Witness;
  /** The gateway's last id as a member, which the cell forgets when it stops serving. */
  #memberId = 0;

  constructor(
    private readonly unguarded: CellPlace,
    private identity: Identity,
    private readonly timings: CellTimings,
    private readonly clock: Clock,
    private readonly report: (error: TenureError) => void,
    private readonly logIn: (place: CellPlace, head: Head) => Log = logOf,
  ) {
    this.#answeredAt = clock.now();
    this.#confirmedAt = clock.now();
    this.#witness = new Witness(clock, timings.leaseMs);
    this.place = { ...unguarded, client: intercepted(unguarded.client, (send) => this.#send(send)) };
    this.#log = logIn(this.place, identity.head);
    this.log = this.#guardedLog();
  }

  get head(): Head {
    return this.identity.head;
  }

  /** Whether the table is missing or has been replaced, so that nothing should end this gateway. */
  get holdsOnlyCopy(): boolean {
    return this.#isMissing || this.#replacement !== undefined;
  }

  async audit(): Promise<Audit> {
    const found = await readOwnItems(this.place);
    this.#stopIf(replacementOf(found, this.identity));
    return audit(this.place, found, this.identity, this.report);
  }

  /**
   * Turns to the repaired cell if there is one. No other request may be in flight.
   * @throws TenureError while the gateway must keep its state
   */
  async beforeLoad(): Promise<void> {
    if (this.#replacement === undefined || this.member === undefined) return;
    const repaired = await this.#saveUnlessRepaired(this.member);
    if (repaired === undefined) throw this.#held('has saved its state there');
    this.#superseded.set(this.member.replicated, this.#identityOf(this.member));
    this.identity = repaired;
    this.#log = this.logIn(this.place, repaired.head);
    this.#replacement = undefined;
    this.#isMissing = false;
    this.#answeredAt = this.clock.now();
    this.#rescueId = systemRandom.id();
    this.#tableCreatedAt = undefined;
    this.#witness.forget();
  }

  /** The last chance to save the state. Call it when the cell has closed. */
  async close(): Promise<void> {
    if (!this.holdsOnlyCopy || this.member === undefined) return;
    try {
      if (this.#replacement === undefined)
        await this.#inspect().catch((error) => this.#replacement ?? Promise.reject(error));
      if (this.#replacement === undefined || (await this.#saveUnlessRepaired(this.member)) !== undefined) return;
      const message = `This gateway has stopped. The id of its state of ${this.#title} is ${this.#rescueId}.`;
      this.report(new TenureError('StateDiverged', message));
    } catch (error) {
      if (!isTenureError(error)) throw error;
      const message = `This gateway has stopped without saving its copy of ${this.#title} (${error.code}). Keep the other gateways running.`;
      this.report(new TenureError(error.code, message));
    }
  }

  /** Returns the identity of the repaired cell, if there is one. */
  async #saveUnlessRepaired(member: Member): Promise<Identity | undefined> {
    const { unguarded, clock } = this;
    const { replicated } = member;
    const { head, continues: origin } = this.#identityOf(member);
    const { writeBudget } = this.timings;
    // All members save at the same time.
    const pace = commandPace(clock, writeBudget && writeBudget / Math.max(1, replicated.gateways.size));
    const found = await readOwnItems(unguarded).catch((error) => Promise.reject(this.#explained(error)));
    const own = rescuesIn(found.items).find(({ id }) => id === this.#rescueId);
    const { stored } = found;
    const { slot, index } = replicated;
    const isRepaired =
      continues(stored, { ...head, slot, provenance: { index } }) && isDeepStrictEqual(found.head, stored!.head);
    // A backup of the repaired cell has the same items.
    if (isRepaired && !(await needsRestore(unguarded, stored, true))) {
      if (own !== undefined) await removeRescue(unguarded, own, pace);
      return stored;
    }
    if (own?.chunks !== undefined || stored?.isDeleting) return undefined;
    const { tableId, tableCreatedAt } = await tableOf(unguarded);
    this.#tableCreatedAt ??= tableCreatedAt;
    this.#witness.onGone();
    const saver = {
      member: this.#memberId,
      parent: origin?.incarnation,
      isWitness: this.#witness.vouchesFor(slot),
      tableId,
      tableCreatedAt: this.#tableCreatedAt,
      gateway: `${hostname()}/${process.pid}`,
    };
    await saveRescue(unguarded, this.#rescueId, head, replicated, saver, pace);
    this.#witness.forget(); // if this table is lost too, nothing shows what it had
    return undefined;
  }

  #identityOf({ replicated }: Member): Identity {
    return this.#superseded.get(replicated) ?? this.identity;
  }

  async #send<T>(send: () => Promise<T>): Promise<T> {
    await this.#vouch();
    const answered = async () => {
      await this.#vouch();
      this.#answeredAt = this.clock.now();
    };
    const output = await send().catch(async (error: unknown) => {
      if (isConditionFailure(error)) await answered(); // it carries an item
      throw this.#explained(error);
    });
    await answered();
    return output;
  }

  /** Resolves if the table is known to be the same. */
  async #vouch(): Promise<void> {
    this.#stopIf(undefined);
    const silenceMs = maxSilenceMs(this.timings.leaseMs);
    if (!this.#isMissing && elapsedForHolder(this.#answeredAt, this.clock.now()) <= silenceMs) return;
    this.#inspecting ??= this.#inspect().finally(() => {
      this.#inspecting = undefined;
    });
    await this.#inspecting;
  }

  /** Tells the table from a new one by the cell's items, and from a copy by its id, or else by the last slot. */
  async #inspect(): Promise<void> {
    try {
      const found = await readOwnItems(this.unguarded);
      // The rest may still fail, and no other request is sent meanwhile. So in a table that fails in part, this answer
      // may be the only sign that the gateway is not cut off.
      this.member?.disruptions.onAnswer();
      this.#stopIf(replacementOf(found, this.identity));
      const tableId = await this.#tableId();
      const isSame = tableId === undefined ? await this.#hasLastSlot() : tableId === this.identity.tableId;
      this.#stopIf(isSame ? undefined : 'a copy or a backup of it');
    } catch (error) {
      throw this.#explained(error);
    }
    this.#isMissing = false;
    this.#answeredAt = this.clock.now();
  }

  /** Undefined if it cannot be compared. An outage of `DescribeTable` alone must not stop the gateway. */
  async #tableId(): Promise<string | undefined> {
    const { unguarded } = this;
    if (this.identity.tableId === undefined) return undefined;
    const command = new DescribeTableCommand({ TableName: unguarded.tableName });
    try {
      const options = { timeoutMs: this.#isMissing ? undefined : this.timings.leaseMs / 4 };
      return (await sent(unguarded, () => sendCommand(unguarded.client, command, options))).Table?.TableId;
    } catch (error) {
      if (this.#isMissing && !isDenied(error)) throw error;
      return undefined;
    }
  }

  /** Whether the log has the last slot that this gateway has applied, or has overwritten it. */
  async #hasLastSlot(): Promise<boolean> {
    if (this.member === undefined || this.#superseded.has(this.member.replicated)) return true;
    const { slot, at } = this.member.replicated;
    try {
      const found = await this.logIn(this.unguarded, this.head).read(slot);
      if (found?.slot !== slot) return (found?.slot ?? 0) > slot;
      if (at === undefined) return true;
      return found.body === TRIMMED ? found.by !== 'repair' : (found.body as SlotBody).at === at;
    } catch (error) {
      if (isDamage(error)) return true;
      throw error;
    }
  }

  /** Reads the cell's items, unless that was just done. A failed read passes, because {@link #vouch} knows the table. */
  async #confirm(): Promise<void> {
    const now = this.clock.now();
    if (elapsedForHolder(this.#confirmedAt, now) <= CONFIRMED_MS) return;
    const judge = (found: OwnItems) => {
      this.#stopIf(replacementOf(found, this.identity));
      this.#confirmedAt = now;
    };
    this.#confirming ??= readOwnItems(this.unguarded)
      .then(judge, () => {})
      .finally(() => {
        this.#confirming = undefined;
      });
    await this.#confirming;
  }

  #guardedLog(): LogStore {
    const batchesOf = ({ body }: Slot): Batch[] => [body as SlotBody, ...((body as SlotBody).forwarded ?? [])];
    const isOwnCommand = (batch: Batch) => batch.gateway === this.member?.gateway && !isHeartbeat(batch);
    return {
      ring: this.#log.ring,
      slotBytes: this.#log.slotBytes,
      // The read goes beside the write, and so adds no latency.
      put: async (slot, options) => {
        const confirmed = batchesOf(slot).every(isHeartbeat) ? undefined : this.#confirm();
        const sentAt = this.clock.now();
        const [result] = await Promise.all([this.#log.put(slot, options), confirmed]);
        if (result.applied) this.#witness.onLogEnd(slot.slot, sentAt);
        return result;
      },
      read: (slot, options) => this.#log.read(slot, options),
      readOn: async (slot, max, options) => {
        const sentAt = this.clock.now();
        const range = await this.#log.readOn(slot, max, options);
        if (this.member !== undefined && range.slots.flatMap(batchesOf).some(isOwnCommand)) await this.#confirm();
        if (range.isEnd) this.#witness.onLogEnd(slot + range.slots.length - 1, sentAt);
        return range;
      },
      oldSlots: {
        findLarge: (from, to, bytes) => this.#log.oldSlots.findLarge(from, to, bytes),
        trim: (slot) => this.#log.oldSlots.trim(slot),
      },
      damage: {
        firstAfter: (slot) => this.#log.damage.firstAfter(slot),
        isBlocked: (slot) => this.#log.damage.isBlocked(slot),
        unblock: (slot) => this.#log.damage.unblock(slot),
      },
    };
  }

  /** @throws TenureError from the first replacement on */
  #stopIf(replacement: string | undefined): void {
    this.#memberId = this.member?.gateway || this.#memberId;
    if (replacement !== undefined) this.#witness.onGone();
    this.#replacement ??= replacement;
    if (this.#replacement === undefined) return;
    if (this.member !== undefined) throw this.#held('is saving its state there');
    const message = `While this gateway started, ${this.#title} was replaced by ${this.#replacement}. Start it again.`;
    throw new TenureError('TableMissing', message);
  }

  #held(progress: string): TenureError {
    return new TenureError(
      'StateDiverged',
      `Keep this gateway running: it may have the only current copy of ${this.#title}. In the cell's place, table ` +
        `${show(this.unguarded.tableName)} now has ${this.#replacement}. The gateway has stopped serving, and ${progress}, ` +
        `with the id ${this.#rescueId}. Run ${commandFor('repair', this.unguarded)}, which continues the cell or says how to go on.`,
    );
  }

  /** Notes that the table is missing. That error has no cause, so that the CLI does not replace its advice. */
  #explained(error: unknown): unknown {
    const { name } = error as Error;
    if (name !== 'ResourceNotFoundException' && !isTenureError(error, 'TableMissing')) return error;
    this.#isMissing = true;
    if (this.#replacement === undefined) this.#witness.onGone();
    else this.#witness.forget();
    if (this.member === undefined) return error;
    const { tableName } = this.unguarded;
    return new TenureError(
      'TableMissing',
      `There is no table ${show(tableName)} any more. Keep this gateway running: it may have the only current copy of ` +
        `${this.#title}. Create the table again under that name, and run ${commandFor('repair', this.unguarded)}.`,
    );
  }

  get #title(): string {
    return titleOf(this.unguarded.name);
  }
}
