import { expect, test } from 'vitest';
import { ErrorSummary } from '../../../../../lib/cli/commands/tasks/error-summary.js';

function summaryOf(output: string): string {
  const summary = new ErrorSummary();
  for (const line of output.split('\n')) summary.add(line);
  return summary.text();
}

const LOG = 'processed a row of the input\n'.repeat(500);
const NODE_FRAMES = '    at charge (/app/job.js:1:27)\n    at node:internal/main/run_main_module:36:49\n'.repeat(5);
const JAVA_FRAMES = '\tat com.shop.Billing.charge(Billing.java:12)\n'.repeat(200);
const GOROUTINE =
  'goroutine 1 [running]:\nmain.(*Shop).charge(0x1, {0x2})\n\t/app/main.go:8 +0x25\ncreated by main.main\n\n';
const TRACEBACK = `Traceback (most recent call last):\n${'  File "job.py", line 2, in f\n    raise OSError(x)\n'.repeat(50)}`;

test.each([
  ['Node', `/app/job.js:1\nthrow error;\n^\n\nError: declined\n${NODE_FRAMES}\nNode.js v22.1.0\n`, 'Error: declined'],
  ['Node, in colour', 'Declined: no funds\n\u001b[90m    at f (node:x:1:1)\u001b[39m\n', 'Declined: no funds'],
  ['Node, with several lines', `AssertionError: differ\n\n1 !== 2\n${NODE_FRAMES}`, 'AssertionError: differ\n1 !== 2'],
  [
    'Node, with properties and a cause',
    `TypeError: fetch failed\n${NODE_FRAMES}${'  field: 1,\n'.repeat(300)}  [cause]: Error: refused\n${NODE_FRAMES}  }\n}\n`,
    'TypeError: fetch failed\n[cause]: Error: refused',
  ],
  [
    'Java',
    `Exception in thread "main" shop.Declined: no funds\n${JAVA_FRAMES}Caused by: java.io.IOException: reset\n${JAVA_FRAMES}\t... 3 more\n`,
    'Exception in thread "main" shop.Declined: no funds\nCaused by: java.io.IOException: reset',
  ],
  [
    'Go',
    `panic: declined\n[signal SIGSEGV]\n\n${GOROUTINE.repeat(40)}exit status 2\n`,
    'panic: declined\n[signal SIGSEGV]',
  ],
  [
    'Python',
    `${TRACEBACK}KeyError: 1\n\nDuring handling:\n\n${TRACEBACK}shop.Declined: no funds\n`,
    'shop.Declined: no funds',
  ],
  [
    'Ruby',
    "job.rb:1:in 'f': declined (RuntimeError)\n\tfrom job.rb:2:in 'g'\n",
    "job.rb:1:in 'f': declined (RuntimeError)",
  ],
])('the summary of a stack trace is its message: %s', (_, output, message) => {
  expect(summaryOf(output)).toBe(message);
  expect(summaryOf(`Error: handled\n${NODE_FRAMES}${LOG}${output}`)).toBe(message);
});

test('a long message keeps its start', () => {
  const message = `Error: declined ${'x'.repeat(2000)}`;
  expect(summaryOf(`${LOG}${message}\n${NODE_FRAMES}`)).toBe(message.slice(0, 960));
});

test('output after a stack trace shares the room with its message', () => {
  const summary = summaryOf(`Error: declined ${'x'.repeat(2000)}\n${NODE_FRAMES}${LOG}disk full\n`);
  expect(summary).toMatch(/^Error: declined x+\n.*disk full$/s);
  expect(summary).toHaveLength(361);
});

test('without a stack trace, the summary is the end of the output, in whole characters', () => {
  expect(summaryOf(`${LOG}  disk full\n`)).toBe(`${LOG}  disk full`.slice(-360).trim());
  expect(summaryOf(`${'😀'.repeat(500)}!`)).toBe(`${'😀'.repeat(179)}!`);
  expect(summaryOf('')).toBe('');
});
