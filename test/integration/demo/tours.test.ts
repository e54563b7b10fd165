/** Runs the Lambda, cluster and cell tours to completion. Two run at a time: they mostly wait for leases, but each has many processes. */
import { mkdtempSync, readdirSync, readFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { describe, expect, test } from 'vitest';
import { eventsOf, FAILOVER } from '../../support/lambda-story.js';
import { ON_LINUX } from '../../support/skips.js';
import { until } from '../../support/until.js';
import { isDead, isGone } from '../local/helpers.js';
import { start, startAtTerminal, startWithConflicts } from './npm-start.js';

/** For each line that counts watches, their sum over the gateways. */
const watchTotals = (output: string) =>
  (output.match(/watches: .*/g) ?? []).map((line) =>
    line.match(/\d(?= at gateway)/g)!.reduce((sum, count) => sum + Number(count), 0),
  );

async function untilFunctionsGone(log: string): Promise<void> {
  const pids = [...log.matchAll(/cold start in process (\d+)/g)].map(([, pid]) => Number(pid));
  expect(pids.length).toBeGreaterThanOrEqual(3);
  await until('the functions to be gone', () => pids.every(isGone));
}

describe('a tour', () => {
  test.concurrent('a function crashes, and the failover is told once, in causal order', async (context) => {
    const tour = start(context, '--lambda', '--lease', '8000');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const story = tour.out;
    const events = eventsOf(story);
    const subjects = events.map(({ subject }) => subject);
    const counts = subjects.filter((subject) => subject.startsWith('counted'));
    expect(subjects, story).toEqual(['tick', 'term 1', ...counts.slice(0, -1), ...FAILOVER, counts.at(-1)]);
    expect(counts.length).toBeGreaterThan(1);
    const times = events.map(({ seconds }) => seconds);
    expect(times).toEqual([...times].sort((a, b) => a - b));
    expect(story.match(/term \d+/g)).toEqual(['term 1', 'term 2']);

    // The last line names the full log, which has each time of the story.
    const path = /\S+$/.exec(story.trimEnd())![0];
    const log = readFileSync(path, 'utf8');
    for (const seconds of times) expect(log).toContain(` ${seconds.toFixed(1)} s]`);
    const [, failover] = /leads term 2 .*\(\+(.*)\)/.exec(log)!;
    expect(story.slice(story.indexOf('SIGKILL')).match(/\d[\d,.]* m?s\b(?!\])/g)).toEqual([failover]);
    expect(story.split('\n').filter((line) => line.length > 100 && line !== path)).toEqual([]);
    await untilFunctionsGone(log);
  });

  test.concurrent('at a terminal, the Lambda story is paced, and Ctrl-C ends it', ON_LINUX, async (context) => {
    const folder = mkdtempSync(join(tmpdir(), 'terminal-'));
    const terminal = startAtTerminal(context, { TMPDIR: folder }, '--lambda', '--lease', '120000');
    const readLog = () => {
      const own = readdirSync(folder).find((name) => name.startsWith('tenure-tour-'))!;
      return readFileSync(join(folder, own, 'full.log'), 'utf8');
    };
    await until('the crash', () => readLog().includes('SIGKILL'));
    expect(terminal.output).not.toContain('term 1');
    const pressEnter = () => {
      terminal.child.stdin!.write('\r');
      return terminal.output.includes('SIGKILL');
    };
    // Without the key, the story needs about twice this limit.
    await until('Enter to bring the story to the crash', pressEnter, { limitMs: 20_000 });
    terminal.child.stdin!.write('\x03');
    expect(await terminal.closed, terminal.output).toEqual({ code: 0, signal: null });
    expect(terminal.output).toContain('full.log');
    await untilFunctionsGone(readLog());
    await until('the engine to be gone', () => isDead(/http:[\d/.:]+\d/.exec(terminal.output)![0]));
  });

  test.concurrent('members are killed and paused, others join, and each task has one result', async (context) => {
    const tour = await startWithConflicts(context, '--cluster', '--tour', '--tasks', '50', '--lease', '8000');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const steps = [
      /all have joined; (\w+) leads/,
      /has assigned the lanes: (\w+ \d+(, )?){4}/,
      /(\w+) \(process \d+\) is killed with/,
      /its guardian has released it/,
      /the other workers have taken over its lanes/,
      /(\w+), leader of term \d+, is paused/,
      /(\w+) leads term \d+, after [\d,]+ ms/,
      /emil and fay have joined/,
      /has rejoined/,
      /\(process \d+\), leader of term \d+, is killed with/,
      /Counted from the table/,
      /50 tasks, 50 results, 50 payments, each recorded once: 2 processes killed/,
    ];
    let rest = tour.output;
    for (const step of steps) {
      expect(rest, tour.output).toMatch(step);
      rest = rest.slice(rest.search(step) + 1);
    }
    const pids = [...tour.output.matchAll(/\(process (\d+)\)/g)].map(([, pid]) => Number(pid));
    await until('all processes to be gone', () => pids.every(isGone));
  });

  test.concurrent("a stock client's election survives its gateway, and a dead leader is replaced", async (context) => {
    const tour = start(context, '--cell', '--lease', '8000', '--engine', 'dynoxide');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const [, endpoint] = /engine: dynoxide .*on (http:\S+) .*as requested/.exec(tour.output) ?? [];
    expect(endpoint, tour.output).toBeDefined();
    await until('the engine to be gone', () => isDead(endpoint!));
    const said = tour.output;
    const [, leader] = /(\w+) leads: candidate-0000000000 is the lowest node/.exec(said)!;
    expect(said).toMatch(new RegExp(`gateway \\d \\(process \\d+\\), which serves ${leader}, is killed`));
    expect(said).toMatch(new RegExp(`${leader} is connected to gateway \\d after .*: the same session, the same node`));
    expect(said).toMatch(
      new RegExp(`3 sessions were opened, \\d moved to another gateway, 1 expired; ${leader}, then \\w+ led`),
    );
    expect(watchTotals(said)).toEqual([2, 2, 1]);
    const pids = [...said.matchAll(/\(process (\d+)\)/g)].map(([, pid]) => Number(pid));
    expect(pids.length).toBeGreaterThanOrEqual(6);
    await until('all processes to be gone', () => pids.every(isGone));
  });
});

