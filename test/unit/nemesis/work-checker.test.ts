import { expect, test } from 'vitest';
import { judgeCounter, judgeSteps, judgeStop, type StoppedWork } from '../../robustness/nemesis/work/work-checker.js';

const kindsOf = (violations: readonly string[]) => violations.map((violation) => violation.split(':')[0]);

test('a step is late once any later term has taken one', () => {
  expect(judgeSteps([1, 1, 2, 4, 4])).toEqual([]);
  expect(judgeSteps([1, 3, 1, 1, 3])).toEqual(['overlap: term 1 took 2 steps after its successor had begun']);
});

test.each<[string, number[], number, string[]]>([
  ['reports are out of order or missing', [2, 1, 10], 10, []],
  ['last write was not acknowledged', [1], 2, []],
  ['holders wrote the same number', [2, 1, 2], 2, ['lost update']],
  ['last update was overwritten', [9, 10], 9, ['lost update']],
])('a counter whose %s', (_, written, stored, kinds) => {
  expect(kindsOf(judgeCounter('order', written, stored))).toEqual(kinds);
});

const FINISHED: StoppedWork = {
  name: 'a',
  kind: 'task',
  wasSignalled: false,
  diesOfSignal: false,
  starts: 1,
  finishes: 1,
  state: 'done',
};
const KILLED = { wasSignalled: true, diesOfSignal: true, finishes: 0, state: 'failed' };

test.each<[string, Partial<StoppedWork>, string[]]>([
  ['a task finishes', {}, []],
  ['a signalled task starts again', { wasSignalled: true, starts: 2 }, []],
  ['a signalled job fails', { kind: 'job', wasSignalled: true, finishes: 0, state: 'failed' }, []],
  ['a killed task fails', KILLED, []],
  ['a killed task is handed back', { ...KILLED, starts: 2, finishes: 1, state: 'done' }, ['wrong outcome']],
  ['a killed task starts again and fails', { ...KILLED, starts: 2 }, ['repeated']],
  ['a task survives the signal, finishes and fails', { ...KILLED, finishes: 1 }, ['wrong outcome']],
  ['a task fails without a signal', { ...KILLED, wasSignalled: false }, ['wrong outcome']],
  ['unfinished work is done', { wasSignalled: true, finishes: 0 }, ['unfinished']],
  ['a task that exits with 0 loses its try', { wasSignalled: true, finishes: 0, state: 'failed' }, ['wrong outcome']],
  ['a finished job fails', { kind: 'job', state: 'failed' }, ['wrong outcome']],
  ['a task starts again without a signal', { starts: 2 }, ['repeated']],
  ['a task finishes twice', { wasSignalled: true, starts: 3, finishes: 2 }, ['repeated']],
])('a stop after which %s', (_, work, kinds) => {
  expect(kindsOf(judgeStop({ ...FINISHED, ...work }))).toEqual(kinds);
});
