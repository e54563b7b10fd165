/** Where `tenure work` listens, given its flags and its environment. */
import { expect, test } from 'vitest';
import { type WakeFlags, wakeOf } from '../../../lib/cli/commands/tasks/work-wake.js';

const PORT = { TENURE_WAKE_PORT: '7655' };
const OF_ELECTION = { ...PORT, TENURE_ELECTION: 'billing' };
const FLAG = { wake: true, wakePort: 7656 };

test.for<[WakeFlags, Record<string, string>, object | undefined, usesVariable: boolean, warning?: string]>([
  [{}, {}, undefined, false],
  [{}, { TENURE_WAKE_PORT: '' }, undefined, false],
  [{ wake: true }, {}, {}, false],
  [{}, PORT, { port: 7655 }, true],
  [{ wake: true, wakeAdvertise: 'a' }, PORT, { port: 7655, advertise: 'a' }, true],
  [FLAG, PORT, { port: 7656 }, false],
  [FLAG, OF_ELECTION, { port: 7656 }, false],
  [{}, OF_ELECTION, undefined, false, 'no effect beside TENURE_ELECTION'],
  [{ wake: true }, OF_ELECTION, {}, false, 'use --wake-port'],
  [{}, { TENURE_WAKE_PORT: 'udp://10.0.0.1:7655' }, undefined, false, 'must be a port'],
])('%j with %j', ([flags, env, wake, usesVariable, warning]) => {
  const warnings: string[] = [];
  expect(wakeOf(flags, env, (message) => warnings.push(message))).toEqual({ wake, usesVariable });
  expect(warnings).toEqual(warning === undefined ? [] : [expect.stringContaining(warning)]);
});
