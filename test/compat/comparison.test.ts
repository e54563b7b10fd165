/** The comparisons report each kind of breaking change, and pass compatible ones. */
import { mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { Command, Option } from 'commander';
import { beforeAll, describe, expect, test } from 'vitest';
import { unexplained } from './accepted.js';
import { ROOT } from './builds.js';
import { modelOfCommands } from './interfaces/commands.js';
import { INTERFACES } from './interfaces/index.js';
import type { OpenApi, Schema } from './interfaces/schemas.js';
import { lastingParts, type Template } from './interfaces/stacks.js';
import { describeTypes } from './interfaces/types.js';
import { isListedRemoval, removedNames } from './removed-names.js';
import { breakingChanges, changedValues } from './shapes.js';
import { modelOfOutputs } from './stored/read.js';

describe('types', () => {
  const RELEASED = `
    export type Code = 'Lost' | 'Closed';
    export interface Options { name: string; leaseMs?: number | string }
    export interface Leader { term: number; next?: Leader }
    interface Events { elected: Leader; lost: Code }
    export declare class Election {
      constructor(options: Options);
      private secret: string;
      leader(): Promise<Leader>;
      on<E extends keyof Events>(event: E, listener: (term: number) => void): void;
    }`;
  const CASES: [change: string, from: string | RegExp, to: string, reported: string[]][] = [
    ['a removed export', 'export type Code', 'type Code', ['Code was removed']],
    [
      'a class that is now only a type',
      /export (declare class .*)/s,
      '$1 export type { Election };',
      ['Election was removed'],
    ],
    ['a removed method', 'leader()', 'holder()', ['Election.leader was removed']],
    ['a lost error code', " | 'Closed'", '', ['Code no longer has "Closed"']],
    ['a lost event', '; lost: Code', '', ['Election.on(1) no longer accepts "lost"']],
    ['a narrowed option', 'number | string', 'number', ['Options.leaseMs no longer accepts string']],
    ['an option that is now required', 'leaseMs?', 'leaseMs', ['Options.leaseMs is now required']],
    ['a new required option', 'name: string', 'name: string; id: string', ['Options.id is now required']],
    ['a new required parameter', 'leader()', 'leader(id: string)', ['Election.leader(1) is now required']],
    [
      'a changed primitive',
      '{ term: number',
      '{ term: string',
      ['Leader.term may now be string', 'Leader.term no longer has number'],
    ],
    ['a field that may be missing', '{ term:', '{ term?:', ['Leader.term may now be missing']],
    [
      'a result that may be undefined',
      '<Leader>',
      '<Leader | undefined>',
      ['Election.leader()<> may now be undefined'],
    ],
    ['a listener that gets less', '(term: number) =>', '() =>', ['Election.on(2)(1) was removed']],
    ['new optional input', 'name: string', 'name: string | URL; id?: string', []],
    ['a new error code', "'Closed'", "'Closed' | 'Denied'", []],
    ['a new field in a result', '{ term:', '{ holder: string; term:', []],
    [
      'a renamed type that keeps an alias',
      'export interface Leader',
      'export type Leader = Holder; export interface Holder',
      [],
    ],
    ['renamed private names', /Events|secret/g, 'Renamed', []],
  ];
  let changes: string[];

  // One compiler run for each side, with an entry for each case.
  beforeAll(() => {
    const folder = mkdtempSync(join(tmpdir(), 'types-'));
    const entry = (name: string, source: string) => {
      const file = join(folder, `${name}.mts`);
      writeFileSync(file, source);
      return { types: file, code: file };
    };
    const entries = CASES.flatMap(([name, from, to], index) => [
      [`before ${name}`, entry(`before-${index}`, RELEASED)],
      [`after ${name}`, entry(`after-${index}`, RELEASED.replace(from, to))],
    ]);
    const { values, types, named } = describeTypes({ root: ROOT, cli: '', entries: Object.fromEntries(entries) });
    const side = (prefix: string) => {
      const pick = (all: object = {}) =>
        Object.fromEntries(
          Object.entries(all).flatMap(([key, shape]) =>
            key.startsWith(prefix) ? [[key.slice(prefix.length), shape]] : [],
          ),
        );
      return { values: pick(values), types: pick(types), named };
    };
    changes = breakingChanges(side('before '), side('after ')).map((change) => change.replace(/^before /, ''));
  });

  test.each(CASES)('%s', (name, from, to, reported) => {
    expect(RELEASED.replace(from, to)).not.toBe(RELEASED);
    const own = changes.filter((change) => change.startsWith(`${name}: `));
    expect(own.map((change) => change.slice(name.length + 2)).sort()).toEqual(reported);
  });
});

describe('commands', () => {
  const program = (define: (ls: Command) => unknown) => {
    const root = new Command('tenure');
    define(root.command('ls'));
    return modelOfCommands(root);
  };
  type Define = Parameters<typeof program>[0];

  test.each<[Define, Define, string[]]>([
    [(ls) => ls.alias('list'), () => {}, ['tenure list was removed']],
    [(ls) => ls.option('-a, --all'), (ls) => ls.option('--all'), ['tenure ls(-a) was removed']],
    [(ls) => ls.option('--all'), (ls) => ls.option('--all <n>'), ['tenure ls(--all) no longer accepts no value']],
    [(ls) => ls.option('--id <id>'), (ls) => ls.requiredOption('--id <id>'), ['tenure ls(--id) is now required']],
    [(ls) => ls.argument('[name]'), (ls) => ls.argument('<name>'), ['tenure ls(argument 1) is now required']],
    [
      (ls) => ls.addOption(new Option('--id <id>').env('ID')),
      (ls) => ls.option('--id <id>'),
      ['tenure ls($ID) was removed'],
    ],
    [(ls) => ls.option('--all'), (ls) => ls.argument('[name]').parent!.option('--all'), []],
  ])('case %# reports $2', (before, after, reported) => {
    expect(breakingChanges(program(before), program(after))).toEqual(reported);
  });

  test('a lost JSON field and another exit code', () => {
    const output = (exitCode: number, json: unknown) => modelOfOutputs({ ls: { exitCode, json } });
    expect(breakingChanges(output(0, [{ term: 1, holder: 'a' }]), output(3, [{ term: 2, added: true }]))).toEqual([
      'tenure ls: exit code no longer has 0',
      'tenure ls: output<>.holder was removed',
    ]);
  });
});

describe('OpenAPI and events', () => {
  const object = (id: object, required = ['id']): Schema => ({ type: 'object', properties: { id }, required });
  const api = (request: Schema, response: Schema): OpenApi => ({
    paths: {
      '/lease': {
        put: {
          requestBody: { content: { json: { schema: request } } },
          responses: { 200: { content: { json: { schema: { $ref: '#/components/schemas/Lease' } } } } },
        },
      },
    },
    components: { schemas: { Lease: response } },
  });
  const [text, short] = [object({ type: 'string' }), object({ type: 'string', maxLength: 8 })];

  test.each<[string, OpenApi, string[]]>([
    ['a removed route', { paths: {} }, ['PUT /lease was removed']],
    [
      'a tighter limit',
      api(object({ type: 'string', maxLength: 4 }), text),
      ['PUT /lease(body).json.id now has maxLength 4 (was 8)'],
    ],
    ['a field that may be missing', api(short, object({ type: 'string' }, [])), ['Lease.id may now be missing']],
    ['a looser request and a tighter response', api(text, short), []],
  ])('%s', (_, after, reported) => {
    expect(INTERFACES.openapi.compare(api(short, text), after)).toEqual(reported);
  });

  test('a renamed event that lost a field', () => {
    expect(
      INTERFACES.events.compare({ a: { ...text, title: 'Elected' } }, { a: { type: 'object', title: 'Won' } }),
    ).toEqual(['a.detail.id was removed', 'a.title no longer has "Elected"']);
  });
});

test('stacks: a new logical id, a replacing property and a dropped export are reported, stateless resources are not', () => {
  const before: Template = {
    Resources: {
      Table: { Type: 'AWS::DynamoDB::Table' },
      Queue: { Type: 'AWS::SQS::Queue' },
      Role: { Type: 'AWS::IAM::Role' },
    },
    Outputs: { Arn: { Value: 'arn', Export: { Name: 'Shared:Arn' } } },
  };
  const after: Template = {
    Resources: {
      Leases: { Type: 'AWS::DynamoDB::Table' },
      Queue: { Type: 'AWS::SQS::Queue', Properties: { QueueName: 'q' } },
    },
  };
  expect(changedValues(lastingParts(before), lastingParts(after))).toEqual([
    'AWS::DynamoDB::Table Table was removed',
    'AWS::SQS::Queue Queue.QueueName changed from null to "q"',
    'export Shared:Arn was removed',
  ]);
});

test('stored values: a shorter list is reported, a new field is not', () => {
  expect(changedValues({ members: ['a', 'b'] }, { members: ['a'], zone: 'x' })).toEqual([
    'members changed from ["a","b"] to ["a"]',
  ]);
});

test('an accepted difference covers only its release, and fails once it no longer occurs', () => {
  const accepted = [{ release: 'a', changes: { stacks: [/^Bus/] }, reason: '', heading: '' }] as const;
  expect(unexplained('a', 'stacks', ['Bus was removed', 'Table was removed'], accepted)).toEqual(['Table was removed']);
  expect(unexplained('b', 'stacks', ['Bus was removed'], accepted)).toEqual(['Bus was removed']);
  expect(unexplained('a', 'stacks', [], accepted)).toEqual(['/^Bus/ matches no change: remove it from accepted.ts']);
});

describe('a removal', () => {
  const names = removedNames(
    `### Upgrading from 2.0
- Call \`step()\`.
#### Removed names
| removed | replacement |
| --- | --- |
| \`Pool.most\`, \`tasks --most\`, \`'roll call'\`, \`2\` | \`max\` |

- \`hidden()\`
### Changed
- \`changed\`
## 2.0.0
### Upgrading from 1.0
#### Removed names
- \`earlier\``,
    '2.0',
  );

  test.each([
    ['tenure: Pool.most was removed', true],
    ['tenure tasks(--most) was removed', true],
    ['tenure: hidden was removed', true],
    ['tenure: METRICS.emitter no longer has "roll call"', true],
    ['tenure: Pool.most may now be missing', false],
    ['tenure: Pool.max was removed', false],
    ['tenure: Pool.new(2) was removed', false],
    ['tenure: step was removed', false],
    ['tenure: changed was removed', false],
    ['tenure: earlier was removed', false],
  ])('%s: is listed in the changelog: %s', (change, isListed) => {
    expect(isListedRemoval(change, names)).toBe(isListed);
  });
});