describe('a tour of another protocol', () => {
  test.concurrent("an etcd client's election survives its gateway", async (context) => {
    const tour = start(context, '--cell', 'etcd', '--lease', '8000', '--engine', 'dynoxide');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const [, leader] = /(\w+) leads: its key is the oldest/.exec(tour.output)!;
    expect(tour.output).toMatch(new RegExp(`${leader} renews its lease through gateway \\d after .*: the same lease`));
    // No gateway is killed while a standby still waits for a response.
    expect(watchTotals(tour.output.slice(0, tour.output.indexOf('is killed')))).toEqual([2]);
    expect(watchTotals(tour.output)).toEqual([2, 2]);
    expect(tour.output).toMatch(new RegExp(`3 leases were granted .* 1 expired; ${leader}, then \\w+ led`));
  });

  test.concurrent("so does a Consul lock, and a dead leader leaves Eureka's registry", async (context) => {
    const tour = start(context, '--cell', 'registry', '--lease', '8000', '--engine', 'dynoxide');
    expect(await tour.closed, tour.output).toEqual({ code: 0, signal: null });
    const [, leader] = /(\w+) leads: its session holds/.exec(tour.output)!;
    expect(tour.output).toMatch(
      new RegExp(`${leader} renews its session through gateway \\d after .*: the same session`),
    );
    const all = ['ada', 'ben', 'cleo'].map((name) => `SHOP:${name}`);
    const listed = [...tour.output.matchAll(/passing lists (.*)/g)].map(([, ids]) => ids!.split(', '));
    expect(listed).toEqual([all, all.filter((id) => id !== `SHOP:${leader}`)]);
  });
});
