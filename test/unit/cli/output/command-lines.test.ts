/** The commands that are printed for pasting keep the flags that have chosen the table. */

import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, onTestFinished, test, vi } from 'vitest';
import { advised, advisedForCell, NO_TARGET, withTarget } from '../../../../lib/base/advised-command.js';
import { TenureError } from '../../../../lib/base/errors.js';
import { packageRoot } from '../../../../lib/base/package-root.js';
import { commandLine, targetOf } from '../../../../lib/cli/output/command-lines.js';
import { explainError } from '../../../../lib/cli/output/explain-error.js';

const FLAGS = { table: 'prod', profile: 'on call', region: 'eu-west-1', endpoint: 'http://127.0.0.1:1' };
const REST = "--profile 'on call' --region eu-west-1 --endpoint http://127.0.0.1:1";
const ALL = `--table prod ${REST}`;

const VARIABLES = {
  TENURE_TABLE: FLAGS.table,
  AWS_PROFILE: FLAGS.profile,
  AWS_REGION: FLAGS.region,
  AWS_ENDPOINT_URL_DYNAMODB: FLAGS.endpoint,
};

beforeEach(() => {
  for (const name of [...Object.keys(VARIABLES), 'AWS_ENDPOINT_URL']) vi.stubEnv(name, undefined);
  for (const name of ['AWS_CONFIG_FILE', 'AWS_SHARED_CREDENTIALS_FILE']) vi.stubEnv(name, '/nonexistent');
});
afterEach(() => vi.unstubAllEnvs());

describe('what variables have chosen', () => {
  beforeEach(() => {
    for (const [name, value] of Object.entries(VARIABLES)) vi.stubEnv(name, value);
  });

  test('is repeated as flags, unless a flag has overridden it', () => {
    expect(commandLine({}, 'job resume', ['nightly'])).toBe(`tenure job resume nightly ${ALL}`);
    expect(commandLine({ table: 'other' }, 'ls', [])).toBe(`tenure ls --table other ${REST}`);
  });

  test("leaves out an endpoint's password", () => {
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', 'http://ada:secret@127.0.0.1:1');
    expect(commandLine({}, 'ls', [])).toBe(`tenure ls ${ALL}`);
  });

  test('names the table of the printed command, which for a cell is the cells table', () => {
    expect(commandLine({ cell: 'shop' }, 'cell ls', [])).toBe(`tenure cell ls --table prod-cells ${REST}`);
  });

  test('leaves out an endpoint that the SDK ignores', () => {
    vi.stubEnv('AWS_IGNORE_CONFIGURED_ENDPOINT_URLS', 'true');
    expect(commandLine({}, 'ls', [])).not.toContain('--endpoint');
  });
});

test("a profile's Region and endpoint are repeated, because another shell's variables would override them", () => {
  const folder = mkdtempSync(join(tmpdir(), 'tenure-profiles-'));
  onTestFinished(() => rmSync(folder, { recursive: true }));
  const config = [
    '[default]\nregion = us-west-2 # home',
    '[profile a]\nregion=eu-north-1\nendpoint_url = http://127.0.0.1:2\ns3 =\n  region = nested',
    '[profile b]\nendpoint_url = http://127.0.0.1:3\nservices = own',
  ];
  writeFileSync(join(folder, 'config'), config.join('\n'));
  vi.stubEnv('AWS_CONFIG_FILE', join(folder, 'config'));
  expect([undefined, 'a', 'b'].map((profile) => commandLine({ profile }, 'ls', []))).toEqual([
    'tenure ls --table tenure --region us-west-2',
    'tenure ls --table tenure --profile a --region eu-north-1 --endpoint http://127.0.0.1:2',
    'tenure ls --table tenure --profile b',
  ]);
});

