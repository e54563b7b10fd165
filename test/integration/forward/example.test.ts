/** `examples/forward/server.ts`, as two processes of the built package. */
import { afterEach, expect, test } from 'vitest';
import { freePort } from '../../../lib/local/engine/server.js';
import { freshTable } from '../../support/table.js';
import { until } from '../../support/until.js';
import { endPrograms, Program } from '../examples/program.js';
import { call } from './servers.js';

afterEach(endPrograms);

test('the example counts the POSTs of both servers, and goes on counting after its leader has stopped', async () => {
  const { endpoint, tableName } = await freshTable();
  const start = async (): Promise<{ port: number; program: Program }> => {
    const port = await freePort('0.0.0.0');
    const env = { TENURE_TABLE: tableName, TENURE_ELECTION: 'counter', PORT: `${port}` };
    const program = new Program('forward/server.ts', endpoint, env);
    await until('its health check', async () => (await call(port, { method: 'GET' })).body === 'ok\n');
    return { port, program };
  };
  const first = await start();
  expect(await call(first.port)).toMatchObject({ status: 200, body: '1\n' });
  const second = await start();
  expect(await call(second.port)).toMatchObject({ status: 200, body: '2\n' });
  expect(await call(first.port)).toMatchObject({ status: 200, body: '3\n' });

  expect(await first.program.end('SIGTERM'), first.program.output).toEqual({ code: 0, signal: null });
  expect(await call(second.port)).toMatchObject({ status: 200, body: '4\n' });
  expect(await second.program.end('SIGTERM'), second.program.output).toEqual({ code: 0, signal: null });
});
