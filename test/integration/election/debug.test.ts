/** `NODE_DEBUG=tenure` traces events, without the user's data. */
import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect, test } from 'vitest';
import { built } from '../../support/built.js';

async function traceWith(NODE_DEBUG: string): Promise<string> {
  const program = built('test/integration/election/debug-program.ts');
  return (await promisify(execFile)(process.execPath, [program], { env: { ...process.env, NODE_DEBUG } })).stderr;
}

test('the trace has the events of elections, jobs, locks and pools, and no values', async () => {
  const trace = await traceWith('tenure');
  expect(trace).toMatch(/election "\w+": elected \{"term":1,"id":"ada"\}/);
  expect(trace).toMatch(/: run .*"outcome":"failed"/);
  expect(trace).toMatch(/import": error LeadershipLost: .* clock jumped/);
  expect(trace).toContain('pool "mail": completed {"key":"invoice-1"}');
  expect(trace).not.toMatch(/SECRET|attempt/);
});

test('there is no trace unless it is asked for', async () => {
  expect(await traceWith('')).toBe('');
});
