/** Every route of both APIs, with every kind of caller. */
import { describe, expect, test } from 'vitest';
import { parseTokens } from '../../../../lib/cells/registry/access/token-file.js';
import { ROUTES } from '../../../../lib/cells/registry/consul/app.js';
import { eurekaApp } from '../../../../lib/cells/registry/eureka/app.js';
import { registration } from '../../../support/cells/registry/eureka.js';
import { startVirtualRegistry } from '../../../support/cells/registry/virtual-registry.js';

/** The owner has the service and the keys named `secret`, and the stranger has others. */
const PERMISSIONS = {
  admin: 'write',
  reader: 'read',
  owner: 'write:key:secret/ write:service:secret',
  keys: 'write:key:secret/',
  keyReader: 'read:key:secret/',
  service: 'write:service:SEC*',
  serviceReader: 'read:service:secret',
  stranger: 'write:key:secret/other/ write:key:other/ write:service:other write:service:secret-2',
};
type Caller = keyof typeof PERMISSIONS | 'none' | 'wrong';
const KNOWN = Object.keys(PERMISSIONS) as Caller[];
const tokenOf = (caller: Caller) => caller.padEnd(16, '_');
const FILE = Object.entries(PERMISSIONS).map(([caller, words]) => `${tokenOf(caller as Caller)} ${words}`);

const WHO = {
  anyone: [...KNOWN, 'none', 'wrong'],
  anyToken: KNOWN,
  admin: ['admin'],
  readsKey: ['admin', 'reader', 'owner', 'keys', 'keyReader'],
  writesKey: ['admin', 'owner', 'keys'],
  writesSomeKey: ['admin', 'owner', 'keys', 'stranger'],
  readsService: ['admin', 'reader', 'owner', 'service', 'serviceReader'],
  readsSomeService: ['admin', 'reader', 'owner', 'service', 'serviceReader', 'stranger'],
  writesService: ['admin', 'owner', 'service'],
} satisfies Record<string, Caller[]>;

const NODE = '192.0.2.7';
const kv = (Verb: string, Key = 'secret/a') => [{ KV: { Verb, Key } }];
const instance = (app: string, vipAddress = app) => registration(app, 'i', { vipAddress, secureVipAddress: 'secret' });
const catalog = (more: object) => ({ Node: NODE, Address: NODE, ...more });

/** A request, and who may make it. With `shows`, the others may get an answer too, but not this text in it. */
type Row = readonly [who: keyof typeof WHO, path: string, more?: { body?: object; shows?: string }];
const reads = (who: Row[0], path: string, shows = 'marker'): Row => [who, path, { shows }];
const writes = (who: Row[0], path: string, body: object): Row => [who, path, { body }];