describe('a whole command', () => {
  test('has the flags, and quotes its arguments', () => {
    expect(commandLine(FLAGS, 'member up', ['shop', 'web 1'])).toBe(`tenure member up shop 'web 1' ${ALL}`);
    expect(commandLine({}, 'tasks', ['shop/sums'], ' --dead')).toBe('tenure tasks shop/sums --dead --table tenure');
  });

  test('has the flags first if an argument looks like one', () => {
    expect(commandLine(FLAGS, 'task retry', ['shop/sums', '-x'])).toBe(`tenure task retry ${ALL} -- shop/sums -x`);
  });
});

describe('an advised command', () => {
  const commands = () => [advised('ls'), advisedForCell('repair'), advisedForCell('delete', { cell: 'c', table: 't' })];

  test("has the running command's flags, unless its message is about another cell or table", async () => {
    const later = async () => {
      await Promise.resolve();
      return commands();
    };
    expect(await withTarget(targetOf({ ...FLAGS, cell: 'shop' }), later)).toEqual([
      `\`tenure ls ${ALL}\``,
      `\`tenure cell repair --cell shop ${ALL}\``,
      `\`tenure cell delete --cell c --table t ${REST}\``,
    ]);
  });

  test('has what its message knows, outside the CLI', () => {
    expect(commands()).toEqual(['`tenure ls`', '`tenure cell repair`', '`tenure cell delete --cell c --table t`']);
  });

  test('names no cell of a table if the data is in a file', () => {
    expect(withTarget(NO_TARGET, commands).at(-1)).toBe('`tenure cell delete`');
  });
});

describe('the explanation of an error', () => {
  const where = { tableName: 'prod', place: 'in eu-west-1', flags: FLAGS };

  test('has the flags in its own commands', () => {
    const missing = Object.assign(new Error('Not found'), { name: 'ResourceNotFoundException' });
    expect(explainError(missing, where).message).toContain(`\`tenure table create ${ALL}\``);
    const ofCell = { ...where, tableKind: 'cells', flags: { ...FLAGS, cell: 'shop' } } as const;
    expect(explainError(missing, ofCell).message).toContain(`\`tenure cell repair --cell shop ${ALL}\``);
  });

  test("leaves a user's text as it is", () => {
    const message = 'Paused because: run `tenure failover billing` on staging.';
    expect(explainError(new TenureError('Busy', message), where).message).toBe(message);
  });
});

describe('the source', () => {
  const COMMENT_OR_EXAMPLE = /^\s*(\/?\*|\/\/)|^\s*\$ |\$ tenure /;
  const HAS_FLAGS = /(table|advised)Flags|\$\{(target|flags)\}|termOf\(/;
  /** Pasted, these use no table, or are refused for lack of an argument or of `--cell`. */
  const ONLY_A_NAME =
    /tenure (table print.*|(cell (?!ls)[a-z]+( --[a-z-]+)?|run|work|dev|serve( --file)?|history|pause|submit|job pause|once (run|status)|cell)\\?[`'])/g;
  /** Their commands use no table, are for a deployed one, or are built for others. */
  const EXEMPT =
    /^cloud|(advised-command|import\/source|find-command|completion|completion-scripts|aws-hosts|endpoint|keyspace|database)\.ts$/;
  /** The help is about no table. */
  const HELP =
    /\.(description|summary|option|requiredOption|argument|addOption|addHelpText)\((?:[^\n]*\),?;?\n|.*?\n\s*\))/gs;

  test('prints no command that would lose its table', () => {
    const folder = join(packageRoot(), 'lib');
    const lines = readdirSync(folder, { recursive: true, encoding: 'utf8' })
      .filter((file) => /\.(ts|js|html)$/.test(file) && !EXEMPT.test(file))
      .flatMap((file) => readFileSync(join(folder, file), 'utf8').replace(HELP, '\n').split('\n'));
    const commands = lines.filter((line) => /(`|: )tenure [a-z]/.test(line) && !COMMENT_OR_EXAMPLE.test(line));
    expect(commands.length).toBeGreaterThan(20);
    const bare = commands.filter(
      (line) => /(`|: )tenure [a-z]/.test(line.replace(ONLY_A_NAME, '')) && !HAS_FLAGS.test(line),
    );
    expect(bare, 'Use commandLine() or advised()').toEqual([]);
  });
});
