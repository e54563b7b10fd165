/** The status, code and detail of the response to each invalid request. */
import { describe, expect } from 'vitest';
import { ignoreStalls } from '../../support/ignore-stalls.js';
import { test } from '../../support/scene.js';
import { agentHost } from './hosts.js';

ignoreStalls();

const OK = {
  acquire: { id: 'a', attempt: 'aaaaaaaaaaaaaaaa' },
  heartbeat: { id: 'a', term: 1, attempt: 'aaaaaaaaaaaaaaaa', beat: 1 },
  'fence/check': { term: 1 },
  campaign: { program: 'pppppppppppppppp' },
  'leadership/proclaim': { program: 'pppppppppppppppp', term: 1 },
  'leadership/resign': { program: 'pppppppppppppppp' },
};
type What = keyof typeof OK;

const ATTEMPT = '16 to 64 random letters, digits, `_` or `-`';
const ID = 'a string of 1 to 128 bytes';
const WHOLE = `a whole number from 1 to ${Number.MAX_SAFE_INTEGER}`;
const lease = (min: number) => `a whole number of milliseconds from ${min} to 900000`;

/** For each field: invalid values, and the expectation that the error states. */
const FIELDS: [What, string, unknown[], string][] = [
  ['acquire', 'id', [undefined, '', 7, 'x'.repeat(129), 'é'.repeat(65), null], ID],
  ['acquire', 'attempt', [undefined, 'short', 'a'.repeat(65), 'with spaces in it', 7], ATTEMPT],
  ['acquire', 'leaseMs', [99, 900_001, '2000', 1.5, null], lease(100)],
  ['acquire', 'renewMs', [9, 900_001, '500', Number.MAX_VALUE], lease(10)],
  ['acquire', 'waitMs', [-1, 25_001, '1', null], 'a whole number of milliseconds from 0 to 25000'],
  ['acquire', 'seen', [7, 'x', null], 'an object {version, unchangedMs}'],
  ['heartbeat', 'id', [undefined, ''], ID],
  ['heartbeat', 'term', [undefined, 0, -1, '1', 1.5, 2 ** 53], WHOLE],
  ['heartbeat', 'attempt', [undefined, 'x'], ATTEMPT],
  ['heartbeat', 'beat', [undefined, 0, '1', null], WHOLE],
  ['fence/check', 'term', [undefined, 0, 'one'], WHOLE],
  ['fence/check', 'attempt', ['x', 7], ATTEMPT],
  ['campaign', 'program', [undefined, 'x'], ATTEMPT],
  ['campaign', 'id', ['', 7], ID],
  ['campaign', 'leaseMs', [99, '2000'], lease(100)],
  ['campaign', 'renewMs', [9], lease(10)],
  ['campaign', 'stepDownMs', [-1, 'x'], lease(0)],
  ['campaign', 'contactMs', [99, '1000'], lease(100)],
  ['campaign', 'priority', [-1, 1_000_001, 0.5], 'a whole number from 0 to 1000000'],
  ['campaign', 'yieldTo', ['all', 1], 'operator or priority'],
  [
    'campaign',
    'healthUrl',
    ['https://example.com/', 'http://127.0.0.1.example.com', 'file:///etc', 7],
    'a loopback URL',
  ],
  ['leadership/proclaim', 'program', [undefined, 'x'], ATTEMPT],
  ['leadership/proclaim', 'term', [undefined, 0], WHOLE],
  ['leadership/resign', 'to', ['', 7], ID],
];

describe('fields', () => {
  test.for(FIELDS)('%s: %s', async ([what, field, values, expected], { scene }) => {
    const host = await agentHost(scene);
    for (const value of values) {
      const reply = await host.ask('POST', `/elections/${scene.name}/${what}`, { ...OK[what], [field]: value });
      const shown =
        value === undefined
          ? 'undefined'
          : value === Number.MAX_VALUE
            ? '1.7976931348623157e+308'
            : JSON.stringify(value);
      expect(reply).toMatchObject({ status: 400, body: { code: 'BadOption', title: 'Bad option' } });
      expect(reply.body.detail).toBe(`\`${field}\` must be ${expected}, but is ${shown}.`);
    }
  });

  test('within `seen`', async ({ scene }) => {
    const host = await agentHost(scene);
    const ask = (seen: object) => host.ask('POST', `/elections/${scene.name}/acquire`, { ...OK.acquire, seen });
    expect((await ask({ version: '1.0.abcdef01', unchangedMs: -1 })).body.detail).toMatch(
      /^`seen.unchangedMs` must be/,
    );
    expect((await ask({ version: 'x', unchangedMs: 1 })).body.detail).toMatch(/^`seen.version` must be a tag from an/);
    expect((await ask({ version: 'none', unchangedMs: 1, more: 1 })).body.detail).toMatch(/^Unknown field `seen.more`/);
  });

  test('an unknown field is rejected, with the known ones', async ({ scene }) => {
    const host = await agentHost(scene);
    const reply = await host.ask('POST', `/elections/${scene.name}/heartbeat`, { ...OK.heartbeat, leaseMs: 1, x: 2 });
    expect(reply.body.detail).toBe('Unknown field `leaseMs`, `x`. Known fields: id, term, attempt, beat.');
  });

  test('timings that cannot survive a lost heartbeat', async ({ scene }) => {
    const host = await agentHost(scene);
    for (const [what, fields] of [
      ['acquire', OK.acquire],
      ['campaign', OK.campaign],
    ] as const) {
      const reply = await host.ask('POST', `/elections/${scene.name}/${what}`, {
        ...fields,
        leaseMs: 1_000,
        renewMs: 600,
      });
      expect(reply).toMatchObject({ status: 400, body: { code: 'BadOption' } });
      expect(reply.body.detail).toContain('2 * renewMs + requestTimeoutMs + stepDownMs must be at most');
    }
  });

  test('a value that is too large', async ({ scene }) => {
    const host = await agentHost(scene);
    const value = 'x'.repeat(401);
    for (const [what, body] of [
      ['acquire', { ...OK.acquire, value }],
      ['proclaim', { ...OK.heartbeat, value }],
    ] as const) {
      const reply = await host.ask('POST', `/elections/${scene.name}/${what}`, body);
      expect(reply).toMatchObject({ status: 400, body: { code: 'RecordTooLarge' } });
    }
  });
});

