/** Mutants of the fence in PostgreSQL. Each is caught by a test on a real server. */
import { at, type Mutant } from './mutant.js';

const statements = at('lib/postgres/statements.ts');
const transaction = at('lib/postgres/transaction.ts');
const guardedWork = at('lib/postgres/guarded-work.ts');
const test = (title: string) => ({ file: 'test/integration/postgres/fence.test.ts', test: title });

const WAITING = test('while a raise waits');
const CLAIM = 'WHERE f.term <';

export const POSTGRES_MUTANTS: readonly Mutant[] = [
  {
    number: 650,
    name: "a transaction checks the fence's row without locking it",
    breaks: 'the raise waits for an open transaction',
    patches: [statements(' FOR KEY SHARE)', ')')],
    by: WAITING,
  },
  {
    number: 651,
    name: 'a raise resolves once it has claimed the row',
    breaks: 'the raise waits for an open transaction',
    patches: [statements("ELSE 'claimed'", "ELSE 'admitted'")],
    by: WAITING,
  },
  {
    number: 652,
    name: 'the earlier term starts transactions after a claim',
    breaks: 'instead of rejecting',
    patches: [statements(`AND pass = \${pass} FOR KEY SHARE`, 'FOR KEY SHARE')],
    by: WAITING,
  },
  {
    // Either patch alone is harmless, because PostgreSQL also counts an update under FOR UPDATE as a change of a key.
    number: 653,
    name: 'a new term changes no key, so an older snapshot can still lock the row',
    breaks: 'instead of rejecting',
    patches: [
      statements('admitted bigint UNIQUE', 'admitted bigint'),
      statements('FOR UPDATE SKIP', 'FOR NO KEY UPDATE SKIP'),
    ],
    by: test('a snapshot from before the raise commits nothing at repeatable read'),
  },
  {
    number: 654,
    name: 'an earlier term claims the row again',
    breaks: 'instead of rejecting',
    patches: [statements(CLAIM, 'WHERE f.term <>')],
    by: test("a raise refuses the earlier term's transactions and raises"),
  },
  {
    number: 655,
    name: 'a second holder of the same term claims the row',
    breaks: 'instead of rejecting',
    patches: [statements(CLAIM, 'WHERE f.term <=')],
    by: test("a token's second holder is refused"),
  },
  {
    number: 656,
    name: 'two holders of the same term have the same pass',
    breaks: 'instead of rejecting',
    patches: [statements('[name, term, owner]', '[name, term]')],
    by: test("a token's second holder is refused"),
  },
  {
    number: 657,
    name: 'failed work is rolled back, and keeps a connection on which it can commit',
    breaks: 'instead of rejecting',
    patches: [
      transaction('client.release(true);', "await client.query('ROLLBACK');\n    client.release();"),
      guardedWork('return failCall(this.client, call, lateError());', 'return send(this.client, call);'),
    ],
    by: test('failed work commits nothing'),
  },
  {
    number: 658,
    name: 'a commit whose reply was lost is reported as refused',
    breaks: 'is fenced off',
    patches: [
      transaction('isCommitting || guarded?.mayHaveCommitted ? checkIfAborted(check, session!) : check', 'check'),
    ],
    by: test('a COMMIT whose reply was lost is no refusal'),
  },
];
