/**
 * Mutants of the cell's log, membership and snapshots. Faults that the code cannot express have no mutant: only members
 * write, and sessions are attached only through the log.
 */
import { at, type Mutant } from './mutant.js';

const appender = at('lib/cells/cell/writing/appender.ts');
const contention = at('lib/cells/cell/writing/contention.ts');
const gatewayLease = at('lib/cells/cell/writing/gateway-lease.ts');
const cell = at('lib/cells/cell/cell.ts');
const replicatedState = at('lib/cells/cell/state/replicated-state.ts');
const queue = at('lib/cells/cell/writing/write-queue.ts');
const replica = at('lib/cells/cell/state/replica.ts');
const snapshotter = at('lib/cells/cell/snapshot/snapshotter.ts');
const ring = at('lib/log/ring.ts');
const memory = at('lib/log/memory.ts');

const CHAOS = { scenario: 'cells under faults of all kinds' };
const FAIRNESS = { scenario: 'two saturated gateways both win slots' };

export const CELL_MUTANTS: readonly Mutant[] = [
  {
    number: 301,
    name: 'a slot is written without a condition',
    breaks: 'C1',
    patches: [memory('const applied = isNext &&', 'const applied = (isNext || true) &&')],
    by: CHAOS,
  },
  {
    number: 302,
    name: 'the ring wraps without a snapshot',
    breaks: 'C10',
    patches: [snapshotter('return slot - this.context.log.ring <=', 'return -this.context.log.ring <=')],
    by: CHAOS,
  },
  {
    number: 363,
    name: 'a slot is trimmed before a snapshot covers it',
    breaks: 'C10',
    patches: [at('lib/cells/cell/storage/trimmer.ts')(', this.covered())', ')')],
    by: CHAOS,
  },
  {
    number: 303,
    name: 'a gateway does not notice that the ring has wrapped',
    breaks: 'R3',
    patches: [
      ring("return found === awaited ? 'there' : 'lapped';", "return found === awaited ? 'there' : 'not yet';"),
      appender('      throw new OutOfSync();', '      return false;'),
    ],
    by: CHAOS,
  },
  {
    number: 304,
    name: 'a slot that was read twice is applied twice',
    breaks: 'had a different state',
    patches: [replica('if (slot.slot === this.replicated.slot + 1)', 'if (slot.slot >= this.replicated.slot)')],
    by: CHAOS,
  },
  {
    number: 305,
    name: 'a duplicated batch is applied twice',
    breaks: 'C3',
    patches: [
      replicatedState(
        'if (gateway === undefined || seq !== gateway.accepted + 1) return [];',
        'if (gateway === undefined) return [];',
      ),
    ],
    by: { scenario: 'a batch that is in the log twice is applied once' },
  },
  {
    number: 306,
    name: 'a write without a response is assumed to have succeeded',
    breaks: 'C3',
    patches: [
      appender(
        '.put({ slot, by, body })',
        '.put({ slot, by, body }).catch(() => ({ applied: true, found: { slot, by, body, bytes: 0 } }))',
      ),
    ],
    by: { scenario: 'a write whose request is lost is sent again before it is acknowledged' },
  },
  {
    number: 307,
    name: 'a batch grows after it was sent',
    breaks: 'the second is',
    patches: [
      at('lib/cells/cell/writing/batch-in-flight.ts')(
        '  dropBatch(): void {',
        '  add(callback) { this.#pending.callbacks.push(callback); }\n  dropBatch(): void {',
      ),
      appender(
        'if (this.#inFlight.batch !== undefined) return this.#inFlight.batch;',
        `if (this.#inFlight.batch !== undefined) {
      const more = this.#queue.take({ priority: 2, bytes: 1_000, mayInterleave: false });
      (this.#inFlight.batch.entries as unknown[]).push(...more.entries);
      for (const callback of more.callbacks) this.#inFlight.add(callback);
      return this.#inFlight.batch;
    }`,
      ),
    ],
    by: { scenario: 'commands submitted while a write is in doubt complete, and none is applied twice' },
  },
  {
    number: 308,
    name: 'an accepted batch is resent forever',
    breaks: 'R1',
    patches: [appender('batch.seq > accepted', 'batch.seq >= accepted')],
    by: CHAOS,
  },
  {
    number: 309,
    name: 'the commands of a batch are reordered',
    breaks: 'C4',
    patches: [queue('a.ticket - b.ticket', 'b.ticket - a.ticket')],
    by: CHAOS,
  },
  {
    number: 310,
    name: 'the id of a gateway that has left is reused',
    breaks: 'C14',
    patches: [
      replicatedState(
        'this.gateways.set(this.index, {',
        'const id = 1 + this.gateways.size;\n    this.gateways.set(id, {',
      ),
      replicatedState('pieces: [] });\n    return this.index;', 'pieces: [] });\n    return id;'),
    ],
    by: { scenario: 'a gateway joins after another has left' },
  },
  {
    number: 311,
    name: 'an evicted gateway keeps writing',
    breaks: 'C14',
    patches: [replicatedState('this.gateways.delete(id);', '')],
    by: CHAOS,
  },
  {
    number: 312,
    name: 'a gateway is evicted although it has written since',
    breaks: 'C15',
    patches: [
      replicatedState('(id !== by && gateway.accepted !== accepted)', '(id !== by && gateway.accepted < accepted)'),
    ],
    by: CHAOS,
  },
  {
    number: 326,
    name: 'a sync reuses a read that is in flight',
    breaks: 'the sync includes the acknowledged write',
    patches: [
      replica(
        'this.#next = undefined;\n        return this.#readOn(false);',
        'return this.#readOn(false).finally(() => {\n          this.#next = undefined;\n        });',
      ),
    ],
    by: { scenario: 'a sync starts a new read, even if one is in flight' },
  },
  {
    number: 327,
    name: 'a sync uses an eventually consistent read',
    breaks: 'C5',
    patches: [replica('return this.#readOn(false);', 'return this.#readOn(true);')],
    by: CHAOS,
  },
  {
    number: 328,
    name: 'a command is answered before its events',
    breaks: 'C8',
    patches: [
      cell('if (events.length > 0) this.#callServer(() => this.listener.events(events, index));', ''),
      cell(
        'if (generation.appender.hasLease) this.#isOpen.set();',
        'if (events.length > 0) this.#callServer(() => this.listener.events(events, index));\n    if (generation.appender.hasLease) this.#isOpen.set();',
      ),
    ],
    by: CHAOS,
  },
  {
    number: 329,
    name: 'a snapshot omits which batches were accepted',
    breaks: 'C10',
    patches: [replicatedState('pieces: [...member.pieces] }', 'pieces: [...member.pieces], accepted: 0 }')],
    by: CHAOS,
  },
  {
    number: 330,
    name: 'a snapshot omits the sessions',
    breaks: 'C10',
    patches: [replicatedState('yield { sessions: sessions.slice(from, from + 1_000) };', 'yield { sessions: [] };')],
    by: CHAOS,
  },
  {
    number: 331,
    name: 'a command sees the clock of the gateway that applies it',
    breaks: 'C2',
    patches: [
      replicatedState(
        'return { index: this.index, at, session,',
        'return { index: this.index, at: at + performance.now(), session,',
      ),
    ],
    by: CHAOS,
  },
  {
    number: 332,
    name: 'the fragments of a large command leak into the next one',
    breaks: 'C3',
    patches: [replicatedState('    gateway.pieces = [];\n', '')],
    by: CHAOS,
  },
  {
    number: 335,
    name: 'a gateway that is closed while loading its state never exits',
    breaks: 'it has ended',
    patches: [cell('if (this.#closing.isSet) return; //', '//')],
    by: { scenario: 'a gateway that is closed while loading its state exits' },
  },
  {
    number: 336,
    name: 'the entries of a gateway are applied after it has left',
    breaks: 'C14',
    patches: [replicatedState('if (gateway !== 0 && !this.gateways.has(gateway)) break;', '')],
    by: { scenario: 'no entry of a gateway is applied after it leaves' },
  },
  {
    number: 337,
    name: 'an idle gateway sends no heartbeats',
    breaks: 'they serve',
    patches: [gatewayLease('timings.leaseMs / 3 - now', 'timings.leaseMs * 3 - now')],
    by: { scenario: 'idle gateways are not evicted' },
  },
  {
    number: 338,
    name: 'the gateway with the lowest latency wins every slot',
    breaks: 'both write',
    patches: [contention('if (leftMs > 0) await sleep(clock, leftMs, stop);', 'void [leftMs, stop];')],
    by: FAIRNESS,
  },
  {
    number: 351,
    name: 'the winner of a slot waits until the others have read it and written the next one',
    breaks: 'together they write',
    patches: [at('lib/cells/cell/writing/fairness.ts')('(missed + 1 / 8) * tookMs', '2 * tookMs')],
    by: { scenario: 'two saturated gateways reach nearly the throughput of one' },
  },
  {
    number: 339,
    name: 'a lagging gateway catches up one slot at a time',
    breaks: 'both write',
    patches: [
      contention('this.#lostWrites > this.#fairness.rivals + 1', 'false'),
      appender('this.gateway !== 0 && !this.hasLease', 'false'),
      snapshotter('if (slot > replica.replicated.slot) await replica.catchUp();', ''),
      appender('if (!hasWon) await this.replica.catchUp();', ''),
    ],
    by: FAIRNESS,
  },
  {
    number: 342,
    name: 'a snapshot becomes current before all its parts are written',
    breaks: 'C10',
    patches: [
      at('test/support/simulation/cells/cell/stores.ts')(
        "await pace.run(() => send('save', () => table.putPart(at, id, place, text)), 1);",
        "void send('save', () => table.putPart(at, id, place, text)).catch(() => {});",
      ),
    ],
    by: CHAOS,
  },
  {
    number: 343,
    name: 'a snapshot is deleted as soon as a newer one exists',
    breaks: 'it has loaded the snapshot that it began with',
    patches: [
      at('test/support/simulation/cells/cell/stores.ts')('pointer.slot - this.log.ring, pointer)', 'pointer.slot)'),
    ],
    by: { scenario: 'a gateway that loads slowly is not overtaken by newer snapshots' },
  },
  {
    number: 345,
    name: 'a snapshot claims a slot that it does not cover',
    breaks: 'C10',
    patches: [replicatedState('return { slot: this.slot, logBytes', 'return { slot: this.slot + 1, logBytes')],
    by: CHAOS,
  },
  {
    number: 352,
    name: 'a notification is trusted: the gateway skips to the slot that it names',
    breaks: 'had a different state',
    patches: [
      cell(
        'appender.writing) replica.notifications.receive(slot, from);',
        'appender.writing) { if (slot < Infinity) replica.replicated.slot = slot - 1; replica.notify(); }',
      ),
    ],
    by: { scenario: 'C17: lost, late, duplicated or wrong notifications change nothing' },
  },
  {
    number: 780,
    name: 'a starting gateway takes a gap for the end of the log',
    breaks: 'C1',
    patches: [
      at('lib/cells/cell/recovery/recovery.ts')('if (damage === undefined) return undefined;', 'return undefined;'),
    ],
    by: { scenario: 'a slot is rolled back after all gateways have died' },
  },
  {
    number: 781,
    name: 'a gateway drops its state when the snapshot is damaged',
    breaks: 'it has served all along',
    patches: [snapshotter('          damage = error.message;', '          throw error;')],
    by: { scenario: 'a gateway whose snapshot is damaged keeps serving, and replaces it' },
  },
  {
    number: 782,
    name: 'a gateway that cannot load the cell does not request a repair',
    breaks: 'R5',
    patches: [at('lib/cells/cell/cell.ts')('context.snapshots.requestRepair?.()', 'undefined')],
    by: { scenario: 'a gateway that finds a gap has a running one cover it' },
  },
];
