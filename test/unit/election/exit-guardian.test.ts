/**
 * What `guardian: 'exit'` decides in cases that are slow or hard to reproduce in a real process.
 * integration/serverless/crashes.test.ts has the real crashes.
 */
import { EventEmitter } from 'node:events';
import fs from 'node:fs';
import { syncBuiltinESMExports } from 'node:module';
import threads from 'node:worker_threads';
import { describe, expect, test, vi } from 'vitest';
import { type CrashOrders, EXIT_STATE, type ExitOrders } from '../../../lib/election/guardian/crash-orders.js';
import { ExitGuardian } from '../../../lib/election/guardian/exit-guardian.js';

const RELEASED = 'The process is exiting, and its guardian has released the lease.';
const left = (why: string) => `The process is exiting, and its lease is left to expire: ${why}.`;

/** A line of `/proc/PID/stat`, as proc(5) numbers its fields. */
function stat(startTime: number, { name = 'node', state = 'S', threadCount = 1 } = {}) {
  const fields = Array(53).fill(0);
  Object.assign(fields, { 1: 7, 2: `(${name})`, 3: state, 20: threadCount, 22: startTime });
  return `${fields.slice(1).join(' ')}\n`;
}

const ALONE = { self: stat(500), 7: stat(500) };

interface Surroundings {
  /** The entries of `/proc`. Undefined means that the process ended after it was listed. */
  proc?: Record<string, string | undefined>;
  /** The HTTP status of each election's release, which is 0 if it hangs, or the error of starting the thread. */
  statuses?: Record<string, number> | Error;
}

/** Elections of one process, which renew their leases and let time pass. */
function electionsOf(guardian: ExitGuardian) {
  const keys = { a: guardian.register(), b: guardian.register() };
  let now = 0;
  vi.spyOn(performance, 'now').mockImplementation(() => now);
  return {
    renew: (election: 'a' | 'b') => guardian.setOrders(keys[election], { wake: { election } } as CrashOrders),
    lose: (election: 'a' | 'b') => guardian.setOrders(keys[election], undefined),
    close: (election: 'a' | 'b') => void guardian.unregister(keys[election]),
    pass(ms: number) {
      now += ms;
    },
  };
}

type Life = (elections: ReturnType<typeof electionsOf>, process: EventEmitter) => void;

const leadsForLong: Life = ({ renew, pass }) => {
  renew('a');
  pass(10_000);
};

/** Runs a process's life and then `process.exit()`. It is synchronous, so no other code sees the replaced globals. */
function exitAfter(life: Life, { proc = ALONE, statuses = { a: 200, b: 200 } }: Surroundings = {}) {
  const sent: string[] = [];
  const waitsMs: (number | undefined)[] = [];
  const logged: Record<string, string> = {};
  const write = (line: string) => {
    const { election, message } = JSON.parse(line);
    logged[election] = message;
  };
  const fake = Object.assign(new EventEmitter(), {
    stderr: { writableLength: 0, write },
    exit: () => void fake.emit('exit'),
  });
  class Sender {
    constructor(_program: string, { workerData }: { workerData: ExitOrders }) {
      if (statuses instanceof Error) throw statuses;
      for (const [index, { wake }] of workerData.orders.entries()) {
        sent.push(wake.election);
        workerData.statuses[index] = statuses[wake.election]!;
      }
      if (!workerData.statuses.includes(0)) workerData.state[0] = EXIT_STATE.sent;
    }
  }
  const readStat = (path: string) => {
    const text = proc[path.split('/')[2]!];
    if (text === undefined) throw new Error(`ENOENT: ${path}`);
    return text;
  };
  try {
    vi.spyOn(threads, 'Worker').mockImplementation(Sender as never);
    vi.spyOn(Atomics, 'wait').mockImplementation((state, index, value, timeoutMs) => {
      if (state[index] !== value) return 'not-equal';
      waitsMs.push(timeoutMs);
      return 'timed-out';
    });
    vi.spyOn(fs, 'readdirSync').mockReturnValue(Object.keys(proc) as never);
    vi.spyOn(fs, 'readFileSync').mockImplementation(readStat as never);
    syncBuiltinESMExports();
    vi.stubGlobal('process', fake);
    life(electionsOf(new ExitGuardian()), fake);
    fake.exit();
  } finally {
    vi.unstubAllGlobals();
    vi.restoreAllMocks();
    syncBuiltinESMExports();
  }
  const hasHung = sent.some((election) => !(statuses instanceof Error) && statuses[election] === 0);
  expect(waitsMs, 'the delay of the exit').toEqual(hasHung ? [5_000] : []);
  return { sent, logged };
}

