/** Mutants of the recipes: mutual exclusion and waiting. */
import { at, type Mutant } from './mutant.js';

const permit = at('lib/recipes/permit.ts');
const lock = at('lib/recipes/lock.ts');
const readWrite = at('lib/recipes/read-write-lock.ts');
const sightings = at('lib/recipes/sightings.ts');
const items = at('lib/recipes/dynamodb.ts');

const KNOWN_VERSION = 'test/unit/recipes/known-version.test.ts';
const SEMAPHORES = { scenario: 'semaphores under random faults' };
const READ_WRITE_LOCKS = { scenario: 'read-write locks under random faults' };
const KEYED_LOCKS = { scenario: 'keyed locks with short waits under random faults' };
const EXPIRY = { scenario: 'tokens increase whichever items of a released mutex expire, and a held one has no TTL' };

export const RECIPE_MUTANTS: readonly Mutant[] = [
  {
    number: 220,
    name: 'a permit is taken from a live holder',
    breaks: 'hold 2 permits',
    patches: [permit('!isHeld(record) || hasExpired);', '!isHeld(record) || !hasExpired);')],
    by: SEMAPHORES,
  },
  {
    number: 221,
    name: 'a reader checks for a writer only before it writes its lease',
    breaks: 'write while',
    patches: [readWrite('if (isClear) return admit(', 'if (isClear || lease) return admit(')],
    by: READ_WRITE_LOCKS,
  },
  {
    number: 222,
    name: 'a writer checks for readers before its lease is stored',
    breaks: 'write while',
    patches: [
      readWrite(
        'const lease = await takeAny(this.#context, waiting, staggers, read);\n',
        'const early = await this.#readerLeases().catch(() => []);\n' +
          'const lease = await takeAny(this.#context, waiting, staggers, read);\n' +
          'this.#readerLeases = async () => early;\n',
      ),
      readWrite(
        'async #readerLeases(): Promise<(SeenPermit & { record: LeaseRecord })[]> {',
        '#readerLeases = async () => {',
      ),
    ],
    by: READ_WRITE_LOCKS,
  },
  {
    number: 223,
    name: 'a reader starts although a dead writer may still write',
    breaks: 'a transaction under its fence is refused',
    patches: [
      readWrite("record.reason === 'resigned')", 'record.reason !== "")'),
      readWrite('(await this.#writer.take(seen, waiting))?.resign()', 'this.#writer.expire(record!)'),
    ],
    by: { scenario: 'a paused writer is fenced off once readers start' },
  },
  {
    number: 224,
    name: 'a barrier counts arrivals instead of participants',
    breaks: 'it is open, and only',
    patches: [items('arrived: participant }', 'arrived: participant + Math.random() }')],
    by: { scenario: 'barriers under random faults' },
  },
  {
    number: 225,
    name: 'a lock is reacquired without ever backing off',
    breaks: 'the other acquires it soon',
    patches: [lock('if (backoffMs > 0) await sleep(clock, backoffMs, stop);', '')],
    by: { scenario: 'a process that keeps reacquiring a mutex does not starve others' },
  },
  {
    number: 226,
    name: 'tryAcquire never waits out a crashed holder',
    breaks: 'it waits the lease out',
    patches: [at('lib/recipes/waiting.ts')('return live.every(Boolean) ?', 'return live.length > 0 ?')],
    by: { scenario: 'tryAcquire takes over from a crashed holder' },
  },
  {
    number: 227,
    name: 'a lease is released before the work has ended',
    breaks: 'it is held while the work runs',
    patches: [at('lib/recipes/work.ts')('result = await work(', 'result = work(')],
    by: { scenario: 'a mutex is released when the work has ended, and not before' },
  },
  {
    number: 510,
    name: 'a lock that has expired starts again at its first token',
    breaks: 'the token is above all earlier ones',
    patches: [permit('termFloor: tableTime', 'termFloor: () => 1e12')],
    by: EXPIRY,
  },
  {
    number: 511,
    name: 'the fence of a held lock keeps its TTL',
    breaks: 'a held mutex has no TTL',
    patches: [at('lib/lease/writes.ts')("remove: ['expiresAt'],", 'remove: [],')],
    by: EXPIRY,
  },
  {
    number: 512,
    name: 'a local queue passes the lock on without ever backing off',
    breaks: 'the other acquires it soon',
    patches: [at('lib/recipes/local-lock.ts')('now - streak.began >= MAX_STREAK_MS', 'now < MAX_STREAK_MS')],
    by: { scenario: 'a queue of callers in one process does not starve others' },
  },
  {
    number: 513,
    name: 'a nested reader waits behind a writer',
    breaks: 'the nested reader does not wait',
    patches: [readWrite('if (nested !== undefined) return nested;', 'await nested?.resign();')],
    by: { scenario: 'a nested read lock is granted at once while a writer waits' },
  },
  {
    number: 1743,
    name: 'a process times a lease from its first sight of the term, whatever heartbeats follow',
    breaks: 'has two holders',
    patches: [
      sightings('const version = versionKey(record);', 'const version = record.attempt;'),
      at('lib/lease/writes.ts')("[...atVersion(seen), present('holder'), ...WELL_FORMED]", "[present('holder')]"),
    ],
    by: KEYED_LOCKS,
  },
  {
    number: 1744,
    name: 'each lock object has a memory of its own',
    breaks: 'short waits get every key',
    patches: [
      permit('  readonly #context: Context;', '  readonly #context: Context;\n  #own?: Context["clock"];'),
      permit('sightingsOf(clock).see', 'sightingsOf((this.#own ??= { ...clock, now: () => clock.now() })).see'),
    ],
    by: KEYED_LOCKS,
  },
  {
    number: 1760,
    name: 'several keys are taken in the order given',
    breaks: 'its keys',
    patches: [at('lib/recipes/multi-mutex.ts')('.sort();', ';')],
    by: { scenario: 'transfers that lock several keys under random faults' },
  },
  {
    number: 1761,
    name: "a waiter's hint keeps the record's transition",
    breaks: 'invoked the publisher',
    patches: [at('lib/lease/writes.ts')("['transition', ...(waiter ===", '[...(waiter ===')],
    by: { scenario: 'the queue under random faults' },
  },
  {
    number: 1762,
    name: "a waiter's hint changes the version",
    breaks: 'changed the lease',
    patches: [at('lib/lease/writes.ts')('set: { waiter },', 'set: { waiter, beat: INCREMENT },')],
    by: { scenario: 'the queue under random faults' },
  },
  {
    number: 1763,
    name: 'a waiter that gives up leaves its hint',
    breaks: 'withdraws one hint',
    patches: [at('lib/recipes/local-lock.ts')('void local.line?.leave();', '')],
    by: { scenario: 'waiters that come and go fail no write of the holder, and leave no hint' },
  },
  {
    number: 2060,
    name: 'a mutex takes the version that it remembers, whatever is stored',
    breaks: 'waits for the rival',
    patches: [at('lib/lease/writes.ts')('when: [...acquirable(write), ', 'when: [')],
    by: { file: KNOWN_VERSION, test: 'a rival that has taken it' },
  },
  {
    number: 2061,
    name: "an acquisition removes a waiter's hint that it has not seen",
    breaks: 'keeps its place in the queue',
    patches: [
      at('lib/lease/writes.ts')("seen.waiter !== undefined || knownHints?.length ? ['waiter'] : []", "['waiter']"),
    ],
    by: { file: KNOWN_VERSION, test: 'a waiter that has named itself' },
  },
];
