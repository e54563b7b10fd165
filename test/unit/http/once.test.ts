/** The rules of the routes of a `Once` that random runs rarely reach. `test/simulation/recipes/once-world` has the others. */
import { expect, test } from 'vitest';
import { OnceServers, type Route } from '../../support/simulation/recipes/once-servers.js';
import { RecipeSimulation } from '../../support/simulation/recipes/simulation.js';

const NEVER = { safeToRepeat: false };

function scene() {
  const sim = new RecipeSimulation(1);
  const servers = new OnceServers(sim, 1);
  const post = (route: Route, body: object) => sim.answer(servers.serve(route, { key: 'order-17', id: 'go', ...body }));
  async function started(more: object = {}) {
    const { attempt } = await post('start', { ...NEVER, ...more });
    const { grant } = await post('start', { ...NEVER, ...more, attempt });
    return { attempt, grant, term: grant.term };
  }
  const item = () => [...sim.table.items.values()][0];
  return { sim, post, started, item };
}

test('a start without an attempt writes nothing, and each gets another', async () => {
  const { post, item } = scene();
  const [first, second] = [await post('start', NEVER), await post('start', NEVER)];
  expect([first.state, second.state, item()]).toEqual(['ready', 'ready', undefined]);
  expect(first.attempt, 'calls do not share an attempt').not.toBe(second.attempt);
});

test("a client's own id is refused as an attempt, and so is the attempt of another key", async () => {
  const { post, item } = scene();
  const { attempt: ofOtherKey } = await post('start', { ...NEVER, key: 'order-18' });
  for (const attempt of ['8476a536-e9f4-11e8-9739-2dfe598c3fcd', 'aaaaaaaaaaaaaaaa~none', ofOtherKey]) {
    const refusal = await post('start', { ...NEVER, attempt });
    expect([refusal.status, item()], 'only the server draws an attempt').toEqual([400, undefined]);
  }
});

test('a repeated start is granted only after a new write', async () => {
  const { sim, post, started, item } = scene();
  const { attempt, term } = await started();
  await sim.pass(9_000);
  const again = await post('start', { ...NEVER, attempt });
  expect([again.grant.term, item()!.beat], 'a grant follows a write').toEqual([term, { N: '1' }]);
});

test('an attempt is used up once its call has failed', async () => {
  const { post, started } = scene();
  const { attempt } = await started();
  await post('fail', { attempt, hadNoEffect: false });
  expect((await post('start', { ...NEVER, attempt })).code, 'a failed call stays ended').toBe('AttemptUsed');
});

test('a client that has watched the current version for a lease ends it, and one that has watched another does not', async () => {
  const { post, started } = scene();
  const { attempt, term, grant } = await started();
  const { version: earlier } = await post('start', NEVER);
  await post('heartbeat', { attempt, term, leaseMs: grant.leaseMs });
  const { code, version } = await post('start', { ...NEVER, seen: { version: earlier, unchangedMs: 60_000 } });
  expect(code, 'a renewed lease stays').toBe('Held');
  expect((await post('start', { ...NEVER, seen: { version, unchangedMs: 9_000 } })).code).toBe('Held');
  expect(await post('start', { ...NEVER, seen: { version, unchangedMs: 10_500 } })).toMatchObject({
    code: 'OutcomeUnknown',
    term,
  });
});

test.each([
  [true, 1_500],
  [false, 3_000],
])(
  'with 3 s left and safeToRepeat %s, the lease is %i ms, and no heartbeat outlasts the timeout',
  async (safeToRepeat, leaseMs) => {
    const { post, started, item } = scene();
    const { attempt, term, grant } = await started({ safeToRepeat, remainingMs: 3_000 });
    await post('heartbeat', { attempt, term, leaseMs, remainingMs: 400 });
    expect([grant.leaseMs, item()!.leaseMs], 'the lease fits the invocation').toEqual([leaseMs, { N: '400' }]);
  },
);

test('inputs agree whatever their layout, and a number that a float would round is refused', async () => {
  const { post, started } = scene();
  const { attempt, term } = await started({ inputJson: '{"cents": 30.0, "to": "é"}' });
  await post('finish', { attempt, term, resultJson: '{"id": 12345678901234567890}' });
  const ask = (inputJson: string) => post('start', { ...NEVER, inputJson });
  expect((await ask('{"to":"\\u00e9","cents":3e1}')).resultJson).toBe('{"id": 12345678901234567890}');
  expect((await ask('{"to":"é","cents":31}')).code).toBe('InputMismatch');
  for (const number of ['9007199254740993', '0.10000000000000000001'])
    expect((await ask(`{"account":${number}}`)).status, 'no input is rounded').toBe(400);
});

test.each([{ resultJson: '{' }, { resultJson: `"${'x'.repeat(100_000)}"` }, { unstored: 'BadOption' }])(
  'work whose result cannot be stored is done (%#)',
  async (outcome) => {
    const { post, started } = scene();
    const { attempt, term } = await started();
    const codes = [await post('finish', { attempt, term, ...outcome }), await post('start', { safeToRepeat: true })];
    expect(codes.map(({ code }) => code)).toEqual(['ResultNotStored', 'ResultNotStored']);
  },
);

test('a recovery that gives up leaves the outcome unknown, also if it has had to start twice', async () => {
  const { sim, post, started } = scene();
  await post('fail', { attempt: (await started()).attempt, hadNoEffect: false });
  const { attempt: first } = await started({ safeToRepeat: true });
  await post('start', NEVER);
  await sim.pass(11_000);
  await post('start', NEVER);
  const { attempt } = await post('start', { safeToRepeat: true, attempt: first });
  expect((await post('start', { safeToRepeat: true, attempt })).state).toBe('started');
  await post('fail', { attempt, hadNoEffect: true });
  expect((await post('start', NEVER)).code, 'a recovery frees nothing').toBe('OutcomeUnknown');
});

test('after a completion, only its transaction stores the result', async () => {
  const { post, started } = scene();
  const { attempt, term } = await started();
  const { code } = await post('finish', { attempt, term, inTransaction: true });
  expect(code, 'only the transaction counts').toBe('OutcomeUnknown');
});

test('a call whose reply was lost starts again, although a duplicate has ended its lease', async () => {
  const { sim, post, started } = scene();
  const { attempt: first } = await started();
  await post('start', NEVER);
  await sim.pass(11_000);
  expect((await post('start', NEVER)).code).toBe('OutcomeUnknown');
  const { attempt } = await post('start', { ...NEVER, attempt: first });
  expect((await post('start', { ...NEVER, attempt })).state, 'unstarted work may start').toBe('started');
});

test('a start that arrives after its call has given up starts nothing', async () => {
  const { post } = scene();
  const { attempt } = await post('start', NEVER);
  await post('fail', { attempt, hadNoEffect: true });
  await post('start', { ...NEVER, attempt });
  expect((await post('start', NEVER)).state, 'a late start blocks nothing').toBe('ready');
});
