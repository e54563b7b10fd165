import { expect, test } from 'vitest';
import { type Environment, requestedTasksTable, type TableFlags, tableNameOf } from '../../../lib/cli/tables.js';

const ENV = { TENURE_TABLE: 'prod' };

test.each<[TableFlags, Environment, string]>([
  [{}, {}, 'tenure'],
  [{}, ENV, 'prod'],
  [{ table: 'named' }, ENV, 'named'],
  [{ cell: 'shop' }, {}, 'tenure-cells'],
  [{ cell: 'shop' }, ENV, 'prod-cells'],
  [{ cells: true }, ENV, 'prod-cells'],
  [{ cell: 'shop', table: 'named' }, ENV, 'named'],
  [{ tasks: true }, {}, 'tenure-work'],
  [{ tasks: true }, { ...ENV, TENURE_WORK_TABLE: '' }, 'prod-work'],
  [{ tasks: true }, { ...ENV, TENURE_WORK_TABLE: 'jobs' }, 'jobs'],
  [{ tasks: true, table: 'named' }, { TENURE_WORK_TABLE: 'jobs' }, 'named'],
])('flags %j with the environment %j use table %s', (flags, env, name) => {
  expect(tableNameOf(flags, env)).toBe(name);
});

test('an invalid name is refused, with its source', () => {
  expect(() => tableNameOf({}, { TENURE_TABLE: '' })).toThrow('TENURE_TABLE must be the name of a table');
  expect(() => requestedTasksTable('a/b', {})).toThrow('--tasks-table must be the name of a table');
});

test('a new pool has no default table', () => {
  expect(requestedTasksTable(undefined, ENV)).toBeUndefined();
  expect(requestedTasksTable('named', { TENURE_WORK_TABLE: 'jobs' })).toBe('named');
});