describe('which terms are released', () => {
  const TOO_SHORT = left('the term has lasted less than 10 s');

  test("a term's age counts from its start, not from its last heartbeat, and each election has its own", () => {
    const outcome = exitAfter(({ renew, pass }) => {
      renew('a');
      pass(1);
      renew('b');
      pass(9_999);
      renew('a');
    });
    expect(outcome).toEqual({ sent: ['a'], logged: { a: RELEASED, b: TOO_SHORT } });
  });

  test('a new term does not inherit the age of the last one', () => {
    const outcome = exitAfter(({ renew, lose, pass }) => {
      renew('a');
      pass(60_000);
      lose('a');
      renew('a');
    });
    expect(outcome).toEqual({ sent: [], logged: { a: TOO_SHORT } });
  });

  test('a closed election is left alone, and the other stays guarded', () => {
    const outcome = exitAfter(({ renew, close, pass }) => {
      renew('a');
      renew('b');
      pass(10_000);
      close('a');
    });
    expect(outcome).toEqual({ sent: ['b'], logged: { b: RELEASED } });
  });

  test('a listener of `exit` that was added before the last heartbeat prevents no release', () => {
    const life: Life = (elections, process) => {
      leadsForLong(elections, process);
      process.on('exit', () => {});
      elections.renew('a');
    };
    expect(exitAfter(life)).toEqual({ sent: ['a'], logged: { a: RELEASED } });
  });
});

describe('a release that fails', () => {
  test.for<[string, Surroundings['statuses']]>([
    ['the table refused the release with status 400', { a: 400 }],
    ['the table did not confirm the release within 5 s', { a: 0 }],
    ['no thread could send the release (out of memory)', new Error('out of memory')],
  ])('is not logged as done: %s', ([why, statuses]) => {
    expect(exitAfter(leadsForLong, { statuses }).logged).toEqual({ a: left(why) });
  });

  test("does not change the log line of another election's release", () => {
    const life: Life = (elections, process) => {
      elections.renew('b');
      leadsForLong(elections, process);
    };
    const { logged } = exitAfter(life, { statuses: { a: 200, b: 500 } });
    expect(logged).toEqual({ a: RELEASED, b: left('the table refused the release with status 500') });
  });
});

describe('other processes', () => {
  test.for<[string, Surroundings['proc']]>([
    ['an extension, which started earlier', { ...ALONE, 2: stat(499) }],
    ['a zombie', { ...ALONE, 9: stat(501, { state: 'Z' }) }],
    ['a process that ends while the list is read', { ...ALONE, 9: undefined }],
  ])('the lease is released beside %s', ([, proc]) => {
    expect(exitAfter(leadsForLong, { proc })).toEqual({ sent: ['a'], logged: { a: RELEASED } });
  });

  test.for<[string, Surroundings['proc']]>([
    ['a zombie whose other threads run', { ...ALONE, 9: stat(501, { state: 'Z', threadCount: 2 }) }],
    ['a child whose name has a parenthesis and spaces', { ...ALONE, 9: stat(501, { name: 'a) Z b' }) }],
    ['a system without /proc', {}],
  ])('the lease is left to expire for %s', ([, proc]) => {
    const logged = { a: left('a child process of the work may still be running') };
    expect(exitAfter(leadsForLong, { proc })).toEqual({ sent: [], logged });
  });
});
