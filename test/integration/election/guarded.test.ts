/** The guarded process: its guardian runs when needed, and it reports why if none can. */

import type { DynamoDBClient } from '@aws-sdk/client-dynamodb';
import { afterEach, describe, expect, test as plain, vi } from 'vitest';
import { guardiansOf } from '../../support/guardians.js';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { type Scene, test } from '../../support/scene.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';

ignoreStalls();

const mine = () => guardiansOf(new Set([process.pid]));
const guarded = (scene: Scene, client?: DynamoDBClient) =>
  scene.candidate({ guardian: true, ...(client && { client }) });

describe.concurrent('guarded elections (these tests read /proc)', ON_LINUX, () => {
  test('share one process, which is replaced if it is killed, and ends with the last of them', async ({ scene }) => {
    const [a, b] = [guarded(scene), guarded(scene)];
    await a.lead();
    const standby = b.lead();
    standby.catch(() => {}); // it is closed while it is a standby
    const first = await until('a guardian', () => mine()[0]);
    expect(mine()).toEqual([first]);
    process.kill(first, 'SIGKILL');
    await until('another guardian', () => mine().find((pid) => pid !== first));
    await b.election.close();
    expect(mine()).toHaveLength(1);
    await a.election.close();
    await until('none is left', () => mine().length === 0);
    expect([...a.errorCodes(), ...b.errorCodes()]).toEqual([]);
  });

  test('with a custom client have no guardian, report that once, and still lead', async ({ scene }) => {
    const real = scene.client();
    const standIn = { send: real.send.bind(real) } as Partial<DynamoDBClient> as DynamoDBClient;
    const a = guarded(scene, standIn);
    const leadership = await a.lead();
    await until('two heartbeats', () => a.seen('heartbeat').length >= 2);
    leadership.assertHeld();
    expect(a.errorCodes()).toEqual(['GuardianFailed']);
  });
});

describe('a guardian cannot run', () => {
  const { platform, execPath } = process;
  afterEach(() => {
    vi.unstubAllEnvs();
    Object.assign(process, { execPath });
    Object.defineProperty(process, 'platform', { value: platform });
  });

  plain.each<[string, RegExp, () => void]>([
    ['in a Lambda function', /Lambda/, () => vi.stubEnv('AWS_LAMBDA_FUNCTION_NAME', 'billing')],
    ['on Windows', /Windows/, () => Object.defineProperty(process, 'platform', { value: 'win32' })],
    ['in an executable that embeds Node', /not Node/, () => Object.assign(process, { execPath: '/opt/app/billing' })],
    ['where Node cannot be started', /ENOENT/, () => Object.assign(process, { execPath: '/nowhere/node' })],
  ])('%s, and each election is told why', async (_, expected, arrange) => {
    arrange();
    vi.resetModules();
    const { guardianProcess } = await import('../../../lib/election/guardian/guardian-process.js');
    const heard: string[] = [];
    guardianProcess.register((why) => heard.push(why));
    await until('the error', () => heard.length === 1);
    guardianProcess.register((why) => heard.push(why));
    expect(heard[1]).toBe(heard[0]);
    expect(heard[0]).toMatch(expected);
    expect(guardianProcess.pid).toBeUndefined();
  });
});