const CONSUL: Record<string, Row[]> = {
  'GET status/leader': [['anyone', '']],
  'GET status/peers': [['anyone', '']],
  'GET catalog/datacenters': [['anyToken', '']],
  'GET agent/self': [['anyToken', '']],
  'GET kv/': [
    ['readsKey', 'secret/a'],
    reads('readsKey', 'secret/a?raw'),
    ...['?recurse', 'sec?recurse', 'secret/?keys', 'secret/?keys&separator=/'].map((p) =>
      reads('readsKey', p, 'secret/a'),
    ),
  ],
  'PUT kv/': [
    ['writesKey', 'secret/a'],
    ['writesKey', 'secret/a?cas=0'],
    ['writesKey', 'secret/b?acquire=SESSION'],
    ['writesKey', 'secret/other/b?acquire=SESSION'],
    ['writesKey', 'secret/a?release=SESSION'],
  ],
  'DELETE kv/': [
    ['writesKey', 'secret/a'],
    ['writesKey', 'secret/?recurse'],
    ['admin', 'secret?recurse'],
    ['admin', '?recurse'],
  ],
  'PUT txn': [
    ...['get', 'get-tree'].map((verb) => writes('readsKey', '', kv(verb))),
    ...['set', 'delete', 'delete-tree'].map((verb) => writes('writesKey', '', kv(verb))),
    writes('writesKey', '', [...kv('set', 'secret/other/a'), ...kv('get')]),
    writes('admin', '', kv('delete-tree', '')),
  ],
  'PUT session/create': [['writesSomeKey', '']],
  'PUT session/renew/': [['writesKey', 'SESSION']],
  'PUT session/destroy/': [['writesKey', 'SESSION']],
  'GET session/info/': [reads('readsKey', 'SESSION')],
  'GET session/node/': [reads('readsKey', NODE)],
  'GET session/list': [reads('readsKey', '')],

  'GET agent/services': [reads('readsService', '')],
  'GET agent/service/': [reads('readsService', 'id')],
  'GET agent/checks': [reads('readsService', '')],
  'GET agent/health/service/id/': [reads('readsService', 'id')],
  'GET agent/health/service/name/': [reads('readsService', 'secret')],
  'PUT agent/service/register': [
    writes('writesService', '', { Name: 'Secret' }),
    // These would replace the service, and its check.
    writes('admin', '', { Name: 'other', ID: 'id' }),
    writes('admin', '', { Name: 'other', Check: { CheckID: 'ttl', TTL: '1m' } }),
  ],
  'PUT agent/check/register': [
    writes('writesService', '', { Name: 'c', ServiceID: 'id', TTL: '1m' }),
    writes('admin', '', { Name: 'c', TTL: '1m' }),
  ],
  'PUT agent/service/deregister/': [['writesService', 'id']],
  'PUT agent/check/deregister/': [
    ['writesService', 'ttl'],
    ['admin', 'disk'],
  ],
  'PUT agent/check/pass/': [
    ['writesService', 'ttl?note=x'],
    ['admin', 'disk'],
  ],
  'PUT agent/check/warn/': [['writesService', 'ttl']],
  'PUT agent/check/fail/': [['writesService', 'ttl']],
  'PUT agent/check/update/': [writes('writesService', 'ttl', { Status: 'passing' })],
  'PUT agent/leave': [['admin', '']],
  'PUT agent/force-leave/': [['admin', NODE]],
  'PUT agent/maintenance': [
    ['admin', '?enable=true'],
    ['admin', '?enable=false'],
  ],
  'PUT agent/service/maintenance/': [
    ['writesService', 'id?enable=true'],
    ['writesService', 'id?enable=false'],
  ],

  'PUT catalog/register': [
    writes('admin', '', catalog({ Service: { Service: 'secret' } })),
    writes('writesService', '', catalog({ SkipNodeUpdate: true, Service: { Service: 'secret' } })),
    writes('admin', '', catalog({ SkipNodeUpdate: true, Check: { Name: 'c' } })),
    writes(
      'admin',
      '',
      catalog({ SkipNodeUpdate: true, Check: { CheckID: 'serfHealth', Name: 'c', ServiceID: 'id' } }),
    ),
    writes('admin', '', catalog({ SkipNodeUpdate: true })),
  ],
  'PUT catalog/deregister': [
    writes('admin', '', { Node: NODE }),
    writes('writesService', '', { Node: NODE, ServiceID: 'id' }),
    writes('writesService', '', { Node: NODE, CheckID: 'ttl' }),
    writes('admin', '', { Node: NODE, CheckID: 'serfHealth' }),
  ],
  'GET catalog/nodes': [reads('readsSomeService', '', NODE)],
  'GET catalog/services': [reads('readsService', '')],
  'GET catalog/node/': [reads('readsService', NODE)],
  'GET catalog/node-services/': [reads('readsService', NODE)],
  'GET catalog/service/': [reads('readsService', 'SECRET')],
  'GET health/service/': [reads('readsService', 'secret')],
  'GET health/checks/': [reads('readsService', 'secret')],
  'GET health/node/': [reads('readsService', NODE), reads('readsSomeService', NODE, 'disk')],
  'GET health/state/': [reads('readsService', 'any')],
};

