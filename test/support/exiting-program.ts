/**
 * A process with an exit guardian and a term of over 10 s, but without an election. Its arguments are its orders as
 * JSON, and the name of one of `ENDS`.
 */
import { once } from 'node:events';
import { mkdtempSync, openSync, rmdirSync, write } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Worker } from 'node:worker_threads';
import { ExitGuardian } from '../../lib/election/guardian/exit-guardian.js';

const crash = (thrown: unknown = new Error('a bug')) =>
  setImmediate(() => {
    throw thrown;
  });

const ENDS = {
  'exit()': () => process.exit(),
  'exit() with a code as text': () => process.exit('3' as never),
  'exit() after `exitCode` was set'() {
    process.exitCode = 4;
    process.exit();
  },
  'exit() whose code a listener changes'() {
    process.prependListener('exit', () => Object.assign(process, { exitCode: 5 }));
    process.exit(3);
  },
  'exit() in a deleted folder'() {
    process.chdir(mkdtempSync(join(tmpdir(), 'release-')));
    rmdirSync(process.cwd());
    process.exit(3);
  },
  'exit() with a full pipe'() {
    process.stderr.write('x'.repeat(4_000_000));
    process.exit(3);
  },
  'an exception with a cause': () => crash(new Error('a bug', { cause: { code: ['ECONN', 'RESET'].join('') } })),
  'an exception whose code a listener changes'() {
    process.prependListener('exit', () => Object.assign(process, { exitCode: 5 }));
    crash();
  },
  'an exception whose code a listener clears'() {
    process.prependListener('exit', () => Object.assign(process, { exitCode: undefined }));
    crash();
  },
  'a rejection': () => void Promise.reject(new Error('a bug')),
  'beside a write in the thread pool'() {
    write(openSync(process.env.PIPE!, 'w'), Buffer.alloc(8_000_000), () => {});
    crash();
  },
  async 'after a thread has ended'() {
    await once(new Worker('', { eval: true }), 'exit');
    crash();
  },
  async 'beside a thread'() {
    const source = `
      const fs = require('node:fs');
      const pipe = fs.openSync(process.env.PIPE, 'w');
      setInterval(() => fs.writeSync(pipe, 'x'), 100);
      require('node:worker_threads').parentPort.postMessage('ready');`;
    await once(new Worker(source, { eval: true, execArgv: [] }), 'message');
    crash();
  },
};
export type End = keyof typeof ENDS;

const [orders, end] = process.argv.slice(2);
const guardian = new ExitGuardian();
guardian.setOrders(guardian.register(), JSON.parse(orders!));
const later = performance.now() + 10_000;
performance.now = () => later;
await ENDS[end as End]();
