/** Compares the states that gateways have saved: which is the latest, and whether it provably has the writes of its gateways. */
import type { Rescue } from './rescue.js';

/** Of two states of one cell, the furthest comes first, and of those a complete one. A restore raises the index, but not the slot. */
function byProgress(a: Rescue, b: Rescue): number {
  const byIndex = a.provenance && b.provenance ? b.provenance.index - a.provenance.index : 0;
  return byIndex || b.slot - a.slot || (b.chunks ?? 0) - (a.chunks ?? 0);
}

const ofSameCell = (states: readonly Rescue[], { incarnation }: Rescue): Rescue[] =>
  states.filter((other) => other.incarnation === incarnation);

/** The furthest state of the cell that was served last. The slots of different cells cannot be compared. */
export function latestOf(states: readonly Rescue[]): Rescue | undefined {
  const [newest] = states.toSorted((a, b) => (b.at ?? 0) - (a.at ?? 0));
  return newest && ofSameCell(states, newest).sort(byProgress)[0];
}

export interface Evidence {
  /** The members of the state that have saved nothing. */
  readonly absent: number;
  /** Why the state may lack acknowledged writes. Undefined if only those of a gateway that joined at the last moment can be missing. */
  readonly doubt: string | undefined;
}

/**
 * A write was acknowledged either by a member of the state, which then has it in its own, or by a gateway that joined later,
 * which a witness of the loss would have seen unless it joined after the witness's last look.
 * @param tableId that of the table which has the states. In a backup they prove nothing: the cell may have continued since
 */
export function evidenceFor(state: Rescue, states: readonly Rescue[], tableId: string | undefined): Evidence {
  const { provenance, gateways } = state;
  const own = ofSameCell(states, state);
  const ofMembers = own.flatMap((one) =>
    one.provenance && provenance?.members.includes(one.provenance.member) ? one.provenance : [],
  );
  const unnamed = own.filter((one) => provenance === undefined || one.provenance === undefined).length;
  const unproven = gateways - new Set(ofMembers.map(({ member }) => member)).size;
  const absent = Math.max(0, unproven - unnamed);
  const latest = latestOf(states)!;
  const isHere = (id: string | undefined) => id === undefined || tableId === undefined || id === tableId;
  const doubts: [boolean, string][] = [
    [latest.incarnation !== state.incarnation || latest.slot !== state.slot, 'a gateway has saved a later state'],
    [absent > 0, `${absent} of its ${gateways} gateways saved nothing`],
    [unproven > 0, 'gateways of release 0.5 do not record when they lost their table'],
    [
      !ofMembers.some((one) => one.isWitness && isHere(one.tableId)),
      'none of its gateways was in touch with the table from then until this one replaced it',
    ],
  ];
  return { absent, doubt: doubts.find(([applies]) => applies)?.[1] };
}
