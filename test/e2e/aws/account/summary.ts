/** The closing report of the run for an account, which is safe to paste into a public issue. */
import { homedir, hostname, tmpdir, userInfo } from 'node:os';
import { formatSeconds } from '../../../../lib/base/durations.js';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { type Line, type Timed, totalsOf } from '../report.js';

const MAX_DETAIL = 600;
const LABELS = { passed: 'passed   ', failed: 'FAILED   ', unchecked: 'unchecked' };

/** Secret keys, session tokens and signatures. */
const SECRET = /(?<![\w/+-])[A-Za-z0-9/+]{40,}={0,2}(?![\w/+-])/g;

/** In this order: an earlier pattern may contain a later one. */
const PATTERNS: readonly (readonly [RegExp, string])[] = [
  [/(arn:[\w-]+:(?:iam|sts|organizations)::)\d{12}:[^\s"'`]+/g, '$1<identity>'],
  [/\b[a-z][a-z0-9+]*:\/\/[^\s"'`]+/gi, '<url>'],
  [/[\w-]+\.lambda-url\.[\w.-]+|[\w.-]+\.(?:internal|local)\b|(?<=ENOTFOUND |EAI_AGAIN )[\w.-]+/g, '<host>'],
  [SECRET, '<secret>'],
  [/(?<![\w:/.*<>-])(?:\/[\w@.~+-]+){2,}|\b[A-Z]:\\[^\s"'`]+/g, '<path>'],
  [/[\w.+-]+@[\w-]+(?:\.[\w-]+)*\.[a-z]{2,}/gi, '<address>'],
  [/\b(?:AKIA|ASIA|AROA|AIDA)[A-Z0-9]{12,}/g, '<key>'],
  [/(?<!\d)\d{12}(?!\d)/g, '<account>'],
  [/\b\d{1,3}(?:\.\d{1,3}){3}\b|(?:\b[0-9a-f]{1,4}:){7}[0-9a-f]{1,4}\b|\b[0-9a-f:]+::[0-9a-f:]*[0-9a-f]\b/g, '<ip>'],
];

/** The names of this machine and its user, and the credentials in the environment. */
export function privateWords(env: NodeJS.ProcessEnv): string[] {
  const settings = ['AWS_PROFILE', 'AWS_ACCESS_KEY_ID', 'AWS_SECRET_ACCESS_KEY', 'AWS_SESSION_TOKEN'];
  const folders = [packageRoot(), homedir(), tmpdir()].filter((folder) => folder.length > 1);
  return [...folders, hostname(), userName(), ...settings.map((name) => env[name] ?? '')].filter(Boolean);
}

function userName(): string {
  try {
    return userInfo().username;
  } catch {
    return ''; // a container's user may have no name
  }
}

/**
 * Removes whatever identifies an account, a person or a machine, or gives access.
 * @param templates the text of the stacks' templates, whose logical ids and paths look like secrets
 */
export function redact(text: string, words: readonly string[], templates = ''): string {
  let safe = text;
  for (const word of [...words].sort((a, b) => b.length - a.length)) {
    const literal = word.replace(/[^\w]/g, '\\$&');
    // With the rest of a path that starts with it.
    safe = safe.replace(
      new RegExp(`(?<![A-Za-z0-9])${literal}(?![A-Za-z0-9])(?:[/\\\\][^\\s"'\`]*)?`, 'g'),
      '<private>',
    );
  }
  const unlessKnown = (match: string) => (templates.includes(match) ? match : '<secret>');
  for (const [pattern, replacement] of PATTERNS) {
    safe = pattern === SECRET ? safe.replace(pattern, unlessKnown) : safe.replace(pattern, replacement);
  }
  return safe;
}

/** One line for each check, under the name of its part. */
export function summarise(
  heading: string,
  parts: ReadonlyMap<string, readonly Line[]>,
  words: readonly string[],
  { templates = '', times = [] }: { templates?: string; times?: readonly Timed[] } = {},
): string {
  // A check's name keeps the private words: a user called `test` or `run` would garble it, and so be revealed.
  const lineOf = ({ outcome, what, detail }: Line) => {
    const withoutFrames = detail?.replace(/\n\s+at .*/g, '').replace(/\s+/g, ' ');
    const more = withoutFrames === undefined ? '' : `: ${shorten(redact(withoutFrames, words, templates))}`;
    return `  ${LABELS[outcome]}  ${redact(what.replace(/\s+/g, ' '), [])}${more}`;
  };
  const sections = [...parts].flatMap(([name, lines]) => [name, ...lines.map(lineOf)]);
  const measured = times.map(({ what, ms }) => `time  ${redact(what, [])}: ${formatSeconds(ms, 2)}`);
  return [heading, ...sections, ...measured, totalsOf([...parts.values()].flat())].join('\n');
}

/** Keeps both ends, because AWS and the CDK put the cause last. */
function shorten(text: string): string {
  return text.length <= MAX_DETAIL ? text : `${text.slice(0, MAX_DETAIL / 2)} ... ${text.slice(-MAX_DETAIL / 2)}`;
}
