/** Whatever a handler throws can be stored, and retry delays are trusted by both releases. */
import { runInNewContext } from 'node:vm';
import { expect, test } from 'vitest';
import { nextTryOf } from '../../../../../lib/tasks/workforce/pool/handler-errors.js';
import { Due, delayKindOf } from '../../../../../lib/tasks/workforce/store/due.js';
import {
  describeFailure,
  encodeStack,
  failureLines,
  summaryOf,
} from '../../../../../lib/tasks/workforce/store/failure.js';

const fail = () => {
  throw new Error('a getter');
};
const revoked = Proxy.revocable({}, {});
revoked.revoke();
const circular = new Error('circular');
circular.cause = circular;
const nested = (depth: number): Error =>
  new AggregateError(
    depth === 0
      ? []
      : Array(50)
          .fill(nested(depth - 1))
          .map((cause) => new Error('x', { cause })),
    '\0'.repeat(5000),
  );

test.each<[string, () => unknown, string]>([
  ['an error', () => new TypeError('no paper'), 'no paper'],
  ['an error of another realm', () => runInNewContext('new Error("far")'), 'far'],
  ['an empty message', () => new RangeError(''), 'RangeError'],
  ['an aggregate without a message', () => new AggregateError([new Error('a'), 'b']), 'AggregateError: a; "b"'],
  ['a cause', () => new TypeError('fetch failed', { cause: new Error('ENOTFOUND') }), 'fetch failed: ENOTFOUND'],
  ['a cause that the message repeats', () => new Error('Saving: full', { cause: new Error('full') }), 'Saving: full'],
  [
    'a cause after a long message',
    () => new Error('x'.repeat(900), { cause: new Error('why') }),
    `${'x'.repeat(395)}: why`,
  ],
  ['lone surrogates', () => new Error('\udc00a\ud800b'), '\ufffda\ufffdb'],
  ['a pair at the limit', () => new Error(`${'x'.repeat(399)}😀`), 'x'.repeat(399)],
  ['a huge message', () => new Error('€'.repeat(1e6)), '€'.repeat(200)],
  [
    'getters that throw',
    () =>
      Object.defineProperties(
        new Error(),
        Object.fromEntries(['name', 'message', 'cause', 'errors', 'code'].map((name) => [name, { get: fail }])),
      ),
    'Error',
  ],
  ['a revoked proxy', () => revoked.proxy, 'a value that cannot be shown'],
  ['a circular cause', () => circular, 'circular'],
  [
    'a wide and deep aggregate',
    () => nested(6),
    Array(3)
      .fill(`${'\0'.repeat(80)}: x`)
      .join(': '),
  ],
  ['undefined', () => undefined, 'undefined'],
  ['null', () => null, 'null'],
  ['an empty string', () => '', '""'],
  ['a symbol', () => Symbol('s'), 'Symbol(s)'],
  ['an object without a prototype', () => Object.create(null), '{}'],
])('%s can be stored', (_, thrown, summary) => {
  const failure = describeFailure(thrown());
  expect(summaryOf(failure)).toBe(summary);
  expect(Buffer.byteLength(JSON.stringify(failure))).toBeLessThanOrEqual(2048);
  expect(JSON.stringify(failure)).not.toMatch(/\\ud[89a-f]/);
  expect(nextTryOf(thrown())).toBeUndefined();
});

test('a failure has the name, code, cause and parts of the error', () => {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  expect(describeFailure(new TypeError('fetch failed', { cause: new AggregateError([refused]) }))).toEqual({
    name: 'TypeError',
    message: 'fetch failed',
    cause: {
      name: 'AggregateError',
      message: '',
      errors: [{ name: 'Error', message: 'refused', code: 'ECONNREFUSED' }],
    },
  });
});

test('a failure is shown with its causes, unless its message says it all', () => {
  const refused = Object.assign(new Error('refused'), { code: 'ECONNREFUSED' });
  const failure = describeFailure(new TypeError('fetch failed', { cause: new AggregateError([refused]) }));
  expect(failureLines(failure)).toEqual([
    'TypeError: fetch failed',
    '  caused by AggregateError',
    '    Error (ECONNREFUSED): refused',
  ]);
  expect(failureLines(describeFailure(new Error('no paper')))).toEqual([]);
});

test.each([1, 1_000, 30_000, 300_000, 364_000, 376_000, 86_400_000])('a retry after %d ms is not due sooner', (ms) => {
  const due = Due.of(2, 1e12 + ms, 'x', delayKindOf(ms));
  expect([-10_000, 0, ms - 1, ms].map((after) => due.isReached(1e12 + after))).toEqual([false, false, false, true]);
});

test('a stack is cut to 2 KB of whole frames, and a value without one has none', () => {
  const frame = 'at größe (/app/index.js:1:1)';
  const stored = encodeStack({ by: 'id' }, { message: '', stack: `Error${`\n    ${frame}`.repeat(500)}` })!;
  expect(new Set(stored.split('\n'))).toEqual(new Set(['id', frame]));
  expect(Buffer.byteLength(stored)).toBeGreaterThan(2000);
  expect(Buffer.byteLength(stored)).toBeLessThanOrEqual(2048);
  for (const thrown of [undefined, 'text', revoked.proxy, { stack: 7 }])
    expect(encodeStack({ by: 'id' }, thrown)).toBeUndefined();
});
