/** Which run each test file belongs to, and which files have changed. */
import { execFileSync } from 'node:child_process';
import { readdirSync } from 'node:fs';
import { join, sep } from 'node:path';
import { tableAt } from '../support/markers.mjs';
import { ROOT } from './steps.mjs';

const under = (folder, ...names) => names.map((name) => `${folder}/${name}`);

/** A file belongs to the run that lists the longest prefix of its path below `test`. */
export const TESTS = {
  quick: ['unit/', 'smoke/failover', 'contract/lease/contract'],
  gate: [
    ...['simulation/', 'contract/', 'compat/', 'smoke/'],
    ...under('integration', 'base/', 'dynamo/', 'lease/', 'election/', 'serverless/', 'recipes/', 'cloud/', 'package/'),
    ...under('integration/cli', 'run', 'job', 'shutdown', 'signal-to-all'),
    ...under('integration/http', 'leases', 'locks'),
    ...under('integration/forward', 'at-most-once', 'drain', 'traffic'),
    ...under('integration/tasks', 'cluster/', 'workforce/'),
  ],
  cells: ['simulation/cells/', 'integration/cells/'],
  tasks: [
    ...under(
      'simulation/tasks',
      'cluster/simulation',
      'shards/simulation',
      'workforce/simulation',
      'workforce/crash-spread',
      'workforce/load',
      'workforce/scoreboard',
    ),
    'integration/tasks/',
    'integration/tasks/workforce/processes',
  ],
  locks: ['simulation/lock-scoreboard/'],
  postgres: ['integration/postgres/', 'compat/postgres-fence'],
  forward: ['integration/forward/', 'compat/forward'],
  tools: [
    'simulation/console/',
    'integration/package/file-tracing',
    ...under('integration', 'cli/', 'http/', 'console/', 'demo/', 'local/', 'permissions/', 'simulation/'),
  ],
  languages: ['integration/languages/'],
  aws: [
    ...under(
      'integration/cloud',
      'account-run',
      'alarm-descriptions',
      'bundles',
      'job-catch-up',
      'keys',
      'nag',
      'native-addons',
      'template-inputs',
      'work-bundling',
    ),
    'integration/serverless/runtime',
  ],
  docs: ['simulation/docs/', 'integration/docs/', 'integration/examples/'],
  harness: ['integration/support/', 'unit/nemesis/', 'unit/account/'],
  upgrade: ['robustness/outcomes/generated'],
  robustness: ['robustness/'],
  // These run the last release beside the working tree.
  releases: [
    'robustness/mixed-',
    'robustness/outcomes/mixed-',
    ...under(
      'compat',
      'checkpoint',
      'container-run',
      'held-run',
      'mixed-lanes',
      'mixed-pause',
      'rotation',
      'waiter-hint',
    ),
  ],
  outcomes: ['robustness/outcomes/'],
};

const LONGEST_FIRST = Object.entries(TESTS)
  .flatMap(([run, prefixes]) => prefixes.map((prefix) => ({ run, prefix: `test/${prefix}` })))
  .toSorted((a, b) => b.prefix.length - a.prefix.length);

/** @param {string} file a path from the root @returns {string | undefined} */
export const runOf = (file) => LONGEST_FIRST.find(({ prefix }) => file.startsWith(prefix))?.run;

export const TEST_FILES = readdirSync(join(ROOT, 'test'), { recursive: true, encoding: 'utf8' })
  .filter((file) => file.endsWith('.test.ts'))
  .map((file) => `test/${file.replaceAll(sep, '/')}`)
  .sort();

const COMPUTING = [
  /^test\/(unit|simulation)\//,
  /^test\/integration\/(\w+\/)?cloud\//,
  /^test\/integration\/languages\/generated\//,
  /^test\/compat\/(comparison|interfaces|waiter-hint)/,
  /^test\/smoke\/synthesis/,
  /^test\/robustness\/outcomes\/(generated|mixed-firings)/,
];

/** Whether a test file keeps a core busy, and so must not run beside those that wait for real leases. */
export const isComputing = (file) => COMPUTING.some((pattern) => pattern.test(file));

const git = (...args) => execFileSync('git', args, { cwd: ROOT, encoding: 'utf8', stdio: 'pipe' }).trim();

/** The files that differ between a commit and the working tree, including new ones. A renamed file has both its names. */
export function changedSince(commit) {
  try {
    const changed = git('diff', '--name-only', '--no-renames', '--end-of-options', `${commit}^{commit}`, '--');
    return [changed, git('ls-files', '--others', '--exclude-standard')].flatMap((list) => list.match(/.+/g) ?? []);
  } catch (cause) {
    throw new Error(`${commit} is not a commit of this clone. If it is shallow: git fetch --unshallow`, { cause });
  }
}

/** The commit in the last row of the table of releases. @returns {string} */
export function lastRelease() {
  return [...tableAt('releases').matchAll(/^\| \d[\d.]* \| `([0-9a-f]{7,})` \|$/gm)].at(-1)[1];
}
