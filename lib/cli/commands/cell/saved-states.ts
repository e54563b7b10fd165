/** Lists and discards the states that gateways have saved after they lost their table. */
import { advisedForCell } from '../../../base/advised-command.js';
import { show } from '../../../base/errors.js';
import { mayBeOnlyCopy, precedes } from '../../../cells/cell/recovery/plan.js';
import { pendingRescues, removeRescue } from '../../../cells/cell/recovery/rescue.js';
import { readStates, type SavedState, type Site, surveyTable } from '../../../cells/cell/recovery/survey.js';
import type { CellPlace } from '../../../cells/cell/storage/place.js';
import { Failure, usage } from '../../failure.js';
import { describeState, summaryOf } from './plan-text.js';
import type { Report } from './protocol-cli.js';

export interface Dialog {
  note(line: string): void;
  warn(message: string): void;
  consents(question: string): Promise<boolean>;
  /** The complete command line of this repair, with further flags. */
  command(flags: string): string;
}

const noStates = ({ name, tableName }: CellPlace): string =>
  `No gateway has saved a state of cell ${show(name)} in table ${show(tableName)}`;

export const noCell = ({ name, tableName }: CellPlace): Failure =>
  usage(
    `There is no cell ${show(name)} in table ${show(tableName)}. If its table was lost, keep its gateways running, and run ` +
      `${advisedForCell('repair')} once they report that they have saved their state.`,
  );

export async function listStates(site: Site): Promise<Report> {
  const states = await readStates(site);
  const text = states.length > 0 ? states.map(describeState) : `${noStates(site.place)}.`;
  return { result: { saved: states.map(summaryOf) }, text };
}

export async function discardState(job: Site & Dialog, id: string): Promise<Report> {
  const states = await readStates(job);
  const state = findState(job, states, '--discard', id);
  const risk = `State ${describeState(state)}, may be the only copy of its data.`;
  if (mayBeOnlyCopy(state, states) && !(await job.consents(`${risk} Delete it?`)))
    throw new Failure(
      `${risk} Nothing was changed. To delete it, run \`${job.command(`--discard ${id} --accept-loss`)}\`.`,
    );
  await removeRescue(job.place, state, job.pace);
  const text = `Discarded ${describeState(state)}. If its gateway is still running, it saves the state again.`;
  return { result: { discarded: summaryOf(state) }, text };
}

export function findState({ place }: Site, states: readonly SavedState[], flag: string, id: string): SavedState {
  const state = states.find((one) => one.id === id);
  if (state !== undefined) return state;
  if (states.length === 0) throw usage(`${noStates(place)}, so omit ${flag}.`);
  throw new Failure(
    `There is no saved state ${show(id)}. Pass one of these to ${flag}: ${states.map((one) => one.id).join(', ')}.`,
  );
}

/** Returns the field `saved` of a repair's `--json` output. */
export async function warnOfUnused({ place, warn }: Site & Dialog): Promise<{ saved?: object[] }> {
  const unused = await pendingRescues(place);
  if (unused.length === 0) return {};
  const ids = unused.map(({ id }) => id).join(', ');
  warn(
    `The cell does not use these states: ${ids}. --list shows them, and --from puts one in the cell's place. ` +
      'If you do not need one, stop its gateway, and pass its id to --discard.',
  );
  return { saved: unused.map(summaryOf) };
}

/** The saved states that a restore of the table's cell would give up. */
export async function statesAhead(site: Site): Promise<readonly SavedState[]> {
  if ((await pendingRescues(site.place)).length === 0) return [];
  const { cell, states } = await surveyTable(site);
  return states.filter((state) => cell === undefined || precedes(cell, state));
}
