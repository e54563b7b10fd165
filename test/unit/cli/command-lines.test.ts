/** The commands that are printed for pasting keep the flags that have chosen the table. */
import { readdirSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { afterEach, beforeEach, describe, expect, test, vi } from 'vitest';
import { TenureError } from '../../../lib/base/errors.js';
import { packageRoot } from '../../../lib/base/package-root.js';
import { commandLine, withTableFlags } from '../../../lib/cli/output/command-lines.js';
import { explainError } from '../../../lib/cli/output/explain-error.js';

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
});
afterEach(() => vi.unstubAllEnvs());

describe('what variables have chosen', () => {
  beforeEach(() => {
    for (const [name, value] of Object.entries(VARIABLES)) vi.stubEnv(name, value);
  });

  test('is repeated as flags, unless a flag has overridden it', () => {
    expect(commandLine({}, 'job resume', ['nightly'])).toBe(`tenure job resume nightly ${ALL}`);
    expect(withTableFlags('`tenure ls`', { table: 'other' })).toBe(`\`tenure ls --table other ${REST}\``);
  });

  test("leaves out an endpoint's password", () => {
    vi.stubEnv('AWS_ENDPOINT_URL_DYNAMODB', 'http://ada:secret@127.0.0.1:1');
    expect(commandLine({}, 'ls', [])).toBe(`tenure ls ${ALL}`);
  });

  test('names the table of the printed command, which for a cell is the cells table', () => {
    expect(commandLine({ cell: 'shop' }, 'cell ls', [])).toBe(`tenure cell ls --table prod-cells ${REST}`);
    expect(withTableFlags('`tenure cell ls`', {})).toBe(`\`tenure cell ls --table prod-cells ${REST}\``);
    expect(withTableFlags('`tenure ls`', { cell: 'shop' })).toBe(`\`tenure ls ${ALL}\``);
  });
});

describe('a whole command', () => {
  test('has the flags, and quotes its arguments', () => {
    expect(commandLine(FLAGS, 'member up', ['shop', 'web 1'])).toBe(`tenure member up shop 'web 1' ${ALL}`);
    expect(commandLine({}, 'tasks', ['shop/sums'], ' --dead')).toBe('tenure tasks shop/sums --dead');
  });

  test('has the flags first if an argument looks like one', () => {
    expect(commandLine(FLAGS, 'task retry', ['shop/sums', '-x'])).toBe(`tenure task retry ${ALL} -- shop/sums -x`);
  });
});

describe('a command in a sentence', () => {
  test.for([
    ['See `tenure ls` and `tenure pools a`.', `See \`tenure ls ${ALL}\` and \`tenure pools a ${ALL}\`.`],
    ['`tenure table create --tasks --table work`', `\`tenure table create --tasks --table work ${REST}\``],
    ['`tenure cell repair`', `\`tenure cell repair --cell shop ${ALL}\``],
    ['`tenure cell ls`', `\`tenure cell ls ${ALL}\``],
  ])('gets the flags that it lacks, once: %s', ([text, expected]) => {
    const options = { ...FLAGS, cell: 'shop' };
    expect(withTableFlags(text!, options)).toBe(expected);
    expect(withTableFlags(expected!, options)).toBe(expected);
  });

  test.for(['`tenure run` needs process groups', 'See `tenure table print`.', 'Use `tenure/testing`.'])(
    'is left as it is if it is only a name: %s',
    (text) => expect(withTableFlags(text, FLAGS)).toBe(text),
  );

  test("gets them in the library's errors, and in the explanation of a missing table", () => {
    const where = { tableName: 'prod', place: 'in eu-west-1', flags: FLAGS };
    const busy = new TenureError('Busy', 'Run `tenure job abandon nightly`.');
    expect(explainError(busy, where).message).toBe(`Run \`tenure job abandon nightly ${ALL}\`.`);
    const missing = Object.assign(new Error('Not found'), { name: 'ResourceNotFoundException' });
    expect(explainError(missing, where).message).toContain(`\`tenure table create ${ALL}\``);
  });
});

describe('the source', () => {
  const COMMAND = /tenure [a-z]/;
  const COMMENT_OR_EXAMPLE = /^\s*(\/?\*|\/\/)|^\s*\$ |\$ tenure /;
  /** Within a string, which is where `withTableFlags()` finds it. */
  const IN_BACKTICKS = /\\`tenure [a-z]|^[^`]*['"].*`tenure [a-z]/;
  const HAS_FLAGS = /tableFlags|\$\{(target|flags)\}/;
  /** Files whose commands use no table, or that build commands for others. */
  const EXEMPT = /(command-lines|tables|find-command|completion|completion-scripts|aws-hosts|endpoint)\.ts$/;

  test('prints no command that would lose its table', () => {
    const lines = ['lib/cli', 'lib/console'].flatMap((folder) =>
      readdirSync(join(packageRoot(), folder), { recursive: true, encoding: 'utf8' })
        .filter((file) => /\.(ts|js|html)$/.test(file) && !EXEMPT.test(file))
        .flatMap((file) => readFileSync(join(packageRoot(), folder, file), 'utf8').split('\n')),
    );
    const commands = lines.filter((line) => COMMAND.test(line) && !COMMENT_OR_EXAMPLE.test(line));
    expect(commands.length).toBeGreaterThan(50);
    const bare = commands.filter((line) => !IN_BACKTICKS.test(line) && !HAS_FLAGS.test(line));
    // `termOf()` puts the name of the command in backticks.
    const faults = bare.filter((line) => !line.includes('termOf('));
    expect(faults, 'Use commandLine(), or put the command in backticks').toEqual([]);
  });
});
