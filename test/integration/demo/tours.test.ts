/** The tours of `npm start` that show more than an election run to their ends, side by side: most of the time they wait for leases. */
import { describe, expect, test } from 'vitest';
import { until } from '../../support/until.js';
import { isGone } from '../local/helpers.js';
import { start } from './npm-start.js';

describe.concurrent('a tour', () => {
  test('members are killed and paused, others join, and each task has one result', async (context) => {
    const tour = start(context, '--cluster', '--tour', '--tasks', '50', '--lease', '4000', '--engine', 'dynoxide');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const steps = [
      /all are members, and (\w+) leads/,
      /has divided the work into lanes: (\w+ \d+(, )?){4}/,
      /(\w+) \(process \d+\) is killed with/,
      /the others go on, and have its lanes now/,
      /(\w+), leader of term \d+, is paused/,
      /(\w+) leads term \d+, after [\d,]+ ms/,
      /emil and fay are members/,
      /is a member again/,
      /\(process \d+\), leader of term \d+, is killed with/,
      /Counted from the table/,
      /50 tasks, 50 results, 50 payments, each booked once: 2 processes killed/,
    ];
    let rest = tour.output;
    for (const step of steps) {
      expect(rest, tour.output).toMatch(step);
      rest = rest.slice(rest.search(step) + 1);
    }
    const pids = [...tour.output.matchAll(/\(process (\d+)\)/g)].map(([, pid]) => Number(pid));
    await until('all processes to be gone', () => pids.every(isGone));
  });

  test("a stock client's election outlives its gateway, and a dead leader is followed by the next", async (context) => {
    const tour = start(context, '--cell', '--lease', '6000', '--engine', 'dynoxide');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const said = tour.output;
    const [, leader] = /(\w+) leads: no node is before candidate-0000000000/.exec(said)!;
    expect(said).toMatch(new RegExp(`gateway \\d \\(process \\d+\\), which serves ${leader}, is killed`));
    expect(said).toMatch(new RegExp(`${leader} is connected to gateway \\d after .*: the same session, the same node`));
    expect(said).toMatch(
      new RegExp(`3 sessions were opened, \\d went on at another gateway, 1 expired; ${leader}, then \\w+ led`),
    );
    const watches = said.match(/watches: .*/g)!.map((line) => line.match(/\d(?= at gateway)/g)!.map(Number));
    expect(watches.map((counts) => counts.reduce((sum, count) => sum + count))).toEqual([2, 2, 1]);
    const pids = [...said.matchAll(/\(process (\d+)\)/g)].map(([, pid]) => Number(pid));
    expect(pids.length).toBeGreaterThanOrEqual(6);
    await until('all processes to be gone', () => pids.every(isGone));
  });
});