const EUREKA: Record<string, Row[]> = {
  'GET /apps': [reads('readsService', '/apps'), reads('readsService', '/apps', 'UP_1_')],
  'GET /apps/delta': [reads('readsService', '/apps/delta')],
  'GET /apps/:app': [reads('readsService', '/apps/SECRET')],
  'GET /apps/:app/:id': [reads('readsService', '/apps/SECRET/i')],
  'GET /instances/:id': [reads('readsService', '/instances/i')],
  'GET /vips/:vip': [reads('readsService', '/vips/secret')],
  'GET /svips/:vip': [reads('readsService', '/svips/secret')],
  'POST /apps/:app': [
    writes('writesService', '/apps/SECRET', instance('SECRET')),
    // It would get the traffic of another service's secure VIP address.
    writes('admin', '/apps/OTHER', instance('OTHER')),
  ],
  'PUT /apps/:app/:id': [['writesService', '/apps/SECRET/i']],
  'DELETE /apps/:app/:id': [['writesService', '/apps/SECRET/i']],
  'PUT /apps/:app/:id/status': [['writesService', '/apps/SECRET/i/status?value=DOWN']],
  'DELETE /apps/:app/:id/status': [['writesService', '/apps/SECRET/i/status']],
  'PUT /apps/:app/:id/metadata': [['writesService', '/apps/SECRET/i/metadata?a=b']],
};

async function start(token = FILE.join('\n')) {
  const registry = await startVirtualRegistry({ token }, { gateways: 1 });
  const headersOf = (caller: Caller) => ({
    ...{ accept: 'application/json', 'content-type': 'application/json' },
    ...(caller !== 'none' && {
      'x-consul-token': tokenOf(caller),
      authorization: `Basic ${btoa(`u:${tokenOf(caller)}`)}`,
    }),
  });
  const as = (caller: Caller, line: string, body?: object | string) =>
    registry.call(line, { headers: headersOf(caller), body });
  /** Restores what a request may have changed. @returns the id of a session of the owner */
  async function fill(): Promise<string> {
    const must = async (...args: Parameters<typeof as>) => {
      const reply = await as(...args);
      expect(reply.status, reply.text).toBeLessThan(300);
      return reply.text;
    };
    await must('admin', 'PUT /v1/agent/leave');
    const Check = { CheckID: 'ttl', TTL: '1h', Status: 'passing' };
    await must('owner', 'PUT /v1/agent/service/register', { Name: 'secret', ID: 'id', Tags: ['marker'], Check });
    await must('admin', 'PUT /v1/agent/check/register', { Name: 'disk', TTL: '1h', Status: 'passing' });
    await must('owner', 'PUT /v1/kv/secret/a', 'marker');
    const fields = { vipAddress: 'secret', secureVipAddress: 'secret', metadata: { a: 'marker' } };
    await must('owner', 'POST /eureka/apps/SECRET', registration('SECRET', 'i', fields));
    return JSON.parse(await must('owner', 'PUT /v1/session/create', { Name: 'marker', TTL: '1h' })).ID;
  }
  return { ...registry, as, headersOf, fill };
}

test('every route has an entry', async () => {
  expect(Object.keys(CONSUL).sort()).toEqual(Object.keys(ROUTES).sort());
  // Those for all methods are the check of the token, and refusals.
  const routes = eurekaApp((await start()).contexts[0]!).routes.filter(({ method }) => method !== 'ALL');
  expect(Object.keys(EUREKA).sort()).toEqual(routes.map((r) => `${r.method} ${r.path.replace('/eureka', '')}`).sort());
});

const ROWS = [
  ...Object.entries(CONSUL).flatMap(([route, rows]) =>
    rows.map(([who, path, more]) => ({ line: route.replace(' ', ' /v1/') + path, who, ...more })),
  ),
  ...Object.entries(EUREKA).flatMap(([route, rows]) =>
    rows.map(([who, path, more]) => ({ line: `${route.split(' ')[0]} /eureka${path}`, who, ...more })),
  ),
];

