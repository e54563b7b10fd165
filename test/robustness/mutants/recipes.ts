/** Known-bad variants of the recipes: what processes hold at the same time, and what they wait for. */
import { at, type Mutant } from './mutant.js';

const permit = at('lib/recipes/permit.ts');
const lock = at('lib/recipes/lock.ts');
const readWrite = at('lib/recipes/read-write-lock.ts');
const items = at('lib/recipes/dynamodb.ts');

const SEMAPHORES = { scenario: 'semaphores under faults of all kinds' };
const READ_WRITE_LOCKS = { scenario: 'read-write locks under faults of all kinds' };

export const RECIPE_MUTANTS: readonly Mutant[] = [
  {
    number: 220,
    name: 'a permit is taken from a process that lives',
    breaks: 'hold 2 permits',
    patches: [permit('record?.holder !== undefined && waited(', 'record?.holder !== undefined || waited(')],
    by: SEMAPHORES,
  },
  {
    number: 221,
    name: 'a reader looks for a writer only before it writes its lease',
    breaks: 'write while',
    patches: [readWrite('if (isClear) return lease;', 'if (isClear || lease) return lease;')],
    by: READ_WRITE_LOCKS,
  },
  {
    number: 222,
    name: 'a writer looks for readers before its lease is answered',
    breaks: 'write while',
    patches: [
      readWrite(
        'const lease = await takeAny(this.#context, waiting, look);\n',
        'const early = await this.#readerLeases().catch(() => []);\n' +
          'const lease = await takeAny(this.#context, waiting, look);\n' +
          'this.#readerLeases = async () => early;\n',
      ),
      readWrite(
        'async #readerLeases(): Promise<{ permit: Permit; record: LeaseRecord }[]> {',
        '#readerLeases = async () => {',
      ),
    ],
    by: READ_WRITE_LOCKS,
  },
  {
    number: 223,
    name: 'a reader begins although a dead writer may still write',
    breaks: 'a transaction under its fence is refused',
    patches: [
      readWrite("record.reason === 'resigned')", 'record.reason !== "")'),
      readWrite('(await this.#writer.take(record, waiting))?.resign()', 'this.#writer.expire(record!)'),
    ],
    by: { scenario: 'a writer that was paused writes nothing once others read' },
  },
  {
    number: 224,
    name: 'a barrier counts arrivals, and not those that have arrived',
    breaks: 'it is open, and only',
    patches: [items('arrived: participant }', 'arrived: participant + Math.random() }')],
    by: { scenario: 'barriers under faults of all kinds' },
  },
  {
    number: 225,
    name: 'a lock is acquired again as soon as it was released, for ever',
    breaks: 'the other has it soon',
    patches: [lock('await sleep(clock, this.#courtesyMs(), stop);', '')],
    by: { scenario: 'a process that takes a mutex again and again leaves it to others now and then' },
  },
  {
    number: 226,
    name: 'a process that would not wait never has what a dead one has left',
    breaks: 'it waits the lease out',
    patches: [at('lib/recipes/waiting.ts')('return live.every(Boolean);', 'return live.length > 0;')],
    by: { scenario: 'a process that would not wait has what a dead one has left' },
  },
  {
    number: 227,
    name: 'a lease is released before the work has ended',
    breaks: 'it is held while the work goes on',
    patches: [lock('return await work(lease);', 'return work(lease);')],
    by: { scenario: 'a mutex is released when the work has ended, and not before' },
  },
];
