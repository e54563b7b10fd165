/** The firings of cron expressions, against the local clock read minute by minute. */
import { describe, expect, test } from 'vitest';
import { calendarOf } from '../../../lib/jobs/calendar.js';

const MINUTE = 60_000;
const DAY = 86_400_000;

function firings(cron, timeZone, from, until) {
  const calendar = calendarOf({ cron, timeZone });
  const all = [];
  for (let at = calendar.nextAfter(from - 1); at < until; at = calendar.nextAfter(at)) all.push(at);
  return all;
}

const iso = (times) => times.map((time) => new Date(time).toISOString().slice(0, 16));

/** Each minute of the two days around a change of the clocks, with its local time as if that were UTC. */
function minutesAround(timeZone, day) {
  const format = new Intl.DateTimeFormat('sv', { timeZone, dateStyle: 'short', timeStyle: 'medium' });
  return Array.from({ length: 2 * 1_440 }, (_, n) => {
    const at = Date.parse(day) - DAY / 2 + n * MINUTE;
    return { at, local: Date.parse(`${format.format(at).replace(' ', 'T')}Z`) };
  });
}

describe.each([
  ['Europe/London', '2027-03-28'],
  ['Europe/London', '2027-10-31'],
  ['America/New_York', '2027-03-14'],
  ['America/New_York', '2027-11-07'],
  ['America/Santiago', '2027-09-05'], // skips midnight
  ['America/Santiago', '2027-04-04'],
  ['Australia/Lord_Howe', '2027-10-02'], // by half an hour
  ['Australia/Lord_Howe', '2027-04-03'],
  ['America/Nuuk', '2027-03-28'], // skips the last hour of a day
])('%s around %s', (timeZone, day) => {
  const minutes = minutesAround(timeZone, day);
  const [from, until] = [minutes[1].at, minutes.at(-1).at + 1];

  test.each([
    ['0 0 * * *', (h, m) => h === 0 && m === 0],
    ['30 1 * * *', (h, m) => h === 1 && m === 30],
    ['15 2,23 * * *', (h, m) => (h === 2 || h === 23) && m === 15],
    ['0 */2 * * *', (h, m) => h % 2 === 0 && m === 0],
    ['*/20 1-2 * * *', (h, m) => (h === 1 || h === 2) && m % 20 === 0],
  ])('%s runs each local time once', (cron, matches) => {
    const expected = [];
    let reached = minutes[0].local;
    for (const { at, local } of minutes) {
      for (; reached < local; reached += MINUTE) {
        const passed = new Date(reached + MINUTE);
        if (matches(passed.getUTCHours(), passed.getUTCMinutes()) && expected.at(-1) !== at) expected.push(at);
      }
    }
    expect(iso(firings(cron, timeZone, from, until))).toEqual(iso(expected));
    const calendar = calendarOf({ cron, timeZone });
    for (const { at } of minutes.filter(({ at }, n) => n % 25 === 0 && at >= expected[0])) {
      expect(calendar.latestAt(at)).toBe(expected.findLast((firing) => firing <= at));
    }
  });

  test('a job for every hour neither pauses nor doubles', () => {
    const expected = minutes.filter(({ at, local }) => at >= from && local % (30 * MINUTE) === 0).map(({ at }) => at);
    expect(iso(firings('*/30 * * * *', timeZone, from, until))).toEqual(iso(expected));
  });
});

test('midnight in London comes 365 times a year', () => {
  expect(firings('@daily', 'Europe/London', Date.UTC(2027, 0), Date.UTC(2028, 0))).toHaveLength(365);
});

test('the latest firing includes its own instant, and nothing before it', () => {
  const { latestAt } = calendarOf({ cron: '0 3 * * *' });
  const three = Date.UTC(2027, 0, 2, 3);
  expect([-1, 0, 999, 1_200].map((ms) => latestAt(three + ms))).toEqual([three - DAY, three, three, three]);
});