test.each(ROWS)('$line is for $who', async ({ line, who, body, shows }) => {
  const { as, fill, contexts } = await start();
  const allowed: Caller[] = WHO[who];
  let session = await fill();
  const granted: Caller[] = [];
  // The administrator comes first, so that a response that others share would show.
  for (const caller of WHO.anyone) {
    const before = contexts[0]!.state.index;
    const { status, text } = await as(caller, line.replace('SESSION', session), body);
    const isGranted = status < 300 && text.includes(shows ?? '');
    if (isGranted) granted.push(caller);
    else if (shows === undefined) expect([401, 403], `${caller}: ${text}`).toContain(status);
    if (contexts[0]!.state.index === before) continue;
    expect(isGranted, `${caller} has changed the state`).toBe(true);
    session = await fill();
  }
  expect(granted.sort()).toEqual([...allowed].sort());
});

test("the caller's empty node is for the tokens that may read nodes", async () => {
  const { as } = await start();
  const granted: Caller[] = [];
  for (const caller of KNOWN)
    if ((await as(caller, `GET /v1/catalog/node/${NODE}`)).text.includes(NODE)) granted.push(caller);
  expect(granted).toEqual(WHO.readsSomeService);
});

test('a list has the keys of all permitted prefixes, in order', async () => {
  const { as } = await start(`${FILE[0]}\n${tokenOf('owner')} read:key:b/ write:key:/a%20a/* read:key:b/c`);
  for (const key of ['a%20a/1', 'a/1', 'b/c', 'b/d', 'c']) await as('admin', `PUT /v1/kv/${key}`);
  expect(JSON.parse((await as('owner', 'GET /v1/kv/?keys')).text)).toEqual(['a a/1', 'b/c', 'b/d']);
  expect((await as('owner', 'PUT /v1/kv/b/c')).text).toBe('Permission denied: this token lacks "write:key:b/c".');
});

describe('the token file', () => {
  const TOKEN = '0123456789abcdef';

  test('may have comments, blank lines, tabs and any line ending', () => {
    expect(parseTokens(`# all\r\n\r\n  ${TOKEN}\t# old\r${TOKEN}2\tread \n`).tokens.size).toBe(2);
  });

  test('may omit the permissions of a single token, and of generated ones', () => {
    expect(parseTokens('# all\nchosen-by-a-person\n').tokens.size).toBe(1);
    expect(parseTokens(`${TOKEN}\n1B9D6BCD-BBFD-4B2D-9B5D-AB8DFBBD4BED\n`).tokens.size).toBe(2);
  });

  test.each([
    ...['production-monitoring', '-------------------', '2026-01-01-2027-01-01'].map((heading) => [
      `${heading}\n${TOKEN} read`,
      'Line 1 of the tokens has no permissions. Add them, or "write" for everything. Put "#" before a heading.',
    ]),
    ['# nothing', 'There is no token'],
    [`${TOKEN}\nshort read`, 'The token on line 2 must have 16'],
    [`${TOKEN}\n${TOKEN} read`, 'Line 2 repeats a token'],
    [`${TOKEN} ${TOKEN}2`, 'Word 2 on line 1'],
    [`${TOKEN}\nwrite:key:a-long-prefix/`, 'Line 2 of the tokens has no permissions'],
    ...['raed', 'read:key:', 'read:keys:a', 'read:service:a,b', 'read:key:"a"', 'read:service:*a', 'read:key:%'].map(
      (word) => [`${TOKEN} read ${word}`, 'Word 3 on line 1'],
    ),
  ])('%j is refused without showing a token', (text, message) => {
    expect(() => parseTokens(text)).toThrow(message);
    expect(() => parseTokens(text)).not.toThrow(TOKEN);
  });
});
