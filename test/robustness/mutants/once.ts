/** Mutants of a `Once`: one for each condition of its writes, and for each rule that decides a call. */
import { at, type Mutant } from './mutant.js';

const writes = at('lib/recipes/once/writes.ts');
const start = at('lib/recipes/once/start.ts');
const perform = at('lib/recipes/once/perform.ts');

const nextStep = at('lib/recipes/once/next-step.ts');
const operator = at('lib/recipes/once/operator.ts');
const invocation = at('lib/recipes/once/invocation.ts');
const routes = at('lib/http/api/once.ts');

const contract = (test: string) => ({ file: 'test/contract/recipes/once.test.ts', test });
const rule = (test: string) => ({ file: 'test/unit/recipes/once.test.ts', test });
const WORLD = { file: 'test/simulation/recipes/once-world.test.ts', test: 'in the library, no fault' };
const HTTP_WORLD = { ...WORLD, test: 'over HTTP, no fault' };
const route = (test: string) => ({ file: 'test/unit/http/once.test.ts', test });
const load = (test: string) => ({ file: 'test/simulation/recipes/once-load.test.ts', test });

export const ONCE_MUTANTS: readonly Mutant[] = [
  {
    number: 2110,
    name: 'a start has no condition',
    breaks: 'the effect happened twice',
    patches: [
      writes("return { when, set: { ...set, state: 'started'", "return { when: [], set: { ...set, state: 'started'"),
    ],
    by: WORLD,
  },
  {
    number: 2111,
    name: 'an end does not compare the term',
    breaks: 'only the runner ends its try',
    patches: [writes("is('term', write.ownership.term), ", '')],
    by: contract('an end needs its term'),
  },
  {
    number: 2112,
    name: 'an end does not compare the owner token',
    breaks: 'only the runner ends its try',
    patches: [writes("is('attempt', write.ownership.attempt), ", '')],
    by: contract('an end needs its owner token'),
  },
  {
    number: 2113,
    name: 'a try can end twice',
    breaks: 'a result is final',
    patches: [writes(", is('state', 'started')]", ']')],
    by: contract('an end passes after an expiry'),
  },
  {
    number: 2114,
    name: 'an end keeps the version, so that a start can follow a late result',
    breaks: 'a result is final',
    patches: [writes('beat: INCREMENT, ', '')],
    by: contract('an end passes after an expiry'),
  },
  {
    number: 2115,
    name: 'a replacement has no condition',
    breaks: 'a replacement is conditional',
    patches: [
      writes('return { when, set: { ...set, holder: undefined', 'return { when: [], set: { ...set, holder: undefined'),
    ],
    by: contract('a replacement needs the version'),
  },
  {
    number: 2116,
    name: 'another input gets the result',
    breaks: 'the result is of another input',
    patches: [nextStep('input !== asker.input', 'false')],
    by: WORLD,
  },
  {
    number: 2117,
    name: 'a cancelled recovery frees the key',
    breaks: 'a cancelled recovery keeps the key blocked',
    patches: [start("mustUndo && seen?.state === 'started'", 'false')],
    by: rule('a recovery that is cancelled'),
  },
  {
    number: 2118,
    name: 'a cancelled start blocks the key',
    breaks: 'a cancelled start frees the key',
    patches: [start('await undo(item, seen?.lease, ownership, stop, patienceMs);', '')],
    by: rule('a first call that is cancelled'),
  },
  {
    number: 2119,
    name: 'a caller that must not repeat takes over after a crash',
    breaks: 'the effect happened twice',
    patches: [nextStep("state === 'free' || asker.isRepeatable", 'true')],
    by: WORLD,
  },
  {
    number: 2120,
    name: 'a live runner is taken over',
    breaks: 'a call failed',
    patches: [nextStep('!isFree(lease) && !hasExpired', 'false')],
    by: WORLD,
  },
  {
    number: 2121,
    name: 'every error frees the key',
    breaks: 'the effect happened twice',
    patches: [perform('return test(error) === true;', 'return true;')],
    by: WORLD,
  },
  {
    number: 2122,
    name: 'work that has stopped on its signal is done',
    breaks: 'unfinished work counts as done',
    patches: [perform('!completes && OnceLease.mayHaveStopped(this.#lease)', 'false')],
    by: WORLD,
  },
  {
    number: 2123,
    name: 'a result is stored although its transaction has failed',
    breaks: 'a result has no debit',
    patches: [perform('OnceFence.completes(this.#lease.fence)', 'false')],
    by: WORLD,
  },
  {
    number: 2124,
    name: 'an operator replaces a live runner',
    breaks: 'a live runner is left alone',
    patches: [operator('isHeld(lease) && !hasExpired', 'false')],
    by: rule('changes nothing under a live runner'),
  },
  {
    number: 2500,
    name: 'a later operator does not let an earlier one go first',
    breaks: 'the earlier operator wins',
    patches: [operator('giveWayUntil !== undefined && mono < giveWayUntil', 'false')],
    by: rule('is not overtaken'),
  },
  {
    number: 2501,
    name: 'a try that was running at the lookup is forgotten',
    breaks: 'a stale lookup is refused',
    patches: [at('lib/recipes/once/once.ts')("if (expected.state === 'running') return false;", '')],
    by: rule('was running at the lookup'),
  },
  {
    number: 2502,
    name: "a heartbeat's lease outlasts the invocation",
    breaks: 'a redelivery ends in time',
    patches: [invocation('Math.max(MIN_LEASE_MS, remainingMs)', 'leaseMs')],
    by: rule('the first redelivery'),
  },
  {
    number: 2503,
    name: 'work that must not repeat has half of the invocation as its lease',
    breaks: 'healthy work keeps its lease',
    patches: [invocation('isRepeatable ? remainingMs / 2 : remainingMs', 'remainingMs / 2')],
    by: rule('through a stall'),
  },
  {
    number: 2504,
    name: 'starts do not give way to running tries',
    breaks: 'load leaves no outcome unknown',
    patches: [at('lib/recipes/once/pacing.ts')('this.#running > 0', 'false')],
    by: load('keys at once'),
  },
  {
    number: 2505,
    name: 'a result waits behind reads and starts',
    breaks: 'a result goes first',
    patches: [at('lib/recipes/once/item.ts')("this.sendLimited('leader', send)", "this.sendLimited('other', send)")],
    by: load('where results go first'),
  },
  {
    number: 2506,
    name: 'a cancelled wait waits out the throttling',
    breaks: 'a cancelled wait ends soon',
    patches: [start('throttled === sent.size', 'false')],
    by: load('is cancelled while writes are throttled'),
  },
  {
    number: 2507,
    name: 'over HTTP, a start writes over a version that it does not name',
    breaks: 'a late copy of start has changed the key',
    patches: [routes('attempt?.version !== version', 'attempt === undefined')],
    by: HTTP_WORLD,
  },
  {
    number: 2508,
    name: 'over HTTP, a call whose start has expired may not start again',
    breaks: 'unstarted work may start',
    patches: [routes('safeToRepeat || isOwn', 'safeToRepeat')],
    by: route('whose reply was lost starts again'),
  },
  {
    number: 2509,
    name: 'over HTTP, giving up does not cancel a start in flight',
    breaks: 'a late start blocks nothing',
    patches: [routes('!isOwn && request.hadNoEffect', 'false')],
    by: route('after its call has given up'),
  },
  {
    number: 2510,
    name: 'over HTTP, a recovery that gives up frees the key',
    breaks: 'a recovery frees nothing',
    patches: [routes('request.hadNoEffect && !isRecovery(lease)', 'request.hadNoEffect')],
    by: route('a recovery that gives up'),
  },
  {
    number: 2511,
    name: 'over HTTP, every failure frees the key',
    breaks: 'the effect happened twice',
    patches: [routes('request.hadNoEffect && !isRecovery(lease)', '!isRecovery(lease)')],
    by: HTTP_WORLD,
  },
  {
    number: 2512,
    name: 'over HTTP, a result is stored although its transaction has failed',
    breaks: 'only the transaction counts',
    patches: [routes('request.inTransaction ? store.read(o)', 'false ? store.read(o)')],
    by: route('only its transaction'),
  },
  {
    number: 2513,
    name: 'over HTTP, any text is an attempt',
    breaks: 'only the server draws an attempt',
    patches: [at('lib/http/api/once-attempt.ts')('formatAttempt(item, { owner, version }) === text', 'true')],
    by: route('own id is refused'),
  },
  {
    number: 2514,
    name: 'over HTTP, a repeated start is granted without a write',
    breaks: 'a grant follows a write',
    patches: [routes('record?.lease.mark === mark', 'record?.lease.attempt === owner')],
    by: route('only after a new write'),
  },
  {
    number: 2515,
    name: 'over HTTP, a call that has failed can start again',
    breaks: 'a failed call stays ended',
    patches: [routes("isOwn && lease.reason === 'resigned'", 'false')],
    by: route('used up'),
  },
  {
    number: 2516,
    name: 'over HTTP, the silence of an earlier version ends a lease',
    breaks: 'a renewed lease stays',
    patches: [routes('seen?.version === versionOf(lease)', 'seen !== undefined')],
    by: route('has watched the current version'),
  },
  {
    number: 2517,
    name: "over HTTP, an input's numbers are rounded",
    breaks: 'no input is rounded',
    patches: [at('lib/recipes/once/json.ts')('if (isExact) return', 'return')],
    by: route('a float would round'),
  },
  {
    number: 2518,
    name: 'one throttled write pauses all starts',
    breaks: 'a few starts are not paused',
    patches: [at('lib/recipes/once/pacing.ts')('this.heldUp.size >= OVERLOAD', 'true')],
    by: load('one throttled start among ten'),
  },
];
