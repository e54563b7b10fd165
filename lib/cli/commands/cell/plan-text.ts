/** Describes saved states and a repair's plan to the operator. */
import { advisedForCell } from '../../../base/advised-command.js';
import { latestOf, type RepairPlan } from '../../../cells/cell/recovery/plan.js';
import type { Candidate, Content, SavedState } from '../../../cells/cell/recovery/survey.js';

export const describePosition = ({ slot, at }: Pick<Candidate, 'slot' | 'at'>): string =>
  `slot ${slot}${at === undefined ? '' : `, written at ${new Date(at).toISOString()}`}`;

const describeContent = ({ keys, leases }: Content): string => `${keys} keys, ${leases} sessions or leases`;

export function describeState(state: SavedState): string {
  const { id, content, chunks, provenance } = state;
  const held = content ? describeContent(content) : chunks === undefined ? 'unfinished' : 'unreadable';
  return `${id}  ${held}, ${describePosition(state)}, gateway ${provenance?.gateway ?? provenance?.member ?? 'unknown'}`;
}

/** A state in the `--json` output. */
export function summaryOf({ id, incarnation, slot, at, chunks, content, provenance }: SavedState) {
  const counts = { keys: content?.keys, leases: content?.leases };
  return { id, incarnation, slot, at, isComplete: chunks !== undefined, ...counts, gateway: provenance?.gateway };
}

const gapText = (): string =>
  'The log has a gap, and the cell is shown as it was before that. Only a running gateway can repair it. Without one, ' +
  `the repair changes nothing, and says what ${advisedForCell('restore --accept-loss')} would lose.`;

export function describePlan({ cell, states, continuation, newer }: RepairPlan): string[] {
  const ends: string[] = [];
  if (continuation && cell) ends.push(`Ends: the cell in the table, with its ${describeContent(cell.content)}.`);
  if (!continuation && cell?.isComplete === false) ends.push(gapText());
  if (continuation?.doubt !== undefined) {
    ends.push(
      `Ends: all sessions and leases (${continuation.state.content!.leases} in the state), with their keys and locks. ` +
        `This is a restore: the state may lack writes, because ${continuation.doubt}.`,
    );
  }
  return [
    `Cell in the table: ${cell ? `${describeContent(cell.content)}, ${describePosition(cell)}` : 'none'}`,
    ...(cell?.damage ?? []).map((sentence) => `  ${sentence}`),
    ...states.map((state) => `Saved state: ${describeState(state)}`),
    `Keeps: ${continuation ? `state ${continuation.id}. The counters skip ${continuation.skip}` : 'the cell in the table'}.`,
    ...(ends.length > 0 ? ends : ['Ends: nothing.']),
    ...newer.map(({ id }) => `Leaves unused: state ${id}, which may have newer data.`),
  ];
}

/** The commands to choose from: the furthest unused state of each cell, and the plan itself. */
export function describeChoices(
  { cell, continuation, newer }: RepairPlan,
  command: (flags: string) => string,
): string[] {
  const usable = newer.filter(({ content, chunks }) => content !== undefined || chunks === undefined);
  const others = usable.filter(
    (state) => state === latestOf(usable.filter((one) => one.incarnation === state.incarnation)),
  );
  const first = cell ? 'stop the gateways that serve the cell in the table, and ' : '';
  const wait = 'wait until all locks have expired';
  return [
    ...others.flatMap(({ id }) => [
      `To continue from state ${id}, ${first}${wait}. Then run:`,
      `  ${command(`--from ${id}`)}`,
    ]),
    continuation?.doubt ? `To follow this plan, ${wait}. Then run:` : 'To follow this plan, run:',
    `  ${command('--accept-loss')}`,
  ];
}
