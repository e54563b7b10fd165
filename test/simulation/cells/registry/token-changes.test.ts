/** The locks and rights of clients while the token file changes. */
import { describe, expect, test } from 'vitest';
import { parseTokens } from '../../../../lib/cells/registry/access/token-file.js';
import { HOLD_MS, TokenStore } from '../../../../lib/cells/registry/access/token-store.js';
import { registration } from '../../../support/cells/registry/eureka.js';
import { startVirtualRegistry, type VirtualReply } from '../../../support/cells/registry/virtual-registry.js';
import { manualClock } from '../../../support/manual-clock.js';

/** In a file, a name in capitals stands for a hexadecimal token. */
const expand = (text: string) =>
  text.replace(/\b[A-Z]{3,}\b/g, (name) => Buffer.from(name).toString('hex').padEnd(16, '0'));
const fileOf = (lines: string) => expand(`ADMIN write\nMAIL write:key:mail/\n${lines}\n`);
const BOTH = 'write:key:a/ write:key:b/ write:service:shop';
const ONLY_A = 'write:key:a/ write:service:shop';

async function start(lines: string) {
  const registry = await startVirtualRegistry({ token: fileOf(lines) });
  const log: string[] = [];
  for (const { host } of registry.contexts) Object.assign(host, { report: ({ message }: Error) => log.push(message) });
  const requestOf = (name: string, body?: object | string, gateway = 0) => {
    const token = expand(name);
    const headers = { 'x-consul-token': token, authorization: `Basic ${btoa(`u:${token}`)}` };
    return { gateway, body, headers: { ...headers, 'content-type': 'application/json' } };
  };
  const as = (name: string, line: string, body?: object | string, gateway?: number) =>
    registry.call(line, requestOf(name, body, gateway));
  const edit = (next: string, gateways = [0, 1]) => {
    for (const n of gateways) registry.contexts[n]!.tokens.update(fileOf(next), false);
  };
  async function session(keys: readonly string[], more = {}): Promise<string> {
    const { ID } = JSON.parse((await as('OLD', 'PUT /v1/session/create', { TTL: '10s', ...more })).text);
    for (const key of keys) expect((await as('OLD', `PUT /v1/kv/${key}?acquire=${ID}&flags=7`, 'x')).text).toBe('true');
    return ID;
  }
  /** Renews every 5 s. @returns the different statuses */
  async function renewFor(ms: number, name: string, id: string, gatewayOf = (_: number) => 0): Promise<number[]> {
    const statuses = new Set<number>();
    for (let n = 0; n * 5_000 < ms; n++) {
      statuses.add((await as(name, `PUT /v1/session/renew/${id}`, '', gatewayOf(n))).status);
      await registry.cell.pass(5_000);
    }
    return [...statuses];
  }
  const heldBy = (id: string) => [...(registry.contexts[0]!.state.keysBySession.get(id) ?? [])].sort();
  return { ...registry, log, requestOf, as, edit, session, renewFor, heldBy };
}

interface Change {
  readonly name: string;
  readonly before?: string;
  readonly after: string;
  /** The token that the client sends afterwards. */
  readonly sends?: string;
  /** Of `a/1` and `b/1`, the locks that it may keep. */
  readonly keeps: readonly string[];
}

const CHANGES: readonly Change[] = [
  { name: 'reordered', after: 'OLD write:service:shop write:key:b/ write:key:a/', keeps: ['a/1', 'b/1'] },
  { name: 'widened', after: `OLD ${BOTH} write:key:c/`, keeps: ['a/1', 'b/1'] },
  { name: 'widened to everything', after: 'OLD write', keeps: ['a/1', 'b/1'] },
  { name: 'narrowed by a prefix', after: `OLD ${ONLY_A}`, keeps: ['a/1'] },
  { name: 'narrowed to a key', after: 'OLD write:key:a/1 read write:service:shop', keeps: ['a/1'] },
  { name: 'narrowed from everything', before: 'OLD write', after: `OLD ${ONLY_A}`, keeps: ['a/1'] },
  { name: 'narrowed and widened', after: `OLD ${ONLY_A} write:key:c/`, keeps: ['a/1'] },
  { name: 'replaced', after: `NEW ${BOTH}`, sends: 'NEW', keeps: ['a/1', 'b/1'] },
  { name: 'replaced by a narrower one', after: `NEW ${ONLY_A}`, sends: 'NEW', keeps: ['a/1'] },
  { name: 'narrowed and being replaced', after: `OLD ${ONLY_A}\nNEW ${ONLY_A}`, sends: 'NEW', keeps: ['a/1'] },
  { name: 'left with reading', after: 'OLD read', keeps: [] },
  { name: 'removed', after: '', keeps: [] },
];