test.each([
  ['0 9 * * MON-FRI', ['2027-01-04T09:00', '2027-01-05T09:00']],
  ['  0  9 * * 1 ', ['2027-01-04T09:00', '2027-01-11T09:00']],
  ['5/30 0 2 * *', ['2027-01-02T00:05', '2027-01-02T00:35']],
  ['0 0 9 ? * MON', ['2027-01-04T09:00', '2027-01-11T09:00']],
  ['0 9 * * 7', ['2027-01-03T09:00', '2027-01-10T09:00']],
  ['0 9 * jan sat-sun', ['2027-01-02T09:00', '2027-01-03T09:00']],
  ['0 9 5 * MON', ['2027-01-04T09:00', '2027-01-05T09:00']],
  ['0 9 */2 * MON', ['2027-01-03T09:00', '2027-01-04T09:00']],
  ['0 9 */1 * MON', ['2027-01-04T09:00', '2027-01-11T09:00']],
  ['0 9 5 * */1', ['2027-01-05T09:00', '2027-02-05T09:00']],
  ['0 0 9 1-7 * +MON', ['2027-01-04T09:00', '2027-02-01T09:00']],
  ['0 0 L * *', ['2027-01-31T00:00', '2027-02-28T00:00']],
  ['@monthly', ['2027-02-01T00:00', '2027-03-01T00:00']],
  ['cron(0 9 ? * 2 *)', ['2027-01-04T09:00', '2027-01-11T09:00']],
  ['cron(0 9 ? * 6L *)', ['2027-01-29T09:00', '2027-02-26T09:00']],
  ['cron(0 23-0 ? * * *)', ['2027-01-02T00:00', '2027-01-02T23:00']],
  ['cron(0 9 ? * L *)', ['2027-01-02T09:00', '2027-01-09T09:00']],
  ['cron(0 9 ? * 3#2 *)', ['2027-01-12T09:00', '2027-02-09T09:00']],
  ['cron(0/30 9 3W * ? 2027)', ['2027-01-04T09:00', '2027-01-04T09:30']],
])('%j', (cron, expected) => {
  expect(iso(firings(cron, undefined, Date.UTC(2027, 0, 2), Date.UTC(2027, 2, 2)).slice(0, 2))).toEqual(expected);
});

test.each([
  [{ cron: '* * * *' }, 'must have 5 fields'],
  [{ cron: '' }, 'must have 5 fields'],
  [{ cron: 5 }, 'must be a string'],
  [{ cron: '0 25 * * *' }, 'hour: 25'],
  [{ cron: '0 0 30 2 *' }, 'a date that does not exist'],
  [{ cron: '0 12 * * ? *' }, 'write "cron(0 12 * * ? *)"'],
  [{ cron: 'cron(0 12 * * *)' }, 'must have 6 fields'],
  [{ cron: '0 0 9 1-7 * MON' }, 'write the weekday as "+MON"'],
  [{ cron: 'cron(0 9 1-7 * MON *)' }, 'a day or a weekday, but not both'],
  [{ cron: '03:00' }, 'cannot be a date or a time'],
  [{ cron: 'rate(5 minutes)' }, 'as a period'],
  [{ cron: 'CRON_TZ=Europe/Paris 0 3 * * *' }, 'time zone as its own option'],
  [{ cron: '@reboot' }, 'is not valid'],
])('%j is refused with an example', (schedule, message) => {
  expect(() => calendarOf(schedule)).toThrow(message);
  expect(() => calendarOf(schedule)).toThrow('Examples: "30 3 * * 1-5"');
});

test.each([
  [{ cron: '@daily', timeZone: 'Europe/Londn' }, 'such as "Europe/London"'],
  [{ cron: '@daily', timeZone: 'BST' }, 'such as "Europe/London"'],
  [{ cron: '@daily', timeZone: '+01:00' }, 'such as "Europe/London"'],
  [{ cron: '@daily', periodMs: 1 }, 'both are given'],
  [{ periodMs: DAY, timeZone: 'Europe/London' }, '`timeZone` needs `cron`'],
])('%j is refused', (schedule, message) => {
  expect(() => calendarOf(schedule)).toThrow(message);
});
