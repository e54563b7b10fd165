/** The watch checker accepts correct histories and rejects incorrect ones. */
import { expect, test } from 'vitest';
import { judgeWatches, type Received } from '../../robustness/nemesis/watch-checker.js';

const EVENT: Received = { is: 'event' };
const EXPIRY: Received = { is: 'expiry' };
const answer = (zxid: number): Received => ({ is: 'answer', zxid });
const watch = (mzxid: number): Received => ({ is: 'watch', zxid: mzxid + 1, mzxid });
const change = (zxid: number): Received => ({ is: 'change', zxid, mzxid: zxid });

/** Another client changes the node at 10 and at 20. */
const judge = (received: Received[]) =>
  judgeWatches([
    { name: 'ada', received },
    { name: 'ben', received: [change(10), change(20)] },
  ]);

test.each<[string, Received[]]>([
  ['an event before the newer state', [watch(1), EVENT, watch(10), EVENT, answer(20)]],
  ['one event for two changes', [watch(1), EVENT, answer(25), watch(20)]],
  ['no event at a gateway that lags', [watch(1), watch(1), answer(9)]],
  ['no event after the session has ended', [watch(1), EXPIRY, answer(25)]],
  ['an event of a change whose answer was lost', [watch(20), EVENT, answer(30)]],
])('allowed: %s', (_, received) => {
  expect(judge(received)).toEqual([]);
});

test.each<[string, Received[], string]>([
  ['an event after the newer state', [watch(1), answer(10), EVENT], 'shown 10 without the event of change 10'],
  ['an event after the answer to its own change', [watch(1), change(5), EVENT], 'without the event of change 5'],
  ['a lost event of a change whose answer was lost', [watch(20), watch(30)], 'without the event of change 30'],
  ['a doubled event', [watch(1), EVENT, answer(10), EVENT], 'twice'],
  ['a doubled event that meets the next watch', [watch(1), EVENT, watch(10), EVENT, watch(10)], 'nothing has changed'],
  ['an event of a session that has ended', [watch(1), EXPIRY, EVENT], 'without a watch'],
])('caught: %s', (_, received, sentence) => {
  expect(judge(received)).toEqual([expect.stringContaining(sentence)]);
});