test.each(CHANGES)('a token is $name', async ({ before = `OLD ${BOTH}`, after, sends = 'OLD', keeps }) => {
  const { as, edit, session, heldBy, cell, send, requestOf } = await start(before);
  const isEntitled = keeps.length > 0;
  const sessions = { both: await session(['a/1', 'b/1']), a: await session(['a/10']), none: await session([]) };
  const onlyB = await session(['b/2']);
  await as('OLD', 'PUT /v1/agent/service/register', { Name: 'shop', Check: { TTL: '1h' } });
  await as(
    'OLD',
    'POST /eureka/apps/SHOP',
    registration('SHOP', 'i', { vipAddress: 'shop', secureVipAddress: 'shop' }),
  );
  const index = (await as('OLD', 'GET /v1/kv/a/10')).headers.get('x-consul-index');
  let woken: VirtualReply | undefined;
  void send(`GET /v1/kv/a/10?index=${index}`, requestOf('OLD')).then((reply) => (woken = reply));
  await cell.pass(100);

  edit(after);
  for (const id of Object.values(sessions)) await as('MAIL', `PUT /v1/session/destroy/${id}`);
  for (let round = 0; round < 6; round++) {
    for (const [name, id] of Object.entries(sessions))
      expect((await as(sends, `PUT /v1/session/renew/${id}`)).status === 200, name).toBe(isEntitled);
    expect((await as(sends, `PUT /v1/session/renew/${onlyB}`)).status === 200).toBe(keeps.includes('b/1'));
    await cell.pass(5_000);
  }
  expect(heldBy(sessions.both)).toEqual(keeps);
  expect(heldBy(onlyB)).toEqual(keeps.includes('b/1') ? ['b/2'] : []);
  for (const line of ['PUT /v1/agent/check/pass/service:shop', 'PUT /eureka/apps/SHOP/i'])
    expect((await as(sends, line)).status === 200, line).toBe(isEntitled);
  if (!isEntitled) return;
  expect(woken).toBeUndefined();
  expect((await as(sends, `GET /v1/session/info/${sessions.a}`)).text).toContain(sessions.a);
  expect((await as(sends, `PUT /v1/kv/a/10?acquire=${sessions.a}`, 'y')).text).toBe('true');
  await cell.pass(100);
  expect(woken?.status).toBe(sends === 'OLD' || after.includes('OLD') ? 200 : 403);
  expect((await as(sends, `PUT /v1/kv/a/11?acquire=${sessions.none}`)).text).toBe('true');
  expect((await as(sends, `PUT /v1/kv/a/1?release=${sessions.both}`)).text).toBe('true');
  await as(sends, `PUT /v1/session/destroy/${sessions.a}`);
  expect(heldBy(sessions.a)).toEqual([]);
});

test.each(['release', 'delete'])('a forbidden lock ends as its session would, with %s', async (Behavior) => {
  const { as, edit, session, renewFor, heldBy, log, contexts } = await start(`OLD ${BOTH}`);
  const id = await session(['a/1', 'b/1'], { Behavior });
  edit(`OLD ${ONLY_A}`);
  await renewFor(20_000, 'OLD', id);
  expect(heldBy(id)).toEqual(['a/1', 'b/1']);
  await renewFor(5_000, 'OLD', id);
  expect(heldBy(id)).toEqual(['a/1']);
  const { keys, sessions } = contexts[0]!.state;
  const entry = keys.get('b/1');
  expect(entry && [entry.value, entry.flags, entry.session]).toEqual(
    Behavior === 'delete' ? undefined : [btoa('x'), '7', undefined],
  );
  expect([...sessions.keys()]).toEqual([id]);
  expect(log.at(-1)).toContain('Ended the locks on ["b/1"]');
  const next = JSON.parse((await as('ADMIN', 'PUT /v1/session/create')).text).ID;
  expect((await as('ADMIN', `PUT /v1/kv/b/1?acquire=${next}`)).text, 'the lock delay').toBe('false');
});

test('no lock ends while gateways disagree, or for a mistake that is soon undone', async () => {
  const { edit, session, renewFor, heldBy } = await start(`OLD ${ONLY_A}`);
  edit(`OLD ${BOTH}`, [0]);
  const id = await session(['a/1', 'b/1']);
  expect(await renewFor(60_000, 'OLD', id, (n) => n % 2)).toEqual([200]);
  for (const lines of [ONLY_A, BOTH, ONLY_A]) {
    edit(`OLD ${lines}`);
    expect(await renewFor(15_000, 'OLD', id)).toEqual([200]);
  }
  expect(heldBy(id)).toEqual(['a/1', 'b/1']);
});

test('a lock that another token has added to the session stays', async () => {
  const { as, edit, session, renewFor, heldBy } = await start(`OLD ${BOTH}`);
  const id = await session(['a/1']);
  await as('ADMIN', `PUT /v1/kv/c/1?acquire=${id}`);
  edit(`OLD ${ONLY_A}`);
  await renewFor(30_000, 'OLD', id);
  expect(heldBy(id)).toEqual(['a/1', 'c/1']);
});

