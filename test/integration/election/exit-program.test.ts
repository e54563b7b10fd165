/** The program that replaces an exiting function: when it sends the release, and what it logs about the outcome. */
import { spawn } from 'node:child_process';
import { once } from 'node:events';
import type { ServerResponse } from 'node:http';
import { text } from 'node:stream/consumers';
import { describe, expect, test } from 'vitest';
import { EXIT_PROGRAM } from '../../../lib/election/guardian/exit-program.generated.js';
import type { ReplacementOrders } from '../../../lib/election/guardian/messages.js';
import { AS_PID_1 } from '../../support/container.js';
import { WITH_NAMESPACES } from '../../support/namespaces.js';
import { APPLIED, guardianMessages, type Responder, scriptedTable } from '../../support/scripted-table.js';
import { ON_LINUX } from '../../support/skips.js';

const RELEASED = 'its guardian has released the lease';
const OVER = 'its term has already ended';
const REFUSED = 'its lease is left to expire: the table refused the release with status 400';
/** Doubles the program's 5 s, so that a stall of the machine does not use them up. */
const LONGER = `{
  const real = setTimeout;
  globalThis.setTimeout = (run, ms) => real(run, ms === 5000 ? 10000 : ms);
}`;

/** @param first what the shell does before the program replaces it */
async function run(responders: Responder[], { sandbox = 'group' as ReplacementOrders['sandbox'], first = ':' } = {}) {
  using table = await scriptedTable(...responders);
  const input: ReplacementOrders = { orders: [table.orders], exitCode: 3, sandbox };
  const shell = ['sh', '-c', `${first}\nexec "$@"`, '-', process.execPath, '-e', LONGER + EXIT_PROGRAM];
  const [command, ...args] = sandbox === 'group' ? shell : ['unshare', ...AS_PID_1, ...shell];
  const env = { PATH: process.env.PATH, TENURE_EXIT: JSON.stringify(input) };
  const child = spawn(command!, args, { env, detached: true, stdio: ['pipe', 'ignore', 'pipe'] });
  const [log, [code]] = await Promise.all([text(child.stderr), once(child, 'exit')]);
  expect(code).toBe(3);
  return { said: guardianMessages(log).join(), tries: table.tries };
}

const LOST: Responder = (response) => response.destroy();

/** A failed condition, with the record as it is now. By default, that is after the release. */
function refusal({ term = 3, holder = '', reason = 'crashed', previous = 'a' } = {}): Responder {
  const held = holder ? { holder: { S: holder } } : {};
  const Item = { term: { N: `${term}` }, ...held, reason: { S: reason }, previous: { S: previous } };
  return (response) => response.writeHead(400).end(JSON.stringify({ __type: 'ConditionalCheckFailedException', Item }));
}

describe.concurrent('the log line', ON_LINUX, () => {
  test.for<[string, Responder[], string]>([
    ['a lost reply', [LOST, refusal()], RELEASED],
    ['a lost reply, once the next term has started', [LOST, refusal({ term: 4, holder: 'b' })], RELEASED],
    ["an earlier release by a clone's guardian", [refusal()], OVER],
    ["a lost request and an operator's revocation", [LOST, refusal({ reason: 'revoked' })], OVER],
    ['a lost request and the crash of a later term', [LOST, refusal({ term: 4 })], OVER],
    ['a lost request and a restored table', [LOST, refusal({ previous: 'b' })], OVER],
    ['a lost request and a clone that leads on', [LOST, refusal({ holder: 'a' })], REFUSED],
    ['an expired signature', [(response) => response.writeHead(400).end('{}')], REFUSED],
    ['no reply', [], 'its lease may be left to expire: the table did not confirm the release within 5 s'],
  ])('after %s', async ([, responders, result]) => {
    expect((await run(responders)).said, 'the outcome').toBe(`The process is exiting, and ${result}.`);
  });

  test('after a reply that is slower than the next try', async () => {
    let first: ServerResponse;
    const hold: Responder = (response) => {
      first = response;
    };
    expect((await run([hold, () => APPLIED(first)])).said, 'the outcome').toBe(
      `The process is exiting, and ${RELEASED}.`,
    );
  });
});

describe.concurrent.for(['namespace', 'group'] as const)('in a %s', (sandbox) => {
  test('it releases if it is alone', WITH_NAMESPACES, async () => {
    expect((await run([APPLIED], { sandbox })).said).toContain(RELEASED);
  });

  test('it sends nothing beside a child that was started after the first check', WITH_NAMESPACES, async () => {
    // Start times have a resolution of 10 ms. The child ends with its input, which closes when the program has ended.
    const { said, tries } = await run([APPLIED], { sandbox, first: 'sleep 0.02; exec 3<&0; cat <&3 2>&- &' });
    expect(tries, 'releases beside a child').toBe(0);
    expect(said).toContain('a child process of the work may still be running');
  });
});
