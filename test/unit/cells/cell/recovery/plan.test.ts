/** The plan of a repair, for each combination of the table's cell and the saved states. */
import { expect, test } from 'vitest';
import { mayBeOnlyCopy, planRepair } from '../../../../../lib/cells/cell/recovery/plan.js';
import type { Provenance } from '../../../../../lib/cells/cell/recovery/rescue.js';
import type { SavedState, Survey, TableCell } from '../../../../../lib/cells/cell/recovery/survey.js';

const TABLE_CREATED_AT = 2_000;
const CONTENT = { keys: 50, leases: 1, index: 100 };

function saved(id: string, fields: Partial<SavedState> = {}, facts: Partial<Provenance> = {}): SavedState {
  const provenance = { member: 1, members: [1], index: 100, isWitness: true, ...facts };
  const head = { machine: 'etcd/1', incarnation: 'lost', ring: 64 };
  return { ...head, id, slot: 10, at: 1_000, gateways: 1, chunks: 1, content: CONTENT, provenance, ...fields };
}

function cell(fields: Partial<TableCell> = {}): TableCell {
  return {
    incarnation: 'new',
    slot: 20,
    at: 4_000,
    content: CONTENT,
    isUsed: true,
    isComplete: true,
    damage: [],
    ...fields,
  };
}

const surveyOf = (cell: TableCell | undefined, states: SavedState[], more: Partial<Survey> = {}): Survey => ({
  cell,
  states,
  tableCreatedAt: TABLE_CREATED_AT,
  now: 5_000,
  ...more,
});

const EMPTY = cell({ content: { keys: 0, leases: 1, index: 5 } });
const BACKUP = cell({ incarnation: 'lost', slot: 5, at: 500 });
const A = saved('a');
const ASLEEP = saved('a', {}, { isWitness: false });
const DELETED = saved('d', { incarnation: 'deleted', at: 3_000 }, { isWitness: false });
const DELETED_EARLIER = saved('d', { incarnation: 'deleted', at: 200 }, { isWitness: false, tableCreatedAt: 100 });
const [FIRST, SECOND] = [1, 2].map((member) =>
  saved(`m${member}`, { gateways: 2, slot: 9 + member }, { member, members: [1, 2], index: 99 + member }),
) as [SavedState, SavedState];
const UNFINISHED = { ...SECOND, chunks: undefined as never, content: undefined };

const CASES: [string, Survey, string, string?][] = [
  ['a cell alone', surveyOf(cell(), []), 'keeps the cell'],
  ['a state with proof', surveyOf(undefined, [A]), 'continues a'],
  ['the states of all members', surveyOf(undefined, [FIRST, SECOND]), 'continues m2'],
  ['a member that saved nothing', surveyOf(undefined, [FIRST]), 'restores m1, loss'],
  ['a state without a witness', surveyOf(undefined, [ASLEEP]), 'restores a, loss'],
  ['a state of release 0.5', surveyOf(undefined, [saved('a', { provenance: undefined })]), 'restores a, loss'],
  ['an unfinished later state', surveyOf(undefined, [FIRST, UNFINISHED]), 'restores m1, leaves m2, loss'],
  ['a new cell with only a session', surveyOf(EMPTY, [A]), 'keeps the cell, leaves a, loss'],
  ['a new cell with data', surveyOf(cell(), [A]), 'keeps the cell, leaves a, loss'],
  [
    'a new cell, and a gateway that slept through the loss',
    surveyOf(cell(), [ASLEEP]),
    'keeps the cell, leaves a, loss',
  ],
  ['a backup', surveyOf(BACKUP, [A]), 'keeps the cell, leaves a, loss'],
  [
    'a cell that was repaired without the state',
    surveyOf(cell({ parent: 'deleted' }), [DELETED]),
    'keeps the cell, leaves d, loss',
  ],
  ["a deleted cell's state", surveyOf(cell(), [DELETED]), 'keeps the cell'],
  [
    "a deleted cell's state of release 0.5",
    surveyOf(cell(), [{ ...DELETED, provenance: undefined }]),
    'keeps the cell',
  ],
  ["a deleted cell's state beside an empty cell", surveyOf(EMPTY, [DELETED]), 'keeps the cell, leaves d, loss'],
  [
    "a deleted cell's state in a table of unknown age",
    surveyOf(cell(), [DELETED], { tableCreatedAt: undefined }),
    'keeps the cell, leaves d, loss',
  ],
  [
    'a cell whose items were removed while it served',
    surveyOf(cell(), [saved('a', { at: 3_000 })]),
    'keeps the cell, leaves a, loss',
  ],
  ["a deleted cell's state, saved again after a lost table", surveyOf(undefined, [A, DELETED_EARLIER]), 'continues a'],
  [
    'the states of two lost tables',
    surveyOf(undefined, [A, saved('b', { incarnation: 'first', at: 200 })]),
    'continues a, leaves b, loss',
  ],
  ['--from over a backup', surveyOf(BACKUP, [A]), 'continues a', 'a'],
  ['--from over an unused cell', surveyOf(cell({ isUsed: false }), [A]), 'continues a', 'a'],
  ['--from over a used cell', surveyOf(EMPTY, [A]), 'restores a, loss', 'a'],
  ['--from an earlier state', surveyOf(undefined, [FIRST, SECOND]), 'restores m1, leaves m2, loss', 'm1'],
  [
    'a used cell that an interrupted repair has discarded',
    surveyOf(undefined, [A], { discardedIndex: 5 }),
    'restores a, loss',
  ],
];

test.each(CASES.map(([title, survey, expected, from]) => ({ title, survey, expected, from })))(
  '$title: $expected',
  ({ survey, expected, from }) => {
    const { continuation, newer, hasLoss } = planRepair(survey, { from, skip: 1e9, skipGrowsWithAge: true });
    const verb = continuation?.doubt === undefined ? 'continues' : 'restores';
    const action = continuation === undefined ? 'keeps the cell' : `${verb} ${continuation.id}`;
    expect([action, ...newer.map(({ id }) => `leaves ${id}`), ...(hasLoss ? ['loss'] : [])].join(', ')).toBe(expected);
  },
);

test.each([
  ['with proof', surveyOf(undefined, [A]), true, 1e6],
  ['without proof', surveyOf(undefined, [ASLEEP]), false, 1e9],
  ['without proof, by default', surveyOf(undefined, [ASLEEP]), true, 1e9 + 4_000],
  ['over a cell that is further', surveyOf(cell({ content: { ...CONTENT, index: 170 } }), [A]), false, 1e9 + 70],
])('the skip %s', (_, survey, skipGrowsWithAge, skip) => {
  expect(planRepair(survey, { from: 'a', skip: 1e9, skipGrowsWithAge }).continuation!.skip).toBe(skip);
});

test.each([
  ['the only state', surveyOf(undefined, [A]), true],
  ['a state beside a new cell', surveyOf(cell(), [A]), true],
  ['the furthest state', surveyOf(undefined, [SECOND, FIRST]), true],
  ['a state whose successor is unfinished', surveyOf(undefined, [FIRST, UNFINISHED]), true],
  ['a state that another covers', surveyOf(undefined, [FIRST, SECOND]), false],
  ['an unfinished state', surveyOf(undefined, [UNFINISHED]), false],
  ["a deleted cell's state", surveyOf(cell(), [DELETED]), true],
])('whether %s may be the only copy', (_, survey, expected) => {
  expect(mayBeOnlyCopy(survey.states[0]!, survey.states)).toBe(expected);
});