test("a token that shares some keys cannot end another's session, also once that one's token is gone", async () => {
  const { as, edit, session } = await start(`OLD ${BOTH}\nPART write:key:b/`);
  const ids = [await session([]), await session(['a/1']), await session(['a/2', 'b/2'])];
  for (const owner of ['OLD', 'NEW']) {
    edit(`${owner} ${BOTH}\nPART write:key:b/`);
    for (const id of ids) expect((await as('PART', `PUT /v1/session/destroy/${id}`)).status).toBe(403);
    expect((await as('PART', 'GET /v1/session/list')).text).toBe('[]');
  }
});

test('a denial names the line of its token, and no secret', async () => {
  const { as, contexts } = await start(`OLD ${ONLY_A}`);
  const denials: string[] = [];
  Object.assign(contexts[0]!.host, { logDenial: (denial: object) => denials.push(Object.values(denial).join('; ')) });
  await as('', `PUT /v1/kv/b/1?token=${expand('OLD')}`);
  await as('OLD', 'DELETE /eureka/apps/DB/i');
  await as('WRONG', 'GET /v1/kv/a');
  await as('', 'GET /eureka/apps');
  await as('', 'GET /v1/status/leader');
  expect(denials).toEqual([
    '192.0.2.7; the token on line 3; a request that needs "write:key:b/1"; permission denied',
    '192.0.2.7; the token on line 3; a request that needs "write:service:db"; permission denied',
    "192.0.2.7; a request to Consul's API; its token is unknown",
    "192.0.2.7; a request to Eureka's API; it has no token",
  ]);
});

describe('the file', () => {
  const WHOLE = expand('ONE write:key:one/ write:key:more/\nTWO read:key:two/\nSIX write:service:six\n');
  const STRICT = `#tenure:begin\n${WHOLE}#tenure:end\n`;

  function storeOf(text: string) {
    const { clock, pass } = manualClock();
    const log: string[] = [];
    const report = (error: unknown) => log.push((error as Error).message);
    const store = new TokenStore({ tokens: parseTokens(text) }, { clock, report });
    const rights = () => ['ONE', 'TWO', 'SIX'].map((name) => store.accessOf(expand(name))?.id);
    return { store, log, pass, rights, admits: (name: string) => store.accessOf(expand(name)) !== undefined };
  }

  test.each([
    ['plain', WHOLE, HOLD_MS - 1],
    ['strict', STRICT, 10 * HOLD_MS],
  ])('changes no rights while it is %s and cut off anywhere', async (_, text, ms) => {
    for (let length = 0; length < text.length; length++) {
      const { store, rights, pass } = storeOf(text);
      const before = rights();
      try {
        store.update(text.slice(0, length), true);
      } catch (error) {
        expect(error).toMatchObject({ code: 'BadOption' });
      }
      await pass(ms);
      expect(rights(), text.slice(0, length)).toEqual(before);
      store.update(text, true);
      await pass(HOLD_MS);
      expect(rights()).toEqual(before);
    }
  });

  test('is refused if it is cut off just after a token with few rights', () => {
    const cut = () => storeOf(WHOLE).store.update(WHOLE.slice(0, WHOLE.indexOf(' read')), false);
    expect(cut).toThrow('Line 2 seems cut off');
  });

  test.each([
    ['renamed', 'NEW read\n', false, true],
    ['strict', '#tenure:begin\nNEW read\n#tenure:end', true, true],
    ['overwritten', 'NEW read\n', true, false],
    ['without its last line break', 'NEW', false, false],
  ])('adds a token at once, and in time removes another, if it is %s', async (_, text, isInPlace, isAtOnce) => {
    const { store, admits, pass, log } = storeOf(WHOLE);
    store.update(expand(text), isInPlace);
    expect([admits('NEW'), admits('ONE')]).toEqual([true, !isAtOnce]);
    await pass(HOLD_MS);
    expect([admits('NEW'), admits('ONE')]).toEqual([true, false]);
    expect(log.at(-1)).toContain('Tokens: 1 (1 added, 3 removed, 0 changed).');
  });

  test('does not take effect if a heading has become a token', () => {
    const { store, admits } = storeOf(WHOLE);
    expect(() => store.update(`${WHOLE}production-services\n`, false)).toThrow(
      'Line 4 of the tokens has no permissions',
    );
    expect([admits('production-services'), admits('ONE')]).toEqual([false, true]);
  });

  test.each([
    [STRICT.replace('\n', expand('\nNEW\n')), 'Line 2 of the tokens has no permissions'],
    [`production-services\n${STRICT}`, 'Line 1 of the tokens is not between'],
    [STRICT + expand('NEW read'), 'Line 6 of the tokens is not between'],
    [`# Tenure: Begin\n${WHOLE}`, 'lack the line "#tenure:end"'],
    [`${WHOLE}#tenure:end`, 'lack "#tenure:begin"'],
  ])('in its strict form refuses mistake %#', (text, message) => {
    expect(() => parseTokens(text)).toThrow(message);
  });
});