describe('requests', () => {
  const path = (name: string) => `/elections/${name}/acquire`;

  test('a body that is not JSON, or not an object', async ({ scene }) => {
    const host = await agentHost(scene);
    const broken = await host.ask('POST', path(scene.name), '{"id":');
    expect(broken).toMatchObject({ status: 400 });
    expect(broken.body.detail).toMatch(/^The body must be JSON, but is "{\\"id\\":":/);
    for (const body of ['7', '[]', 'null', '"text"']) {
      const reply = await host.ask('POST', path(scene.name), body);
      expect(reply.body.detail).toBe(`The body must be a JSON object, but is ${body}.`);
    }
  });

  test('a content type other than JSON, as an HTML form would send', async ({ scene }) => {
    const host = await agentHost(scene);
    const text = JSON.stringify(OK.acquire);
    for (const type of ['text/plain', 'application/x-www-form-urlencoded', 'application/jsonp']) {
      const reply = await host.ask('POST', path(scene.name), text, { 'content-type': type });
      expect(reply).toMatchObject({ status: 415, body: { code: 'NotJson' } });
    }
    const declared = await host.ask('POST', path(scene.name), text, {
      'content-type': 'Application/JSON; charset=utf-8',
    });
    expect(declared.status).toBe(200);
  });

  test('a body that is too large', async ({ scene }) => {
    const host = await agentHost(scene);
    const reply = await host.ask('POST', path(scene.name), { ...OK.acquire, value: 'x'.repeat(17_000) });
    expect(reply).toMatchObject({ status: 413, body: { code: 'BodyTooLarge' } });
  });

  test('an unsupported method, with the allowed ones', async ({ scene }) => {
    const host = await agentHost(scene);
    const reply = await host.ask('DELETE', path(scene.name));
    expect(reply).toMatchObject({ status: 405, body: { code: 'MethodNotAllowed' } });
    expect(reply.headers.get('allow')).toBe('POST');
    expect((await host.ask('POST', `/elections/${scene.name}/leader`, {})).headers.get('allow')).toBe('GET');
  });

  test('an unknown path, an invalid name, or an election that is not served', async ({ scene }) => {
    const host = await agentHost(scene, { elections: ['billing', scene.name] });
    expect(await host.ask('GET', '/nowhere')).toMatchObject({ status: 404, body: { code: 'NotFound' } });
    expect((await host.ask('GET', '/elections/a%20b/leader')).body.detail).toContain('but is "a b"');
    for (const [method, what, body] of [
      ['GET', 'leader', undefined],
      ['GET', 'observe', undefined],
      ['POST', 'acquire', OK.acquire],
      ['POST', 'heartbeat', OK.heartbeat],
      ['POST', 'fence/check', OK['fence/check']],
      ['POST', 'campaign', OK.campaign],
    ] as const) {
      const reply = await host.ask(method, `/elections/other/${what}`, body);
      expect(reply).toMatchObject({ status: 404, body: { code: 'NotFound' } });
      expect(reply.body.detail).toBe(
        `Election "other" is not served here. Served elections: "billing", "${scene.name}".`,
      );
    }
    expect((await host.ask('GET', `/elections/${scene.name}/leader`)).status).toBe(200);
  });

  test('invalid query parameters', async ({ scene }) => {
    const host = await agentHost(scene);
    const ask = async (query: string) => (await host.ask('GET', `/elections/${scene.name}/${query}`)).body.detail;
    expect(await ask('observe?waitMs=soon')).toMatch(/^`waitMs` must be a whole number.*but is "soon"\.$/);
    expect(await ask('observe?waitMs=25001')).toMatch(/^`waitMs` must be .* from 0 to 25000, but is "?25001"?\.$/);
    expect(await ask('observe?after=xyz')).toMatch(/^`after` must be a tag from an earlier response, but is "xyz"\.$/);
    expect(await ask('observe?after=none&after=none')).toMatch(/^`after` must be given once/);
    expect(await ask('observe?since=1')).toBe('Unknown field `since`. Known fields: after, waitMs.');
    expect(await ask('leader?x=1')).toBe('Unknown field `x`. Known fields: none.');
    expect((await host.ask('GET', '/leader')).body.detail).toMatch(/^`election` must be 1 to 64 letters/);
  });

  test('a malformed record is a server error that shows the bad value', async ({ scene }) => {
    const host = await agentHost(scene);
    await scene.dead({ leaseMs: { S: 'ten seconds' } });
    const reply = await host.ask('POST', path(scene.name), OK.acquire);
    expect(reply).toMatchObject({ status: 500, body: { code: 'MalformedRecord' } });
    expect(reply.body.detail).toContain('ten seconds');
    expect((await host.ask('GET', `/elections/${scene.name}/observe?waitMs=20000`)).status).toBe(500);
  });

  test('a missing table', async ({ scene }) => {
    const failures: unknown[] = [];
    const host = await agentHost(scene, { tableName: 'no-such-table', report: (error) => failures.push(error) });
    const reply = await host.ask('GET', `/elections/${scene.name}/leader`);
    expect(reply).toMatchObject({ status: 500, body: { code: 'TableMissing' } });
    expect(failures).toHaveLength(1);
  });
});
